# shellcheck shell=sh disable=SC2154,SC2317
# Kills pacemaker-$daemon. Succeeds if the attributes are then in their daemon and in the CIB.

oldest() { pidof "pacemaker-$1" | tr ' ' '\n' | sort -n | head -n 1; }

# Runs a command until it succeeds, for at most a minute.
await() {
  deadline=$(($(date +%s) + 60))
  until "$@"; do
    [ "$(date +%s)" -lt "$deadline" ] || { echo "waited in vain for: $*"; exit 1; }
    sleep 0.1
  done
}

is_paused() { grep -q 'T (stopped)' "/proc/$2/status" && [ "$(pidof "pacemaker-$1")" = "$2" ]; }
has_failure() { crm_failcount -r r -G | grep -q 'value=[1-9]'; }
is_idle() { crmadmin --status n1 --timeout 2000 2>&1 | grep -q S_IDLE; }

# Debian's CIB manager writes files in a child, which has its sockets. If that outlives it, Debian's pacemakerd starts no other one.
pause() {
  pid=$(oldest "$1")
  kill -STOP "$pid"
  await is_paused "$1" "$pid"
}

# Sends a signal that makes a daemon end, and waits for the next one.
replace() {
  old=$(oldest "$1")
  kill "-$2" "$old"
  for _ in $(seq 300); do
    new=$(oldest "$1")
    [ "$new" ] && [ "$new" != "$old" ] && return
    sleep 0.1
  done
  echo "pacemaker-$1 was not replaced"
  grep pacemakerd /run/log | tail -n 20
  exit 1
}

# Debian's controller ends Pacemaker if the attribute daemon is missing during its join.
await has_failure
await is_idle

# Before each respawn, Debian's pacemakerd connects to Corosync. If another daemon ends just then, the attempt can fail, and
# it waits for ever for the cluster to return. So those that end with the CIB manager do that one at a time.
followers=
[ "$daemon" = based ] && followers='controld fenced'
for name in $followers "$daemon"; do pause "$name"; done
replace "$daemon" KILL
for name in $followers; do replace "$name" CONT; done

for _ in $(seq 100); do
  sleep 0.2
  attrd_updater -n color -Q | grep -q red || continue
  cibadmin --query --xpath '//nvpair[@name="color"]' | grep -q red || continue
  has_failure && exit 0
done
cibadmin --query --scope status
exit 1
