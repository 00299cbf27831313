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
  fails 125 'Element op failed' systole-sandbox --cib invalid.xml -- true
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
