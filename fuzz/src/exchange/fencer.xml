<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="options"><nvpair id="watchdog" name="stonith-watchdog-timeout" value="10"/></cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"><instance_attributes id="n2"><nvpair id="n2-rack" name="rack" value="1"/></instance_attributes></node>
      <node id="3" uname="n3"/>
    </nodes>
    <resources>
      <primitive id="fixed" class="stonith" type="fence_x">
        <instance_attributes id="fixed-parameters">
          <nvpair id="fixed-hosts" name="pcmk_host_list" value="n1 n2 n3"/>
          <nvpair id="fixed-timeout" name="pcmk_off_timeout" value="30"/>
        </instance_attributes>
        <meta_attributes id="fixed-options"><nvpair id="fixed-provides" name="provides" value="unfencing"/></meta_attributes>
      </primitive>
      <primitive id="listing" class="stonith" type="fence_x"/>
      <primitive id="asking" class="stonith" type="fence_x">
        <instance_attributes id="asking-parameters">
          <nvpair id="asking-check" name="pcmk_host_check" value="status"/>
        </instance_attributes>
      </primitive>
    </resources>
    <constraints>
      <rsc_location id="listing-not-on-n1" rsc="listing" node="n1" score="-INFINITY"/>
    </constraints>
    <fencing-topology>
      <fencing-level id="first" target="n3" index="1" devices="fixed,listing"/>
      <fencing-level id="second" target="n3" index="2" devices="asking"/>
    </fencing-topology>
  </configuration>
  <status/>
</cib>
