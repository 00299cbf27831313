<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0">
  <configuration>
    <crm_config/>
    <nodes>
      <node id="3" uname="n3"/>
    </nodes>
    <resources>
      <primitive id="power" class="stonith" type="fence_x"/>
      <primitive id="far" class="ocf" provider="pacemaker" type="remote">
        <operations><op id="far-monitor" name="monitor" interval="30s"/></operations>
      </primitive>
      <primitive id="db" class="ocf" provider="p" type="T">
        <instance_attributes id="db-parameters"><nvpair id="db-a" name="a" value="1"/></instance_attributes>
        <operations><op id="db-monitor" name="monitor" interval="5s"/></operations>
      </primitive>
      <primitive id="web" class="ocf" provider="p" type="T"/>
    </resources>
    <constraints>
      <rsc_location id="far-on-n1" rsc="far" node="n1" score="100"/>
      <rsc_location id="db-on-n2" rsc="db" node="n2" score="100"/>
      <rsc_location id="web-on-far" rsc="web" node="far" score="100"/>
    </constraints>
  </configuration>
  <status/>
</cib>
