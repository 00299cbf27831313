script=/var/lib/dpkg/info/systole-pacemaker-tools.prerm
echo false >> $script
dpkg --remove systole-pacemaker-tools && exit 1
sed -i '$d' $script
[ /usr/sbin/crm_attribute -ef /usr/sbin/crm_mon ]
[ -x /usr/sbin/crm_attribute.debian ]
