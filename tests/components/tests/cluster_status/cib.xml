<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" admin_epoch="0" epoch="7" num_updates="3" have-quorum="1" dc-uuid="1" cib-last-written="Tue Nov 14 22:13:20 2023">
  <configuration>
    <crm_config>
      <cluster_property_set id="options">
        <nvpair id="o1" name="cluster-name" value="demo"/>
        <nvpair id="o2" name="stonith-enabled" value="true"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
    </nodes>
    <resources>
      <primitive id="web" class="ocf" provider="pacemaker" type="Dummy" description="&lt;b&gt;web&lt;/b&gt;">
        <instance_attributes id="web-p"><nvpair id="web-p1" name="passwd" value="secret"/></instance_attributes>
        <operations><op id="web-m" name="monitor" interval="10s"/></operations>
      </primitive>
      <clone id="dlms">
        <primitive id="dlm" class="ocf" provider="pacemaker" type="controld"/>
      </clone>
    </resources>
    <constraints>
      <rsc_location id="prefer" rsc="web" node="n1" score="INFINITY"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="1"><instance_attributes id="s1">
        <nvpair id="s1-a" name="fail-count-web#monitor_10000" value="1"/>
        <nvpair id="s1-b" name="last-failure-web#monitor_10000" value="1700000000"/>
        <nvpair id="s1-c" name="pingd" value="100"/>
      </instance_attributes></transient_attributes>
      <lrm id="1"><lrm_resources>
        <lrm_resource id="web" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="web_last_0" operation_key="web_start_0" operation="start" crm_feature_set="3.16.1" transition-key="3:1:0:00000000-0000-4000-8000-000000000000" transition-magic="0:0;3:1:0:00000000-0000-4000-8000-000000000000" on_node="n1" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1700000050" exec-time="10" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          <lrm_rsc_op id="web_last_failure_0" operation_key="web_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="4:1:0:00000000-0000-4000-8000-000000000000" transition-magic="0:1;4:1:0:00000000-0000-4000-8000-000000000000" exit-reason="no &#27;[31mdisk" on_node="n1" call-id="4" rc-code="1" op-status="0" interval="10000" last-rc-change="1700000000" exec-time="10" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
        </lrm_resource>
        <lrm_resource id="dlm" class="ocf" provider="pacemaker" type="controld">
          <lrm_rsc_op id="dlm_last_0" operation_key="dlm_start_0" operation="start" crm_feature_set="3.16.1" transition-key="5:1:0:00000000-0000-4000-8000-000000000000" transition-magic="0:0;5:1:0:00000000-0000-4000-8000-000000000000" on_node="n1" call-id="6" rc-code="0" op-status="0" interval="0" last-rc-change="1700000051" exec-time="10" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
        </lrm_resource>
      </lrm_resources></lrm>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="false" crmd="offline" join="down" expected="member"/>
  </status>
</cib>
