<cib crm_feature_set="3.16.1" validate-with="none" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="o">
    <nvpair id="o-0" name="stonith-action" value="reboot"/>
    <nvpair id="o-1" name="stonith-timeout" value="60s"/>
    <nvpair id="o-2" name="priority-fencing-delay" value="5s"/>
    <nvpair id="o-3" name="start-failure-is-fatal" value="false"/>
    <nvpair id="o-4" name="shutdown-lock" value="true"/>
    <nvpair id="o-5" name="shutdown-lock-limit" value="10min"/>
    <nvpair id="o-6" name="concurrent-fencing" value="false"/>
    <nvpair id="o-7" name="cluster-recheck-interval" value="1min"/>
    <nvpair id="o-8" name="stop-orphan-resources" value="true"/>
    <nvpair id="o-9" name="maintenance-mode" value="false"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="n1"/>
   <node id="2" uname="n2"/>
   <node id="3" uname="n3"/>
  </nodes>
  <resources>
   <primitive id="power" class="stonith" type="fence_x">
    <meta_attributes id="power-m">
     <nvpair id="power-m-0" name="provides" value="unfencing"/>
    </meta_attributes>
   </primitive>
   <primitive id="a" class="ocf" provider="p" type="T">
    <meta_attributes id="a-m">
     <nvpair id="a-m-0" name="migration-threshold" value="2"/>
     <nvpair id="a-m-1" name="failure-timeout" value="200s"/>
     <nvpair id="a-m-2" name="requires" value="unfencing"/>
     <nvpair id="a-m-3" name="priority" value="1"/>
    </meta_attributes>
    <operations>
     <op id="a-o0" name="monitor" interval="10s" on-fail="restart" timeout="20s" start-delay="1s"/>
     <op id="a-o1" name="stop" interval="0" on-fail="fence"/>
    </operations>
   </primitive>
   <primitive id="b" class="ocf" provider="p" type="T">
    <meta_attributes id="b-m">
     <nvpair id="b-m-0" name="multiple-active" value="stop_unexpected"/>
     <nvpair id="b-m-1" name="is-managed" value="true"/>
    </meta_attributes>
    <instance_attributes id="b-p">
     <nvpair id="b-p-0" name="x" value="1"/>
    </instance_attributes>
    <operations>
     <op id="b-o0" name="monitor" interval="P1D" interval-origin="2020-01-01 02:00:00" enabled="true" on-fail="standby"/>
    </operations>
   </primitive>
   <primitive id="c" class="ocf" provider="p" type="T">
    <meta_attributes id="c-m">
     <nvpair id="c-m-0" name="allow-migrate" value="true"/>
    </meta_attributes>
   </primitive>
   <primitive id="d" class="ocf" provider="p" type="T"/>
  </resources>
  <constraints>
   <rsc_ticket id="t1" rsc="d" ticket="t" loss-policy="fence"/>
   <rsc_order id="o1" kind="Serialize">
    <resource_set id="s1" sequential="false" require-all="false" action="start">
     <resource_ref id="a"/>
     <resource_ref id="b"/>
    </resource_set>
    <resource_set id="s2">
     <resource_ref id="c"/>
     <resource_ref id="d"/>
    </resource_set>
   </rsc_order>
  </constraints>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="1">
    <instance_attributes id="status-1">
     <nvpair id="status-1-0" name="fail-count-a#monitor_10000" value="1"/>
     <nvpair id="status-1-1" name="last-failure-a#monitor_10000" value="1699999900"/>
     <nvpair id="status-1-2" name="#node-unfenced" value="1699999000"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="a" class="ocf" provider="p" type="T">
      <lrm_rsc_op id="a_last_0" operation_key="a_start_0" operation="start" call-id="7" rc-code="0" op-status="0" interval="0" transition-key="7:1:0:c" transition-magic="0:0;7:1:0:c" last-rc-change="1699999900" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="a_last_failure_0" operation_key="a_monitor_10000" operation="monitor" call-id="8" rc-code="7" op-status="0" interval="10000" transition-key="8:1:0:c" transition-magic="0:7;8:1:0:c" last-rc-change="1699999900" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="b" class="ocf" provider="p" type="T">
      <lrm_rsc_op id="b_last_0" operation_key="b_start_0" operation="start" call-id="9" rc-code="0" op-status="0" interval="0" transition-key="9:1:0:c" transition-magic="0:0;9:1:0:c" last-rc-change="1699999900" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" op-force-restart=" x " op-restart-digest="0" op-secure-params=" y " op-secure-digest="0"/>
     </lrm_resource>
     <lrm_resource id="c" class="ocf" provider="p" type="T">
      <lrm_rsc_op id="c_last_0" operation_key="c_migrate_to_0" operation="migrate_to" call-id="10" rc-code="0" op-status="0" interval="0" transition-key="10:1:0:c" transition-magic="0:0;10:1:0:c" last-rc-change="1699999900" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" migrate_source="n1" migrate_target="n2"/>
     </lrm_resource>
     <lrm_resource id="gone" class="ocf" provider="p" type="T">
      <lrm_rsc_op id="gone_last_0" operation_key="gone_start_0" operation="start" call-id="11" rc-code="0" op-status="0" interval="0" transition-key="11:1:0:c" transition-magic="0:0;11:1:0:c" last-rc-change="1699999900" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="gone_monitor_1000" operation_key="gone_monitor_1000" operation="monitor" call-id="12" rc-code="0" op-status="0" interval="1000" transition-key="12:1:0:c" transition-magic="0:0;12:1:0:c" last-rc-change="1699999900" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="2">
    <instance_attributes id="status-2">
     <nvpair id="status-2-0" name="shutdown" value="0"/>
     <nvpair id="status-2-1" name="terminate" value="false"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="2">
    <lrm_resources>
     <lrm_resource id="b" class="ocf" provider="p" type="T">
      <lrm_rsc_op id="b_last_0" operation_key="b_start_0" operation="start" call-id="-1" rc-code="193" op-status="-1" interval="0" transition-key="13:1:193:c" transition-magic="-1:193;13:1:193:c" last-rc-change="1699999900" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="c" class="ocf" provider="p" type="T">
      <lrm_rsc_op id="c_last_failure_0" operation_key="c_migrate_from_0" operation="migrate_from" call-id="14" rc-code="1" op-status="2" interval="0" transition-key="14:1:0:c" transition-magic="2:1;14:1:0:c" last-rc-change="1699999900" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" migrate_source="n1" migrate_target="n2"/>
     </lrm_resource>
     <lrm_resource id="d" class="ocf" provider="p" type="T" shutdown-lock="1699999900">
      <lrm_rsc_op id="d_last_0" operation_key="d_stop_0" operation="stop" call-id="15" rc-code="0" op-status="0" interval="0" transition-key="15:1:0:c" transition-magic="0:0;15:1:0:c" last-rc-change="1699999900" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="3" uname="n3" in_ccm="false" crmd="offline" join="down" expected="member">
   <lrm id="3">
    <lrm_resources>
     <lrm_resource id="power" class="stonith" type="fence_x">
      <lrm_rsc_op id="power_last_0" operation_key="power_start_0" operation="start" call-id="16" rc-code="0" op-status="0" interval="0" transition-key="16:1:0:c" transition-magic="0:0;16:1:0:c" last-rc-change="1699999900" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <tickets>
   <ticket_state id="t" granted="true" standby="false" last-granted="1699999000"/>
  </tickets>
 </status>
</cib>
