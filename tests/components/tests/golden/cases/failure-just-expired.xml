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
      <primitive id="a" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="a-me"><nvpair id="a-ft" name="failure-timeout" value="60s"/><nvpair id="a-mt" name="migration-threshold" value="1"/></meta_attributes><operations><op id="a-m" name="monitor" interval="10s"/></operations></primitive>

    </resources>
    <constraints>

    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member"><transient_attributes id="1"><instance_attributes id="status-1"><nvpair id="f-a" name="fail-count-a#monitor_10000" value="1"/><nvpair id="l-a" name="last-failure-a#monitor_10000" value="1699999939"/></instance_attributes></transient_attributes><lrm id="1"><lrm_resources><lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op id="a_last_0" operation_key="a_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:1:0:11111111-1111-1111-1111-111111111111" transition-magic="0:0;1:1:0:11111111-1111-1111-1111-111111111111" exit-reason="" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1699990000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/><lrm_rsc_op id="a_monitor_10000" operation_key="a_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:0:11111111-1111-1111-1111-111111111111" transition-magic="0:0;1:1:0:11111111-1111-1111-1111-111111111111" exit-reason="" call-id="2" rc-code="0" op-status="0" interval="10000" last-rc-change="1699990001" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/><lrm_rsc_op id="a_last_failure_0" operation_key="a_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:0:11111111-1111-1111-1111-111111111111" transition-magic="0:7;1:1:0:11111111-1111-1111-1111-111111111111" exit-reason="" call-id="2" rc-code="7" op-status="0" interval="10000" last-rc-change="1699999939" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource></lrm_resources></lrm></node_state>
    <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="2"><lrm_resources></lrm_resources></lrm></node_state>
    <node_state id="3" uname="node3" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="3"><lrm_resources></lrm_resources></lrm></node_state>
  </status>
</cib>
