set -e
cibadmin --empty > /run/empty.xml
settings='<cluster_property_set id="o"><nvpair id="o1" name="dc-deadtime" value="1s"/><nvpair id="o2" name="stonith-enabled" value="false"/></cluster_property_set>'
resource='<primitive id="r" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="m" name="monitor" interval="60s"/></operations></primitive>'
sed -e "s|<crm_config/>|<crm_config>$settings</crm_config>|" -e "s|<resources/>|<resources>$resource</resources>|" \
  -e 's/ epoch="0"/ epoch="1"/' /run/empty.xml > /var/lib/pacemaker/cib/cib.xml
chown hacluster:haclient /var/lib/pacemaker/cib/cib.xml
chmod 600 /var/lib/pacemaker/cib/cib.xml
