# Takes the example `caretaker`, which is ./program, through a failover, a restart of its node's daemons, and two failures.
on() { systole-sandbox run "$@"; }
trap 'cat log' EXIT

# Waits until the example prints a line, after the one that was awaited last.
seen=0
await() {
  for _ in $(seq 600); do
    line=$(tail -n +$((seen + 1)) log | grep -n -m 1 -F -- "$1" | cut -d : -f 1) || line=
    if [ -n "$line" ]; then seen=$((seen + line)); return; fi
    sleep 0.2
  done
  return 1
}

prefer() { on n1 cibadmin --create --scope constraints --xml-text "<rsc_location id='on-$1' rsc='web' node='$1' score='$2'/>"; }
on n1 cibadmin --create --scope resources --xml-text '<primitive id="web" class="ocf" provider="pacemaker" type="Dummy">
  <operations><op id="web-monitor" name="monitor" interval="1s"/></operations></primitive>'
prefer n2 2000
prefer n3 1000
systole-sandbox wait

: >log
on n1 ./program >>log 2>&1 &
await 'web runs on ["n2"]'

systole-sandbox off n2
await 'n2 is offline'
await 'web runs on ["n3"]'
systole-sandbox on n2
await 'web runs on ["n2"]'
systole-sandbox wait

on n1 pacemakerd --shutdown
await 'the status is unknown'
on n1 pacemakerd >/dev/null 2>&1 &
await 'quorum: true'
systole-sandbox wait

on n2 rm /run/Dummy-web.state
await 'monitor of web has failed on n2: not running'
await 'web is cleaned up, and 0 failures are left'

on n2 rm /run/Dummy-web.state
await 'n2 is drained'
await 'web is cleaned up, and 0 failures are left'
await 'web runs on ["n3"]'
