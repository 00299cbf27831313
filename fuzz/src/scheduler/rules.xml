<cib crm_feature_set="3.16.1" validate-with="none" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="o">
    <nvpair id="o-0" name="stonith-enabled" value="false"/>
    <nvpair id="o-1" name="placement-strategy" value="balanced"/>
    <nvpair id="o-2" name="node-health-strategy" value="progressive"/>
    <nvpair id="o-3" name="node-health-yellow" value="-1"/>
    <nvpair id="o-4" name="node-health-base" value="5"/>
    <nvpair id="o-5" name="migration-limit" value="1"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="n1">
    <utilization id="n1-u">
     <nvpair id="n1-u-0" name="cpu" value="4"/>
    </utilization>
   </node>
   <node id="2" uname="n2" score="1">
    <utilization id="n2-u">
     <nvpair id="n2-u-0" name="cpu" value="8"/>
    </utilization>
    <instance_attributes id="n2-a">
     <nvpair id="n2-a-0" name="maintenance" value="false"/>
     <nvpair id="n2-a-1" name="site-name" value="east"/>
    </instance_attributes>
   </node>
  </nodes>
  <resources>
   <template id="t" class="ocf" provider="p" type="T">
    <meta_attributes id="t-m">
     <nvpair id="t-m-0" name="allow-migrate" value="true"/>
     <nvpair id="t-m-1" name="allow-unhealthy-nodes" value="false"/>
    </meta_attributes>
    <utilization id="t-u">
     <nvpair id="t-u-0" name="cpu" value="2"/>
    </utilization>
   </template>
   <primitive id="a1" template="t"/>
   <primitive id="a2" template="t"/>
   <primitive id="b" class="ocf" provider="p" type="T">
    <meta_attributes id-ref="t-m"/>
   </primitive>
   <primitive id="c" class="ocf" provider="p" type="T">
    <instance_attributes id="c-p">
     <rule id-ref="r2"/>
     <nvpair id="c-p-0" name="x" value="1"/>
    </instance_attributes>
   </primitive>
  </resources>
  <constraints>
   <rsc_location id="l1" rsc-pattern="^a([0-9])">
    <rule id="r1" score-attribute="w%1" boolean-op="or">
     <expression id="e1" attribute="w%1" operation="gte" type="number" value="1.5"/>
     <expression id="e2" attribute="#uname" operation="eq" value="x" value-source="param"/>
     <expression id="e3" attribute="v" operation="lt" type="version" value="1.2.3"/>
    </rule>
   </rsc_location>
   <rsc_location id="l2" rsc="all">
    <rule id="r2" score="5">
     <date_expression id="d1" operation="in_range" start="2023-01-31">
      <duration id="d2" years="1" months="1" weeks="1" days="1" hours="1" minutes="1" seconds="1"/>
     </date_expression>
     <date_expression id="d3" operation="date_spec">
      <date_spec id="d4" hours="9-23" weekdays="1-5" weeks="1-53" yeardays="1-366" moon="0-7"/>
     </date_expression>
     <date_expression id="d5" operation="lt" end="2030-W01-1"/>
    </rule>
   </rsc_location>
   <rsc_colocation id="c1" score="100">
    <resource_set id="s1" sequential="true" role="Started">
     <resource_ref id="all"/>
    </resource_set>
    <resource_set id="s2" sequential="false">
     <resource_ref id="t"/>
    </resource_set>
   </rsc_colocation>
   <rsc_order id="o1" first="t" then="all" kind="Optional"/>
  </constraints>
  <tags>
   <tag id="all">
    <obj_ref id="b"/>
    <obj_ref id="c"/>
   </tag>
  </tags>
  <rsc_defaults>
   <meta_attributes id="rd">
    <rule id="r3" score="0">
     <rsc_expression id="e4" class="ocf" type="T"/>
    </rule>
    <nvpair id="rd-0" name="resource-stickiness" value="1"/>
   </meta_attributes>
  </rsc_defaults>
  <op_defaults>
   <meta_attributes id="od">
    <rule id="r4" score="0">
     <op_expression id="e5" name="monitor" interval="0"/>
    </rule>
    <nvpair id="od-0" name="timeout" value="30s"/>
    <nvpair id="od-1" name="record-pending" value="true"/>
   </meta_attributes>
  </op_defaults>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="1">
    <instance_attributes id="status-1">
     <nvpair id="status-1-0" name="#health-disk" value="yellow"/>
     <nvpair id="status-1-1" name="standby" value="on"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="a1" class="ocf" provider="p" type="T">
      <lrm_rsc_op id="a1_last_0" operation_key="a1_start_0" operation="start" call-id="24" rc-code="0" op-status="0" interval="0" transition-key="24:1:0:c" transition-magic="0:0;24:1:0:c" last-rc-change="1699999900" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="2">
    <instance_attributes id="status-2">
     <nvpair id="status-2-0" name="w1" value="100"/>
     <nvpair id="status-2-1" name="v" value="1.2"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="2">
    <lrm_resources/>
   </lrm>
  </node_state>
 </status>
</cib>
