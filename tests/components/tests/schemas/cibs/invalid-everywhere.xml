<cib crm_feature_set="3.16.1" validate-with="@" admin_epoch="0" epoch="7" num_updates="3">
  <configuration>
    <crm_config colour="blue"/>
    <nodes>
      <node uname="one"/>
    </nodes>
    <what/>
    <resources>
      <primitive id="1 a" class="ocf" provider="pacemaker" type="Dummy"/>
      <group id="g"/>
    </resources>
  </configuration>
  <status/>
</cib>
