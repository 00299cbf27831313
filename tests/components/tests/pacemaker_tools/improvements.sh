# What Systole's tools do and the reference's do not. Each check prints only if it fails.

holds() { eval "$1" > /dev/null 2>&1 || echo "not so: $1"; }
exits() { code=$1; shift; "$@" > /run/out 2>&1; [ $? = $code ] || { echo "not $code: $*"; cat /run/out; }; }
role() { cibadmin -Q -o resources | grep -o 'target-role.*'; }

bad_input() {
  before=$(cibadmin -Q -o configuration)
  cibadmin -Q | head -n 12 > /run/cut
  exits 78 cibadmin -R -x /run/cut
  holds 'grep "/run/cut: line" /run/out'
  exits 78 cibadmin -C -o constraints -X '<rsc_order id="order" first="r" then="r" kind="x"/>'
  holds 'grep "^Cause: line .*kind" /run/out'
  exits 64 cibadmin --delete-all --force --xpath '//primitive['
  holds 'crm_resource -r r --meta -p clone-max -v 10001 2>&1 | grep "limit of 10000"'
  cibadmin -Q | sed 's|<constraints/>|<constraints><rsc_location id="l" rsc="r" node="n1 " score="1"/></constraints>|' > /run/slip
  exits "$(crm_verify -L > /dev/null 2>&1; echo $?)" crm_verify -x /run/slip
  holds 'grep "^warning: /run/slip:$(grep -n rsc_location /run/slip | cut -d: -f1): .*ends with a space" /run/out'
  exits 64 crm_resource -r r -M -u soon
  exits 64 stonith_admin -F n1 -H n1
  exits 1 crm_mon --output-as=json
  exits 113 crm_resource -r r --move --temporary
  holds '[ "$before" = "$(cibadmin -Q -o configuration)" ]'
  exits 74 sh -c 'cibadmin -Q > /dev/full'
  holds '[ -z "$( (crm_mon -1 | true) 2>&1)" ]'
  primitive u Dummy "$(option instance u-i fake Köln)" | sed 's/></>\r\n</g' | iconv -f UTF-8 -t UTF-16 | cibadmin -C -o resources -p
  holds '[ $(crm_resource -r u -g fake) = Köln ]'
}

concurrent_changes() {
  for round in $(seq 15); do
    crm_resource -Qr r --element -p description -v $round && crm_resource -Qr r --element -d description || echo "round $round has failed"
  done &
  for round in $(seq 30); do crm_resource -Qr r --meta -p note-$round -v 1; done
  wait $!
  holds '[ $(cibadmin -Q -o resources | grep -c name=.note-) = 30 ] && ! cibadmin -Q -o resources | grep description'
}

waits() {
  install_agents
  touch /run/hang-start
  stop='<operations><op id="s" name="stop" interval="0" timeout="300"/><op id="t" name="start" interval="0" timeout="300"/></operations>'
  cibadmin -C -o resources -X "$(primitive slow SysInfo "$stop$(option meta meta target-role Started)")"
  exits 124 crm_resource --wait -T 2s
  mv /run/hang-start /run/hang-stop
  exits 0 crm_resource --wait
  exits 124 crm_resource -r slow --restart -T 1s
  holds 'role | grep Started'
  crm_resource -r r --restart > /dev/null 2>&1 &
  await 'role | grep stopped'
  crm_resource -r r --restart -T 1s > /run/second 2>&1
  holds '! grep "^Set " /run/second'
  kill $!; wait
  holds '! role | grep stopped'
  crm_resource -r r --restart > /dev/null 2>&1 &
  await 'role | grep stopped'
  exits 0 crm_resource -r r --meta -p target-role -v Stopped
  kill $!; wait
  holds 'role | grep Stopped'
  exits 0 crm_resource -r r --meta -d target-role
  concurrent_changes
  rm /run/hang-stop
  exits 0 crm_resource --wait
  cibadmin -C -o resources -X "<clone id='c'>$(primitive i Dummy)</clone>"
  crm_resource --wait
  touch /run/mark
  exits 0 crm_resource -r i -N n1 --restart
  holds 'find /run -name "Dummy-i.state" -newer /run/mark | grep . && ! cibadmin -Q | grep cli-ban'
  # a DC that never finishes planning does not hold the tool up if there is nothing to do
  crm_resource --wait
  pkill -STOP pacemaker-sched
  attrd_updater -n busy -U 1
  await 'crmadmin -S n1 | grep S_POLICY_ENGINE'
  exits 0 crm_resource --wait -T 30s
  pkill -CONT pacemaker-sched
}

monitors() {
  printf '#!/bin/sh\nenv | grep ^CRM_notify | sort | xargs >> /run/told\n' > /run/tell; chmod +x /run/tell
  exits 105 crm_mon -d --output-as=html --output-to /run/none/page
  exits 0 crm_mon -p /run/mon.pid -d -i 1 -E /run/tell -e me --output-as=html --output-to /run/page -A
  attrd_updater -n note -U '<b>'
  await 'grep "note.*&lt;b&gt;" /run/page'
  holds 'ps -p $(cat /run/mon.pid) -o args | grep "crm_mon.*/run/mon.pid"'
  crm_resource -Qr r --restart
  await 'sed s/CRM_notify_//g /run/told | grep -x "desc=OK node=n1 rc=0 recipient=me rsc=r status=0 target_rc=0 task=start"'
  { await 'grep "Active Resources" /run/screen' >&2; printf r; await 'grep "Full List" /run/screen' >&2; printf q; } |
    script -qfec crm_mon /run/screen > /dev/null || echo 'the console has failed'
  # nsenter would stop with its child, and never end
  pkill -KILL -x pacemakerd
  await '! pgrep -x pacemakerd'
  pacemakerd > /dev/null 2>&1 &
  await 'crmadmin -P | grep "is running"'
  pkill -STOP -x pacemakerd
  exits 0 crm_mon -1
  holds 'grep "^warning: pacemakerd" /run/out && grep "Started n1" /run/out'
  pkill -CONT -x pacemakerd
  touch /run/hang-stop
  pkill -x pacemakerd
  await 'crm_mon -1r | grep "slow.*Stopping"'
  rm /run/hang-stop
  await 'grep "Waiting until" /run/page'
  kill $(cat /run/mon.pid)
  await '[ ! -e /run/mon.pid ]'
}

# 3 MB do not fit the buffer of either tool
large_replies() {
  { echo '<status><tickets>'; seq -f "<ticket_state id='t%g' a='$(seq -s ' ' 300)'/>" 2800; echo '</tickets></status>'; } | cibadmin -M -o status -p
  for tool in cibadmin /usr/sbin/cibadmin '/usr/sbin/cibadmin -s'; do holds "[ \$($tool -Q | grep -c ticket_state) = 2800 ]"; done
}

pins() { cibadmin -Q -o constraints | grep cli- | sort; }

clearing() (
  new_file
  cibadmin -C -o resources -X "<resources><group id='g'>$(primitive mail Dummy)</group>
    <clone id='c'>$(primitive db Stateful)$(option meta meta promotable true)</clone></resources>"
  # as a shell does when it groups the resource
  for command in '-r mail -U' '-r g -U' '-r g -M -N n1'; do
    crm_resource -Qr mail -B -N n1
    sed -i 's/rsc="mail"/rsc="g"/' $CIB_file
    exits 0 crm_resource -Q $command
    holds "! pins | grep cli-ban # $command"
  done
  for command in '-U' '-M -N n2'; do
    crm_resource -Qr c -B -N n2
    exits 0 crm_resource -Qr db $command
    holds "grep 'Removing constraint: cli-ban-c-on-n2' /run/out # $command"
  done
  crm_resource -QUr db
  exits 0 crm_resource -r mail -U
  holds 'grep "Keeping constraint cli-prefer-g;" /run/out'
  for commands in '-r db -M --promoted:db' '-r db -B:c' '-r c -B:db'; do
    crm_resource -Q ${commands%:*} -N n2
    holds 'pins | grep n2'
    exits 0 crm_resource -QU -r ${commands#*:}
    holds "! pins | grep n2 # $commands"
  done
  holds 'pins | grep cli-prefer-g'
  cibadmin -Q -o nodes > /run/nodes
  holds 'cibadmin -Q --sco nodes --t 5 | cmp - /run/nodes'
  exits 64 crm_standby -N n1 -v ''
  crm_attribute -n stonith-enabled -v false
  cibadmin -C -o configuration -X '<fencing-topology><fencing-level id="l" target-pattern="n(" index="1" devices="d"/></fencing-topology>'
  exits 78 crm_verify -LV
  holds 'grep "fencing level .l. because target-pattern" /run/out'
)

restarts() {
  install_agents
  # a promotable agent that logs its actions, and whose demotion takes longer than a stop may
  cat > /run/agent-q <<'END'
echo $1 >> /run/actions
[ $1 != demote ] || sleep 9
exec /usr/lib/ocf/resource.d/pacemaker/Stateful "$@"
END
  timeouts='<op id="p-stop" name="stop" interval="0" timeout="3"/><op id="p-demote" name="demote" interval="0" timeout="300"/>'
  cibadmin -C -o resources -X "<clone id='p'>$(primitive q SysInfo "<operations>$timeouts</operations>")$(option meta p-meta promotable true)</clone>"
  for options in '-N n1' ''; do
    await 'crm_resource -W -r p | grep Promoted'
    crm_resource --wait; : > /run/actions
    exits 0 crm_resource -r p --restart $options
    holds "xargs < /run/actions | grep 'demote.* stop.* start' # $options"
  done
}

failed_moves() {
  await 'crm_resource -W -r p | grep Promoted'
  cibadmin -C -o resources -X "$(primitive mv SysInfo)"
  crm_resource -Qr mv -B -N n1 --lifetime P1D
  cibadmin -C -o constraints -X '<rsc_location id="cli-prefer-mv" rsc="mv" node="n2" score="INFINITY"/>'
  crm_resource --wait
  before=$(pins)
  touch /run/hang-start
  exits 124 crm_resource -r mv -M -N n1 --temporary -T 2s
  holds '[ "$before" = "$(pins)" ]'
  rm /run/hang-start
  crm_resource --wait
  exits 0 crm_resource -r mv -M -N n1 --temporary
  holds '! pins | grep .'
}

daemons() {
  printf '#!/bin/sh\necho $CRM_notify_task >> /run/told\n' > /run/tell; chmod +x /run/tell
  mkdir /run/www
  exits 0 crm_mon -p /run/mon.pid -d -i 1 -E /run/tell --output-to /run/www/page -A
  await 'grep "Started n1" /run/www/page'
  exits 1 crm_mon -p /run/mon.pid -d -E /run/tell
  holds 'grep "/run/mon.pid: another crm_mon" /run/out'
  mv /run/www /run/away
  # the report of the second round follows a write that has failed
  for round in 1 2; do
    : > /run/told; crm_resource -Qr r --restart
    await 'grep start /run/told'
  done
  mkdir /run/www
  await 'grep "Started n1" /run/www/page'
  kill $(cat /run/mon.pid)
}

consoles() {
  attrd_updater -n long -U "$(seq -s - 40)-end"
  # the cursor keys end with A and D, which are commands
  { await 'grep "Active Resources" /run/screen' >&2; printf '\033[A\033OD\033[1;5Dr'; await 'grep "Full List" /run/screen' >&2
    holds '! grep "Node Attributes" /run/screen' >&2
    printf A; await 'grep -e -40-end /run/screen' >&2; printf '\003'; } |
    script -qfec 'stty cols 80 rows 60; crm_mon' /run/screen > /dev/null || echo 'the console has failed'
  holds '! grep "$(seq -s - 40)" /run/screen'
}

refusals() {
  role='<acl_role id="reader"><acl_permission id="read" kind="read" xpath="/cib"/></acl_role>'
  cibadmin -C -o configuration -X "<acls>$role<acl_target id='nobody'><role id='reader'/></acl_target></acls>"
  crm_attribute -n enable-acl -v true
  # the user may not be able to reach the folder of the build
  mkdir -m 755 /run/copies
  for tool in attrd_updater crm_attribute crm_resource; do cp $(command -v $tool) /run/copies; done
  reader() { PATH=/run/copies:$PATH setpriv --reuid nobody --regid nogroup --groups haclient "$@"; }
  exits 4 reader attrd_updater -n a -U 1
  exits 4 reader crm_attribute -l reboot -n long -D
  attrd_updater -n 'fail-count-r#start_0' -U 1 -W local
  for command in --cleanup --refresh; do
    exits 4 reader crm_resource $command
    exits 4 reader crm_resource $command -r r -N n1
  done
  exits 4 reader crm_resource -r r --restart
  holds '! grep Deleted /run/out'
}

delays() {
  # the DC waits for the first result only if that is due within five minutes
  for seconds in 9000 280; do
    origin="interval='24h' interval-origin='$(date -d "+$seconds seconds" '+%F %T')'"
    cibadmin -C -o resources -X "$(primitive late$seconds Dummy "<operations><op id='in$seconds' name='monitor' $origin/></operations>")"
    exits 0 crm_resource --wait -T 100s
    holds "crm_resource -W -r late$seconds | grep n1"
  done
}

# No installed release is new enough for a comparison. The expected texts are those of upstream's regression tests.
later_releases() {
  new_file
  cibadmin -C -o resources -X "$(primitive late Dummy)"
  rule='<rule id="noon" score="-INFINITY"><date_expression id="after" operation="gt" start="2026-01-01T12:00:00+05:00"/></rule>'
  cibadmin -C -o constraints -X "<rsc_location id='ban' rsc='late'>$rule</rsc_location>"
  export TZ=UTC
  exits 111 crm_rule -c -r noon -d '2026-01-01 08:00:00Z'
  holds 'iso8601 -d 2026-01-01T12:00:00-0130 | grep 12:00:00Z'
  holds '! crm_attribute --list-options=cluster --all | grep fencing-action'
  holds 'crm_attribute --list-options=cluster | grep disabled-safeguards:'
  exits 64 cibadmin
  exits 105 env CIB_file= cibadmin -Q

  export SYSTOLE_PACEMAKER_RELEASE=3.0.2
  exits 102 env CIB_file= CIB_port= cibadmin -Q
  exits 0 crm_rule -c -r noon -d '2026-01-01 08:00:00Z'
  holds 'iso8601 -d 2026-01-01T12:00:00-0130 | grep 13:30:00Z'
  holds 'crm_attribute --list-options=cluster | grep "fencing-action:"'
  holds 'crm_attribute --list-options=cluster --output-as=xml | grep -A2 "name=.stonith-enabled" | grep "replaced-with name=.fencing-enabled"'
  holds 'crm_mon --output-as=xml | grep "fencing-timeout-ms=.60000"'
  holds 'crm_mon -r --output-as=xml | grep "orphaned=.false. removed=.false"'
  holds 'cibadmin | grep noon'
  holds 'cibadmin --empty | grep "admin_epoch=.0. epoch="'
  holds 'cibadmin -5 -X "<a/>" 2>&1 | grep -x "[0-9a-f]*"'
  holds 'cibadmin -5 -X "<a/>" --output-as=xml | grep "md5-sum digest="'
  exits 108 cibadmin -C -o resources -X "$(primitive late Dummy)"
  holds 'grep "^cibadmin: CIB API call failed" /run/out'
  exits 64 crm_diff -cu -o $CIB_file -p $CIB_file
  crm_attribute -N n1 -n resource-discovery-enabled -v false
  cibadmin -R -o status -X '<status><node_state id="1" uname="n1"/><node_state/></status>'
  exits 78 crm_verify -LV
  holds 'grep "^warning: Ignoring resource-discovery-enabled attribute for n1" /run/out'
  holds 'grep "^error: Ignoring invalid node_state entry without id" /run/out'
}

retired_options() {
  for tools in /usr/sbin/ ''; do
    exits 64 ${tools}cibadmin --blank --query
    exits 0 ${tools}cibadmin --blank --empty
    exits 64 ${tools}crmadmin --health --nodes
    holds 'grep -x "Cluster-wide health option not supported" /run/out'
  done
}

# $1 is Systole's crm_simulate.
odd_names() {
  new_file
  cibadmin -C -o nodes -X '<node id="77" uname="a&apos;&apos;$(touch /run/ran)&#x9b;2J"/>'
  bash -c "$(crmadmin -N -B)" 2> /dev/null
  holds '[ ! -e /run/ran ]'
  for command in 'crmadmin -N' 'crm_mon -1' "$1 -L"; do
    holds "script -qc '$command' /dev/null < /dev/null | grep -F 'u{9b}2J'"
  done
  holds "crmadmin -N | grep $(printf '\302\233')2J"
}
