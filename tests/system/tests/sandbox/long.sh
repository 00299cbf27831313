# shellcheck shell=bash disable=SC2016,SC2154
# The tests of systole-sandbox that take minutes, or need further packages. The array `options` chooses the stack.

# service NAME RESOURCE STEPS: runs the trial of an example.
service() {
  cd sandbox || return
  systole-sandbox "${options[@]}" --cib "$1.xml" --setup "$1.sh" --trial "$2" --junit junit.xml | tee table
  [ "$(grep -c ' ok ' table)" = "$3" ]
  [ "$(xmllint --xpath 'count(/testsuite[@failures=0]/testcase[@time])' junit.xml)" = "$3" ]
}
case_postgresql() { service postgresql db 7; }
case_redis() { service redis db 7; }
case_mariadb() { service mariadb db 7; }
case_nginx() { service nginx web 6; }

case_stack() {
  versions=$(systole-sandbox "${options[@]}" -- sh -c 'corosync -v; pacemakerd --version; crm_mon -1' | grep -ci systole) || true
  if [ "${options[*]}" = --upstream ]; then [ "$versions" = 0 ]; else [ "$versions" -ge 3 ]; fi
  systole-sandbox "${options[@]}" -- ocf-tester -n test /usr/lib/ocf/resource.d/heartbeat/Dummy
}

# try BUG PROMOTABLE: runs the trial of the agent `daemon`.
try() {
  local cib="<primitive id='app' class='ocf' provider='sandbox' type='daemon'>
    <instance_attributes id='parameters'><nvpair id='bug' name='bug' value='$1'/></instance_attributes>
    <operations><op id='first' name='monitor' interval='1s'/><op id='second' name='monitor' interval='2s' role='Promoted'/></operations>
    </primitive>"
  if [ "$2" = promotable ]; then
    cib="<clone id='apps'><meta_attributes id='meta'><nvpair id='on' name='promotable' value='true'/></meta_attributes>$cib</clone>"
  else
    cib=${cib/<op id=\'second\'*Promoted\'\/>/}
  fi
  echo "<configuration><resources>$cib</resources></configuration>" |
    systole-sandbox --agent daemon --cib - --trial app --junit junit.xml
}

case_broken_agents() {
  try none promotable
  fails 1 'has not been started' try blind-monitor
  grep '<failure message="monitor reports success' junit.xml
  fails 1 'returned too early' try early-start
  fails 1 'has left a process: sleep' try left-process
  fails 1 'stopped already' try second-stop
  fails 1 'still reports the promoted role' try idle-demote promotable
  fails 1 'switchover  FAILED' try failing-demote promotable
}

case_fixtures() {
  cd sandbox || return
  cat >test_twenty.py <<'END'
import pytest

@pytest.mark.parametrize("number", range(18))
def test_each_has_a_fresh_cluster(cluster, number):
    cluster("run", "n2", "sh", "-ec", "test ! -e /etc/used; touch /etc/used")
    cluster("run", "n1", "crm_attribute", "--node", "n1", "--name", "standby", "--update", "on")
    cluster("wait", "app", "started", "n2")
END
  timeout "${FIXTURES_TIMEOUT:-120}" pytest-3 | tee summary
  grep '20 passed' summary
  eventually "$(declare -f leftovers); [ -z \"\$(leftovers)\" ]"
}

# Sandboxes of both kinds end in each way, and at each moment of their start.
case_two_hundred() {
  one() {
    case $(($1 % 4)) in
    0) systole-sandbox --corosync-only -- true ;;
    1) timeout -s KILL "$(($1 % 3)).$(($1 % 10))1" systole-sandbox --nodes 2 -- sleep 1000 || [ $? = 137 ] ;;
    2) systole-sandbox up "many-$$" --corosync-only && systole-sandbox down "many-$$" ;;
    3) timeout -s KILL "$(($1 % 3)).$(($1 % 10))1" sh -c 'systole-sandbox up many-$$; sleep 1000' || [ $? = 137 ] ;;
    esac
  }
  export -f one
  list() { find /tmp /dev/shm /var/tmp /var/lib/pacemaker /run -xdev \( -user nobody -o -nouser \) 2>/dev/null | sort || true; }
  before=$(list)

  seq 200 | xargs -P 2 -I @ bash -ec 'one @'
  eventually "$(declare -f leftovers); [ -z \"\$(leftovers)\" ]"
  [ "$(list)" = "$before" ]
  eventually '! grep systole-sandbox-65534-many /proc/net/unix'
}

case_remote_nodes() {
  sed 's/node="n1"/node="r1"/' sandbox/dummy.xml >remote.xml
  systole-sandbox --nodes 2 --remotes 1 --cib remote.xml --on client -- bash -exo pipefail -c '
    systole-sandbox wait app started r1 60
    systole-sandbox off r1
    systole-sandbox wait
    systole-sandbox wait app started n2 0
    systole-sandbox logs | grep -F "*** r1 is fenced"
    systole-sandbox on r1
    systole-sandbox wait app started r1 60
    systole-sandbox stop r1
    systole-sandbox wait app started n2 60
    systole-sandbox reset
    systole-sandbox wait app started r1 60'
}

case_quorum_device() {
  systole-sandbox "${options[@]}" --corosync-only --nodes 2 --qdevice --on client -- bash -exo pipefail -c '
    eventually "systole-sandbox run n2 corosync-quorumtool -s | grep \"Total votes: *3\""
    systole-sandbox cut n1 n2
    systole-sandbox wait
    eventually "systole-sandbox run n1 corosync-quorumtool -s | grep \"Quorate: *Yes\""
    fails 2 "Activity blocked" systole-sandbox run n2 corosync-quorumtool -s
    systole-sandbox reset
    eventually "systole-sandbox run n2 corosync-quorumtool -s | grep \"Total votes: *3\""'
}

case_own_cluster() {
  cat >fence_own <<'END'
#!/bin/sh
options=$(cat)
case $options in
*action=metadata*) echo '<resource-agent name="fence_own"><parameters/><actions><action name="reboot"/></actions></resource-agent>' ;;
*action=reboot* | *action=off*) node=$(echo "$options" | sed -n s/^nodename=//p); echo "$node" >/tmp/fenced; systole-sandbox off "$node" ;;
esac
END
  chmod +x fence_own
  printf '%s\n' 'totem {' 'version: 2' 'cluster_name: own' 'crypto_cipher: aes256' 'crypto_hash: sha256' '}' \
    'quorum {' 'provider: corosync_votequorum' '}' >own.conf

  # This schema has an attribute that later ones lack.
  sed 's/<configuration>/<cib validate-with="pacemaker-1.2">&/; s|</configuration>|&</cib>|; s/interval="1s"/& requires="quorum"/' \
    sandbox/dummy.xml >old.xml
  sed -i 's/name="monitor" interval="1s"/name="start" interval="0"/' old.xml

  systole-sandbox "${options[@]}" --nodes 3 --fence-agent fence_own --corosync-conf own.conf --cib old.xml --on client -- bash -exo pipefail -c '
    systole-sandbox run n1 corosync-cmapctl -g totem.cluster_name | grep own
    systole-sandbox run n1 crm_resource --resource app --meta --get-parameter requires | grep -x quorum
    systole-sandbox pause n1
    systole-sandbox wait app started n2
    systole-sandbox wait
    [ "$(cat /tmp/fenced)" = n1 ]
    systole-sandbox status --json | python3 -c "import json, sys
sys.exit([each[\"running_on\"] for each in json.load(sys.stdin)[\"resources\"] if each[\"id\"] == \"app\"] != [[\"n2\"]])"
    fails 125 "runs on [n2]" systole-sandbox wait app stopped 1
    fails 125 "missing" systole-sandbox wait missing started'
}

case_broken_cluster() {
  printf '#!/bin/sh\n[ "$1" != monitor ] || exit 7\nexit 1\n' >hopeless
  chmod +x hopeless
  sed 's/provider="heartbeat" type="Dummy"/provider="sandbox" type="hopeless"/' sandbox/dummy.xml >hopeless.xml
  fails 125 'has fenced n1' systole-sandbox --nodes 2 --agent hopeless --cib hopeless.xml --on client -- true
  fails 0 'app does not run, and its agent ocf:sandbox:hopeless is not installed' systole-sandbox --nodes 2 --cib hopeless.xml -- true

  fails 125 'has no quorum' systole-sandbox --corosync-only --corosync-set quorum.expected_votes=3 -- true

  mkdir "/dev/shm/logs-$$"
  systole-sandbox --corosync-only --logs "/dev/shm/logs-$$" -- sh -c 'kill -ABRT "$(cat /run/corosync.pid)"; sleep 2'
  find "/dev/shm/logs-$$" -type f >kept
  rm -r "/dev/shm/logs-$$"
  grep corosync.log kept
  [ "$(cat /proc/sys/kernel/core_pattern) $(ulimit -H -c)" != 'core unlimited' ] || grep n1/var/lib/corosync/core kept
}

case_chaos() {
  for run in first second; do
    systole-sandbox --nodes 3 --cib sandbox/dummy.xml --chaos 7 -- \
      sh -c 'until [ "$(grep -c ": repair" "$0")" -ge 4 ]; do sleep 0.2; done' $run 2>$run
    cat $run
    grep 'repeat these faults with --chaos 7' $run
    sed -n 's/.* s: //p' $run | head -n 8 >$run.faults
  done
  cmp first.faults second.faults
}
