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
      <primitive id="a.b" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="ab-me"><nvpair id="ab-mt" name="migration-threshold" value="1"/></meta_attributes></primitive>
      <primitive id="aXb" class="ocf" provider="pacemaker" type="Dummy"></primitive>

    </resources>
    <constraints>
      <rsc_location id="l1" rsc="a.b" node="node1" score="5"/>

    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member"><transient_attributes id="1"><instance_attributes id="status-1"><nvpair id="f-aXb" name="fail-count-aXb#monitor_10000" value="3"/><nvpair id="l-aXb" name="last-failure-aXb#monitor_10000" value="1699990000"/></instance_attributes></transient_attributes><lrm id="1"><lrm_resources></lrm_resources></lrm></node_state>
    <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="2"><lrm_resources></lrm_resources></lrm></node_state>
    <node_state id="3" uname="node3" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="3"><lrm_resources></lrm_resources></lrm></node_state>
  </status>
</cib>
