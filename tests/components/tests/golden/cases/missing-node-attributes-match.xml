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
      <node id="3" uname="node3"><instance_attributes id="n3"><nvpair id="n3s" name="site" value="far"/></instance_attributes></node>
    </nodes>
    <resources>
      <primitive id="a" class="ocf" provider="pacemaker" type="Dummy"></primitive>
      <primitive id="b" class="ocf" provider="pacemaker" type="Dummy"></primitive>

    </resources>
    <constraints>
      <rsc_location id="l1" rsc="a" node="node1" score="10"/>
      <rsc_colocation id="c1" rsc="b" with-rsc="a" score="INFINITY" node-attribute="site"/>

    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources></lrm_resources></lrm></node_state>
    <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="2"><lrm_resources></lrm_resources></lrm></node_state>
    <node_state id="3" uname="node3" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="3"><lrm_resources></lrm_resources></lrm></node_state>
  </status>
</cib>
