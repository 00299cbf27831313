<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1">
  <!-- Of several nodes with one name, the name finds the last one. Case does not matter. -->
  <configuration>
    <crm_config>
      <cluster_property_set id="options">
        <nvpair id="fencing" name="stonith-enabled" value="false"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1"/>
      <node id="2" uname="NODE2"/>
      <node id="3" uname="node2"/>
    </nodes>
    <resources>
      <primitive id="A" class="ocf" provider="pacemaker" type="Dummy"/>
    </resources>
    <constraints>
      <rsc_location id="ban" rsc="A" node="node2" score="-INFINITY"/>
      <rsc_location id="avoid" rsc="A" node="node1" score="-1"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member"/>
    <node_state id="3" uname="node2" in_ccm="true" crmd="online" join="member" expected="member"/>
  </status>
</cib>
