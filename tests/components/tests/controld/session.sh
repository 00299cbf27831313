# Lets the cluster work with Debian's tools, and prints what they say, the history of operations, and alerts.
run() {
  echo "+ $*"
  output=$(timeout 30 "$@" 2>&1)
  status=$?
  # some lines depend on how fast the replies come
  echo "$output" | grep -v '^$\|^Waiting for\|^\.\.\. got reply'
  echo "= $status"
}
# waits until the controller has had nothing to do three times
settle() {
  for pause in 0.6 0.4 0.3; do
    sleep $pause
    for try in $(seq 200); do crmadmin -S n1 2>&1 | grep -q S_IDLE && break; sleep 0.05; done
  done
}
# times, numbers of calls and transitions, and the controller's id differ in each run
history() {
  settle
  cibadmin --query --xpath '//node_state' 2>&1 | sed -E \
    -e 's/ (exec-time|queue-time|last-rc-change|last-run|call-id|crm-debug-origin)="[^"]*"//g' \
    -e 's/ transition-(key|magic)="(-?[0-9]+:[0-9]+;)?-?[0-9]+:-?[0-9]+:([0-9]+):[^"]*"/ \1="\2\3"/g' \
    -e 's/value="[0-9]{10}"/value="TIME"/' | grep -v 'probe_complete' | sort
}

history
run crm_node -l
run crm_node -n
run crm_node -i
run crm_node -q
run crm_node -p
run crm_node -N 1
run crm_node -N 7
run crmadmin -N
run crmadmin -D
run crmadmin -S n1
run crm_resource --locate -r r

run crm_resource -r r -N n1 --fail; history
run crm_resource --cleanup -r r; history
run crm_resource --refresh -r r; history
run crm_resource --refresh; history
run crm_resource -r unknown --refresh
run crm_resource -r r --refresh -N nobody
run crm_resource -r r -p fake -v other; history
run crm_resource -r r -p state -v /run/resource-agents/other.state; history
run crm_resource -r r --ban -N n1; history
run crm_resource -r r --clear -N n1; history
run crm_resource -r r --restart; history

run crm_attribute -N n1 --name standby --update on; history
run crm_attribute -N n1 --name standby --delete; history
run crm_attribute --type crm_config --name maintenance-mode --update true; history
run crm_resource --refresh -r r; history
run crm_attribute --type crm_config --name maintenance-mode --update false; history

# a second resource, whose start fails
run cibadmin --create --scope resources --xml-text '<primitive id="bad" class="ocf" provider="pacemaker" type="Stateful">
  <instance_attributes id="bad-i"><nvpair id="bad-s" name="state" value="/nowhere/state"/></instance_attributes>
  <operations><op id="bad-m" name="monitor" interval="61s" timeout="7s" on-fail="block"/></operations></primitive>'
history
run cibadmin --delete --xpath '//primitive[@id="bad"]'
run crm_resource --cleanup; history

run cibadmin --create --scope resources --xml-text '<clone id="c"><meta_attributes id="c-m"><nvpair id="c-p" name="promotable" value="true"/>
  <nvpair id="c-n" name="notify" value="true"/></meta_attributes><primitive id="p" class="ocf" provider="pacemaker" type="Stateful">
  <operations><op id="p-m" name="monitor" interval="62s" role="Promoted"/></operations></primitive></clone>'
history
run cibadmin --delete --xpath '//clone[@id="c"]'; history

cat > /run/alert.sh <<'end'
#!/bin/sh
env | grep '^CRM_\(alert\|notify\)_' | grep -v '_\(timestamp\|timestamp_epoch\|timestamp_usec\|node_sequence\|exec_time\)=' | sort >> /run/alerts/$CRM_alert_task
end
install -d -m 777 /run/alerts
chmod 755 /run/alert.sh
run cibadmin --create --scope configuration --xml-text '<alerts><alert id="a" path="/run/alert.sh"/></alerts>'
sleep 0.5
run crm_resource -r r --restart
settle
sed 's/[0-9]\{10\}/TIME/' /run/alerts/start /run/alerts/stop /run/alerts/monitor
run cibadmin --delete --xpath '//alerts'

run crm_attribute --type crm_config --name stop-all-resources --update true; history
run crm_node --force -R nobody
run crm_node -l
run cibadmin --query --xpath '//cluster_property_set/nvpair[@name="cluster-infrastructure" or @name="have-watchdog" or @name="cluster-name"]'
