# Plants what Systole refuses.
printf 'quorum {\nprovider: corosync_ykd\n}\n' >>/etc/corosync/corosync.conf
echo SYSTOLE_PACEMAKER_RELEASE=2.0.5 >/etc/default/pacemaker

cibadmin --create --scope configuration --xml-text \
  '<acls><acl_role id="operator"><acl_permission id="typo" kind="deny" xpath="//nvpair[@name="/></acl_role></acls>'
cibadmin --create --scope configuration --xml-text \
  "<fencing-topology><fencing-level id='long' target='n9' index='1' devices='$(seq -s , -f 'pdu%g' 101)'/></fencing-topology>"
