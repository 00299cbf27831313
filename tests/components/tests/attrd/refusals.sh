# Sends requests at the limits and under access rules. Fails at the first wrong result.
set -ex
reader() { setpriv --reuid nobody --regid nogroup --groups haclient "$@"; }
await_value() {
  for try in $(seq 50); do cibadmin --query --xpath "//nvpair[@name='$1'][$2]" > /dev/null && return; sleep 0.1; done
  false
}
attrd_updater -n big -U "$(head -c 70000 /dev/zero | tr '\0' x)"
await_value big 'string-length(@value) = 70000'

cibadmin --create --scope configuration --xml-text '<acls><acl_role id="role"><acl_permission id="read" kind="read" xpath="/cib"/>
  <acl_permission id="w" kind="write" xpath="//nvpair[@name=&quot;allowed&quot;]"/></acl_role>
  <acl_target id="nobody"><role id="role"/></acl_target></acls>'
reader attrd_updater -n before -U 1
crm_attribute --name enable-acl --update true
if reader attrd_updater -n count -U 5; then false; fi
reader attrd_updater -n allowed -U 1
attrd_updater -n count -U value++
for name in before allowed count; do await_value $name '@value = 1'; done
