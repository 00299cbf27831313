# Changes attributes with Debian's tools and prints what they and the CIB say.
run() {
  echo "+ $*"
  output=$("$@" 2>&1)
  status=$?
  # crm_resource prints this only if the controller has not replied yet
  echo "$output" | grep -v '^$\|^Waiting for\|^\.\.\. got reply'
  echo "= $status"
}
values() {
  sleep 0.7
  cibadmin --query --xpath '//transient_attributes//nvpair' 2>&1 | grep -o '<nvpair.*' | sed 's/value="[0-9]\{10\}"/value="TIME"/' | sort
}
await_failure() { for try in $(seq 40); do crm_failcount -r r -G | grep -q 'value=[1-9]' && break; sleep 0.2; done; }

run attrd_updater -n color -U red; values
run attrd_updater -n color -Q
run attrd_updater -n color -QA
run attrd_updater -n color -Q -N other
run attrd_updater -n color -Q --output-as=xml
run attrd_updater -n unknown -Q
run attrd_updater -n unknown -Y -d 5s
# Debian's daemon loses an increment if the next one comes before its own message has returned
run attrd_updater -n count -U value++; values
run attrd_updater -n count -U value+=4; values
run attrd_updater -n late -B x -d 3s
run attrd_updater -n late -Q; values
sleep 3; values
run attrd_updater -n late -Y -d 0
run attrd_updater -n late -U y; values
run attrd_updater -n hidden -p -U 1
run attrd_updater -n hidden -Q; values
run attrd_updater -n '#odd:name' -U '<&>'; values
run attrd_updater -n color -U red
run attrd_updater -n color -Q
run attrd_updater -R

run crm_attribute -N n1 -l reboot -n via -v tool; values
run crm_attribute -N n1 -l reboot -n via -G
run crm_attribute -l reboot -N n1 -P '^(via|late)$' -v other; values
run crm_attribute -N n1 -l reboot -n via -D; values

run crm_failcount -r r -G
run crm_resource -r r -N n1 --fail
await_failure; values
run crm_failcount -r r -D; values
run crm_resource -r r -N n1 --fail
await_failure; values
run crm_resource --cleanup -r r; values
run crm_failcount -r r -G
run attrd_updater -n color -D
run attrd_updater -n color -Q; values

cat > /run/alert.sh <<'end'
#!/bin/sh
env | grep '^CRM_\(alert\|notify\)_' | grep -v '_\(timestamp\|node_sequence\)' | sort >> /run/alerts/$CRM_alert_attribute_name
end
install -d -m 777 /run/alerts
chmod 755 /run/alert.sh
run cibadmin --create --scope configuration --xml-text '<alerts><alert id="a" path="/run/alert.sh"><select><select_attributes>
  <attribute id="s" name="seen"/></select_attributes></select><recipient id="t" value="someone"/></alert></alerts>'
sleep 1
run attrd_updater -n unseen -U 1
run attrd_updater -n seen -U 1
for try in $(seq 40); do [ -s /run/alerts/seen ] && break; sleep 0.1; done
sleep 0.5
ls /run/alerts; cat /run/alerts/*
