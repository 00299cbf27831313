<cib crm_feature_set="3.16.1" validate-with="@" admin_epoch="0" epoch="7" num_updates="3">
  <configuration>
    <crm_config/>
    <nodes/>
    <resources>
      <primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/>
      <primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/>
    </resources>
    <constraints>
      <rsc_location id="where" rsc="gone" node="one" score="INFINITY"/>
    </constraints>
  </configuration>
  <status/>
</cib>
