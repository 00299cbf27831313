set -e
settings='<cluster_property_set id="o"><nvpair id="o1" name="dc-deadtime" value="1s"/></cluster_property_set>'
cibadmin --empty | sed "s|<crm_config/>|<crm_config>$settings</crm_config>|" > /var/lib/pacemaker/cib/cib.xml
chown hacluster:haclient /var/lib/pacemaker/cib/cib.xml
mkdir /run/sbin
cp /usr/sbin/pacemakerd /run/sbin
cp /bin/sleep /run/sbin/sbd
mount --bind /run/sbin /usr/sbin
/usr/sbin/sbd 600 > /dev/null 2>&1 &
echo $! > /run/sbd.pid
until [ /proc/$!/exe -ef /usr/sbin/sbd ]; do sleep 0.1; done
