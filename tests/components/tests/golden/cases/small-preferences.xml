<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1" execution-date="1700000000">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="o-stonith" name="stonith-enabled" value="false"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1"></node>
      <node id="2" uname="node2"></node>
      <node id="3" uname="node3"></node>
    </nodes>
    <resources>
      <primitive id="a" class="ocf" provider="pacemaker" type="Dummy"></primitive>
      <primitive id="b" class="ocf" provider="pacemaker" type="Dummy"></primitive>
      <primitive id="c" class="ocf" provider="pacemaker" type="Dummy"></primitive>

    </resources>
    <constraints>
      <rsc_location id="l1" rsc="b" node="node1" score="3"/>
      <rsc_location id="l2" rsc="b" node="node2" score="5"/>
      <rsc_location id="l3" rsc="c" node="node3" score="1"/>
      <rsc_colocation id="c1" rsc="b" with-rsc="a" score="500000"/>
      <rsc_colocation id="c2" rsc="c" with-rsc="a" score="100"/>

    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources></lrm_resources></lrm></node_state>
    <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="2"><lrm_resources></lrm_resources></lrm></node_state>
    <node_state id="3" uname="node3" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="3"><lrm_resources></lrm_resources></lrm></node_state>
  </status>
</cib>
