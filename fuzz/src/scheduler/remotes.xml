<cib crm_feature_set="3.16.1" validate-with="none" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="o">
    <nvpair id="o-0" name="startup-fencing" value="false"/>
    <nvpair id="o-1" name="enable-startup-probes" value="true"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="n1"/>
   <node id="2" uname="n2" type="member"/>
  </nodes>
  <resources>
   <primitive id="power" class="stonith" type="fence_x"/>
   <primitive id="far" class="ocf" provider="pacemaker" type="remote">
    <instance_attributes id="far-p">
     <nvpair id="far-p-0" name="server" value="far"/>
     <nvpair id="far-r" name="reconnect_interval" value="60s"/>
    </instance_attributes>
    <operations>
     <op id="far-o0" name="monitor" interval="30s"/>
    </operations>
   </primitive>
   <primitive id="vm" class="ocf" provider="p" type="T">
    <meta_attributes id="vm-m">
     <nvpair id="vm-m-0" name="remote-node" value="guest"/>
     <nvpair id="vm-m-1" name="remote-addr" value="guest"/>
     <nvpair id="vm-m-2" name="remote-port" value="3121"/>
     <nvpair id="vm-m-3" name="remote-connect-timeout" value="60s"/>
    </meta_attributes>
   </primitive>
   <primitive id="a" class="ocf" provider="p" type="T">
    <meta_attributes id="a-m">
     <nvpair id="a-m-0" name="container" value="vm"/>
    </meta_attributes>
   </primitive>
   <primitive id="b" class="ocf" provider="p" type="T"/>
   <bundle id="box">
    <meta_attributes id="box-m">
     <nvpair id="box-m-0" name="container-attribute-target" value="host"/>
    </meta_attributes>
    <podman image="i" replicas="2" replicas-per-host="1" promoted-max="1"/>
    <network ip-range-start="10.0.0.254" host-netmask="24" control-port="3122" add-host="true">
     <port-mapping id="p1" port="80" internal-port="8080"/>
     <port-mapping id="p2" range="1-9"/>
    </network>
    <storage>
     <storage-mapping id="m1" source-dir-root="/a" target-dir="/b" options="rw"/>
    </storage>
    <primitive id="inner" class="ocf" provider="p" type="T">
     <meta_attributes id="inner-m">
      <nvpair id="inner-m-0" name="notify" value="true"/>
     </meta_attributes>
    </primitive>
   </bundle>
  </resources>
  <constraints>
   <rsc_location id="l1" rsc="b" node="far" score="100" resource-discovery="exclusive"/>
   <rsc_order id="o1" first="box" then="b"/>
   <rsc_colocation id="c1" rsc="a" with-rsc="box" score="10"/>
  </constraints>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="far" class="ocf" provider="pacemaker" type="remote">
      <lrm_rsc_op id="far_last_0" operation_key="far_start_0" operation="start" call-id="17" rc-code="0" op-status="0" interval="0" transition-key="17:1:0:c" transition-magic="0:0;17:1:0:c" last-rc-change="1699999900" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="far_monitor_30000" operation_key="far_monitor_30000" operation="monitor" call-id="18" rc-code="0" op-status="0" interval="30000" transition-key="18:1:0:c" transition-magic="0:0;18:1:0:c" last-rc-change="1699999900" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="2">
    <lrm_resources>
     <lrm_resource id="vm" class="ocf" provider="p" type="T">
      <lrm_rsc_op id="vm_last_0" operation_key="vm_start_0" operation="start" call-id="19" rc-code="0" op-status="0" interval="0" transition-key="19:1:0:c" transition-magic="0:0;19:1:0:c" last-rc-change="1699999900" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="guest" class="ocf" provider="pacemaker" type="remote" container="vm">
      <lrm_rsc_op id="guest_last_0" operation_key="guest_start_0" operation="start" call-id="20" rc-code="0" op-status="0" interval="0" transition-key="20:1:0:c" transition-magic="0:0;20:1:0:c" last-rc-change="1699999900" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="guest_last_failure_0" operation_key="guest_monitor_30000" operation="monitor" call-id="21" rc-code="1" op-status="0" interval="30000" transition-key="21:1:0:c" transition-magic="0:1;21:1:0:c" last-rc-change="1699999900" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="far" uname="far" remote_node="true" in_ccm="true" node_fenced="0" node_in_maintenance="0">
   <lrm id="far">
    <lrm_resources>
     <lrm_resource id="b" class="ocf" provider="p" type="T">
      <lrm_rsc_op id="b_last_0" operation_key="b_start_0" operation="start" call-id="22" rc-code="0" op-status="0" interval="0" transition-key="22:1:0:c" transition-magic="0:0;22:1:0:c" last-rc-change="1699999900" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="guest" uname="guest" remote_node="true" in_ccm="true">
   <lrm id="guest">
    <lrm_resources>
     <lrm_resource id="a" class="ocf" provider="p" type="T">
      <lrm_rsc_op id="a_last_0" operation_key="a_start_0" operation="start" call-id="23" rc-code="0" op-status="0" interval="0" transition-key="23:1:0:c" transition-magic="0:0;23:1:0:c" last-rc-change="1699999900" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>
