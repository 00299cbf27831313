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
  rm /run/hang-stop
  exits 0 crm_resource --wait
  cibadmin -C -o resources -X "<clone id='c'>$(primitive i Dummy)</clone>"
  crm_resource --wait
  touch /run/mark
  exits 0 crm_resource -r i -N n1 --restart
  holds 'find /run -name "Dummy-i.state" -newer /run/mark | grep . && ! cibadmin -Q | grep cli-ban'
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
