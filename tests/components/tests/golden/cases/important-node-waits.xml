<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1" execution-date="1700000000">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="o-stonith" name="stonith-enabled" value="true"/><nvpair id="o-pfd" name="priority-fencing-delay" value="15s"/><nvpair id="o-nq" name="no-quorum-policy" value="ignore"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1"></node>
      <node id="2" uname="node2"></node>
    </nodes>
    <resources>
      <primitive id="a" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="a-me"><nvpair id="a-p" name="priority" value="5"/></meta_attributes></primitive>
      <primitive id="b" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="b-me"><nvpair id="b-p" name="priority" value="7"/></meta_attributes></primitive>
      <primitive id="f" class="stonith" type="fence_dummy"></primitive>

    </resources>
    <constraints>

    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources><lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op id="a_last_0" operation_key="a_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:1:0:11111111-1111-1111-1111-111111111111" transition-magic="0:0;1:1:0:11111111-1111-1111-1111-111111111111" exit-reason="" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1699999000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource></lrm_resources></lrm></node_state>
    <node_state id="2" uname="node2" in_ccm="false" crmd="offline" join="member" expected="member"><lrm id="2"><lrm_resources><lrm_resource id="b" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op id="b_last_0" operation_key="b_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:1:0:11111111-1111-1111-1111-111111111111" transition-magic="0:0;1:1:0:11111111-1111-1111-1111-111111111111" exit-reason="" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1699999000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource></lrm_resources></lrm></node_state>
  </status>
</cib>
