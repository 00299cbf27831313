# shellcheck shell=bash disable=SC2016
# Each function is a test of systole-sandbox.

# fails STATUS TEXT COMMAND...
fails() {
  local status=0 output
  output=$("${@:3}" 2>&1) || status=$?
  [ $status = "$1" ] && [[ $output == *"$2"* ]]
}
export -f fails

case_command() {
  [ "$(echo in | WORD='a  b' systole-sandbox -- sh -c 'echo "$(cat) $WORD $PWD $(uname -n)"; touch made')" = "in a  b $PWD n1" ]
  [ -O made ]
  systole-sandbox -- crm_mon -1 | grep 'sandbox-fencing.*Started n1'
  fails 7 '' systole-sandbox --corosync-only -- sh -c 'exit 7'
  fails 143 '' systole-sandbox --corosync-only -- sh -c 'kill $$'
  fails 127 missing systole-sandbox --corosync-only -- missing
  fails 125 '--on client' systole-sandbox --corosync-only -- systole-sandbox off n1
}

case_orders() {
  systole-sandbox --nodes 3 --on client -- bash -exo pipefail -c '
    members() { systole-sandbox run "$1" crm_node --partition | xargs -n 1 | sort | xargs; }
    [ "$(echo in | systole-sandbox run n2 sh -c "cat; uname -n" | xargs)" = "in n2" ]
    fails 7 "" systole-sandbox run n3 sh -c "exit 7"
    fails 124 "" timeout 1 systole-sandbox run n3 sleep 1234
    while systole-sandbox run n3 pgrep -f "sleep 1234"; do :; done

    systole-sandbox cut n2
    systole-sandbox wait
    systole-sandbox nodes | grep "n2 .* off"
    [ "$(members n1)" = "n1 n3" ]
    fails 125 "n2 is off" systole-sandbox run n2 true

    systole-sandbox heal
    systole-sandbox on n2
    systole-sandbox stop n3
    systole-sandbox wait
    [ "$(members n2)" = "n1 n2" ]
    fails 125 "choose one of: n1 n2 n3" systole-sandbox off n4'
}

case_corosync_only() {
  systole-sandbox --corosync-only --nodes 3 -- bash -exo pipefail -c '
    fails 1 "" pgrep pacemaker
    systole-sandbox cut n1
    systole-sandbox wait
    fails 2 "Activity blocked" corosync-quorumtool -s
    systole-sandbox run n2 corosync-quorumtool -s
    systole-sandbox heal
    systole-sandbox wait
    corosync-quorumtool -s'
}

case_isolation() {
  SECRET=hidden-$$ systole-sandbox -- bash -exc '
    [ ! -e /var/lib/pacemaker/marker ]
    [ "$(ip -brief link | sed "s/[@ ].*//" | xargs)" = "lo e0" ]
    [ -z "$(find /dev -type b)" ]
    touch /var/lib/pacemaker/new started
    while [ -e started ]; do sleep 0.1; done' &
  until [ -e started ]; do kill -0 $!; sleep 0.1; done

  # Other users can read the arguments of processes.
  fails 1 '' pgrep -f "hidde[n]-$$"
  rm started
  wait $!
  [ "$(ls /var/lib/pacemaker)" = marker ]
}

# Prints the processes whose mounts descend from this test's, but are not the same.
leftovers() {
  local process
  for process in /proc/[0-9]*; do
    if [ "$process/root/tmp" -ef /tmp ] && [ ! "$process/ns/mnt" -ef /proc/self/ns/mnt ]; then echo "$process"; fi
  done
}

case_kill() {
  for delay in 0.05 0.3 1 4; do
    systole-sandbox --nodes 2 -- sleep 1000 &
    sleep $delay
    [ $delay != 4 ] || [ -n "$(leftovers)" ]
    kill -KILL $!
    for _ in $(seq 100); do [ -z "$(leftovers)" ] || sleep 0.1; done
    [ -z "$(leftovers)" ]
  done
  [ "$(ls /tmp)" = home ]
}

case_mistakes() {
  fails 125 'two dashes' systole-sandbox ./my-test
  fails 125 'chmod +x' systole-sandbox --agent cpg.c -- true
  printf '#!/bin/sh\r\n' >windows
  fails 125 'Windows line ends' systole-sandbox --agent windows -- true
  fails 125 'not empty' systole-sandbox --logs . -- true
  fails 125 'choose one of: n1 client' systole-sandbox --on n2 -- true
  fails 125 'not well-formed' systole-sandbox --cib cpg.c -- true
  sed s/interval=/intervall=/ failover.xml >invalid.xml
  fails 125 'invalid.xml:8: element op' systole-sandbox --cib invalid.xml -- true
  sed 5p failover.xml | fails 125 'standard input:6: element nvpair' systole-sandbox --cib - -- true
  sed 's/class="ocf" provider="sandbox"/class="systemd"/' failover.xml | fails 125 'no systemd' systole-sandbox --cib - -- true
  fails 124 'interrupted' timeout 1 systole-sandbox --cib - -- true < <(sleep 3)
  fails 125 'choose one of: vip' systole-sandbox --cib failover.xml --trial address
  fails 125 'SECTION.KEY=VALUE' systole-sandbox --corosync-set token=1 -- true
  fails 125 'ulimit -n' prlimit --nofile=64:64 systole-sandbox -- true
  fails 125 'usermod --add-subuids' systole-sandbox --setup missing -- true
  echo '<configuration><nodes><node id="1" uname="alpha"/></nodes></configuration>' >foreign.xml
  fails 125 'the node alpha' systole-sandbox --cib foreign.xml -- true

  fails 125 'sysctl user.max_user_namespaces' \
    unshare --map-root-user sh -c 'echo 0 >/proc/sys/user/max_user_namespaces; systole-sandbox -- true'
  without_schemas() { unshare --map-root-user --mount sh -c 'mount -t tmpfs tmpfs /usr/share/pacemaker; "$@"' sh "$@"; }
  fails 125 'install pacemaker-common' without_schemas systole-sandbox -- true
  without_schemas systole-sandbox --corosync-only -- true
}

case_several() {
  seq 4 | xargs -P 4 -I @ systole-sandbox -- sh -ec 'crm_attribute -n own -v @; sleep 1; [ "$(crm_attribute -n own -Gq)" = @ ]'
}

# eventually CONDITION: waits until a shell command succeeds.
eventually() { timeout 60 bash -c "until $1; do sleep 0.05; done"; }
export -f eventually

case_users() {
  systole-sandbox --corosync-only --nodes 2 --logs logs -- bash -exo pipefail -c '
    [ "$(su nobody -s /bin/sh -c "id -un") $(runuser -u daemon -- id -un)" = "nobody daemon" ]
    [ "$(stat -c %U /var/cache/man /var/lib | xargs)" = "$0" ]
    systole-sandbox run n2 runuser -u daemon -- logger -t service hello
    eventually "systole-sandbox logs | grep \"n2 service: hello\""
    fails 1 "" grep hello /var/log/syslog' "$(stat -c %U /var/cache/man /var/lib | xargs)"
  grep 'service: hello' logs/n2/var/log/cluster/syslog
  rm -r logs
}

case_signals() {
  cat >serve <<'END'
trap "echo $1 >>got; exit 3" TERM
touch "up-$1"
while :; do sleep 0.05; done
END
  systole-sandbox --corosync-only --nodes 2 -- bash -exc '
    systole-sandbox run n2 sh serve run &
    eventually "[ -e up-run ]"
    kill $!
    wait $! || [ $? = 3 ]

    systole-sandbox run n2 sh serve stop &
    eventually "[ -e up-stop ]"
    systole-sandbox stop n2
    exec sh serve sandbox' &
  eventually '[ -e up-sandbox ]'
  kill $!
  wait $! || [ $? = 3 ]
  [ "$(xargs <got)" = "run stop sandbox" ]
}

case_life_cycle() {
  echo 'uname -n >/etc/own' >setup.sh
  export SYSTOLE_SANDBOX=test-$$
  [ -z "$(systole-sandbox up "$SYSTOLE_SANDBOX" --corosync-only --nodes 2 --setup setup.sh --owner $$ 2>&1)" ]
  fails 125 'runs already' systole-sandbox up "$SYSTOLE_SANDBOX" --corosync-only

  systole-sandbox run n2 sh -ec 'echo changed >/etc/own; touch /var/lib/added; rm /etc/os-release /etc/corosync/corosync.conf'
  systole-sandbox fill n2
  fails 1 'No space left' systole-sandbox run n2 dd if=/dev/zero of=/var/lib/large bs=1M count=1
  systole-sandbox run n1 dd if=/dev/zero of=/var/lib/large bs=1M count=1
  systole-sandbox cut n2
  systole-sandbox off n1
  systole-sandbox off n2
  fails 125 'all nodes are off' systole-sandbox wait

  systole-sandbox reset
  systole-sandbox run n2 sh -exc '[ "$(cat /etc/own)" = n2 ]; [ ! -e /var/lib/added ]; cp /etc/os-release /var/lib'
  systole-sandbox --name="$SYSTOLE_SANDBOX" run n1 corosync-quorumtool -s | grep 'Nodes: *2'
  [ "$(systole-sandbox logs n1 | grep -o '\*\*\* .*\|starting up' | xargs)" = \
    "starting up *** fill n2 *** cut n2 *** off n1 *** off n2 *** reset starting up" ]

  systole-sandbox down "$SYSTOLE_SANDBOX"
  fails 125 'you have no sandbox' systole-sandbox nodes

  # An interrupted start frees the name.
  echo 'touch begun; sleep 1000' >hangs.sh
  systole-sandbox up "$SYSTOLE_SANDBOX" --corosync-only --setup hangs.sh --owner $$ &
  eventually '[ -e begun ]'
  kill $!
  eventually "! grep $SYSTOLE_SANDBOX /proc/net/unix"

  sleep 1000 &
  systole-sandbox up "$SYSTOLE_SANDBOX" --corosync-only --owner $!
  kill -KILL $!
  eventually '! systole-sandbox nodes'
}

case_faults() {
  systole-sandbox --corosync-only --nodes 3 --links 2 --corosync-set totem.token=1500 --on client -- bash -exo pipefail -c '
    members() { systole-sandbox run n1 corosync-quorumtool -l | grep -c "^ *[1-9]"; }
    reaches() { systole-sandbox run "$1" ping -q -c 1 -W "${3:-0.2}" "$2"; }

    systole-sandbox delay --link 1 n1 n2 300
    reaches n1 10.77.0.2
    reaches n1 10.77.1.2 5 | grep -E "= ([6-9][0-9]{2}|[0-9]{4})\."
    systole-sandbox heal

    # n2 learns the address of the client from its request, but the reply is lost.
    systole-sandbox cut --one-way n2 client
    fails 1 "" reaches client 10.77.0.2
    systole-sandbox run n2 ip neighbour show 10.77.0.4 | grep lladdr

    systole-sandbox pause n3 corosync
    systole-sandbox wait
    [ "$(members)" = 2 ]
    systole-sandbox resume n3
    systole-sandbox wait
    [ "$(members)" = 3 ]

    # A paused program must not keep its node from losing its power.
    systole-sandbox run n2 sh -c "touch started; exec sleep 1000" &
    eventually "[ -e started ]"
    systole-sandbox pause n2
    systole-sandbox run n2 grep -x "State:.*stopped)" "/proc/$(systole-sandbox run n2 cat /run/corosync.pid)/status"
    timeout 30 systole-sandbox off n2
    systole-sandbox repair
    [ "$(members)" = 3 ]'
}
