<cib crm_feature_set="3.16.1" validate-with="none" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="o">
    <nvpair id="o-0" name="stonith-enabled" value="false"/>
    <nvpair id="o-1" name="symmetric-cluster" value="true"/>
    <nvpair id="o-2" name="no-quorum-policy" value="demote"/>
    <nvpair id="o-3" name="batch-limit" value="2"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="n1"/>
   <node id="2" uname="n2"/>
   <node id="3" uname="n3"/>
  </nodes>
  <resources>
   <clone id="dbs">
    <meta_attributes id="dbs-m">
     <nvpair id="dbs-m-0" name="promotable" value="true"/>
     <nvpair id="dbs-m-1" name="notify" value="true"/>
     <nvpair id="dbs-m-2" name="promoted-max" value="1"/>
     <nvpair id="dbs-m-3" name="promoted-node-max" value="1"/>
     <nvpair id="dbs-m-4" name="clone-max" value="3"/>
     <nvpair id="dbs-m-5" name="interleave" value="true"/>
     <nvpair id="dbs-m-6" name="priority" value="2"/>
    </meta_attributes>
    <primitive id="db" class="ocf" provider="p" type="T">
     <operations>
      <op id="db-o0" name="monitor" interval="5s" role="Promoted" on-fail="demote"/>
      <op id="db-o1" name="monitor" interval="6s" role="Unpromoted"/>
     </operations>
    </primitive>
   </clone>
   <clone id="many">
    <meta_attributes id="many-m">
     <nvpair id="many-m-0" name="globally-unique" value="true"/>
     <nvpair id="many-m-1" name="clone-max" value="3"/>
     <nvpair id="many-m-2" name="clone-node-max" value="2"/>
     <nvpair id="many-m-3" name="clone-min" value="2"/>
     <nvpair id="many-m-4" name="ordered" value="true"/>
    </meta_attributes>
    <group id="pair">
     <primitive id="a" class="ocf" provider="p" type="T"/>
     <primitive id="b" class="ocf" provider="p" type="T"/>
    </group>
   </clone>
   <group id="g">
    <meta_attributes id="g-m">
     <nvpair id="g-m-0" name="target-role" value="Started"/>
     <nvpair id="g-m-1" name="resource-stickiness" value="10"/>
     <nvpair id="g-m-2" name="critical" value="false"/>
    </meta_attributes>
    <primitive id="ip" class="ocf" provider="p" type="T"/>
    <primitive id="web" class="ocf" provider="p" type="T"/>
   </group>
  </resources>
  <constraints>
   <rsc_colocation id="c1" rsc="g" with-rsc="dbs" with-rsc-role="Promoted" score="INFINITY" influence="true"/>
   <rsc_colocation id="c2" rsc="many" with-rsc="dbs" score="-5" node-attribute="#uname"/>
   <rsc_order id="o1" first="dbs" first-action="promote" then="g" then-action="start" kind="Mandatory" symmetrical="true"/>
   <rsc_order id="o2" first="many" then="dbs" require-all="false"/>
   <rsc_location id="l1" rsc="dbs" role="Promoted" node="n2" score="50" resource-discovery="always"/>
  </constraints>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="1">
    <instance_attributes id="status-1">
     <nvpair id="status-1-0" name="master-db" value="5"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="db" class="ocf" provider="p" type="T">
      <lrm_rsc_op id="db_last_0" operation_key="db_promote_0" operation="promote" call-id="1" rc-code="0" op-status="0" interval="0" transition-key="1:1:0:c" transition-magic="0:0;1:1:0:c" last-rc-change="1699999900" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="db_monitor_5000" operation_key="db_monitor_5000" operation="monitor" call-id="2" rc-code="8" op-status="0" interval="5000" transition-key="2:1:8:c" transition-magic="0:8;2:1:8:c" last-rc-change="1699999900" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="ip" class="ocf" provider="p" type="T">
      <lrm_rsc_op id="ip_last_0" operation_key="ip_start_0" operation="start" call-id="3" rc-code="0" op-status="0" interval="0" transition-key="3:1:0:c" transition-magic="0:0;3:1:0:c" last-rc-change="1699999900" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="a:0" class="ocf" provider="p" type="T">
      <lrm_rsc_op id="a:0_last_0" operation_key="a:0_start_0" operation="start" call-id="4" rc-code="0" op-status="0" interval="0" transition-key="4:1:0:c" transition-magic="0:0;4:1:0:c" last-rc-change="1699999900" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="a:7" class="ocf" provider="p" type="T">
      <lrm_rsc_op id="a:7_last_0" operation_key="a:7_start_0" operation="start" call-id="5" rc-code="0" op-status="0" interval="0" transition-key="5:1:0:c" transition-magic="0:0;5:1:0:c" last-rc-change="1699999900" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="2">
    <instance_attributes id="status-2">
     <nvpair id="status-2-0" name="master-db" value="10"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="2">
    <lrm_resources>
     <lrm_resource id="db" class="ocf" provider="p" type="T">
      <lrm_rsc_op id="db_last_0" operation_key="db_start_0" operation="start" call-id="6" rc-code="0" op-status="0" interval="0" transition-key="6:1:0:c" transition-magic="0:0;6:1:0:c" last-rc-change="1699999900" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="3">
    <instance_attributes id="status-3">
     <nvpair id="status-3-0" name="standby" value="off"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="3">
    <lrm_resources/>
   </lrm>
  </node_state>
 </status>
</cib>
