<cib validate-with="none" crm_feature_set="3.16.1" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" dc-uuid="2">
  <configuration>
    <crm_config>
      <cluster_property_set id="options">
        <nvpair id="options-no_quorum_policy" name="no-quorum-policy" value="freeze"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
      <node id="3" uname="n3"/>
      <node id="4" uname="n4"/>
      <node id="5" uname="n5"/>
    </nodes>
    <resources>
      <primitive id="web" class="ocf" provider="pacemaker" type="Stateful">
        <instance_attributes id="web-n1" score="2">
          <rule id="web-rule" score="0">
            <expression id="web-rule-e" attribute="#uname" operation="eq" value="n1"/>
          </rule>
          <nvpair id="web-n1-port" name="port" value="8080"/>
          <nvpair id="web-n1-site" name="site" value="a"/>
        </instance_attributes>
        <instance_attributes id="web-all">
          <nvpair id="web-all-port" name="port" value="80"/>
        </instance_attributes>
        <meta_attributes id="web-meta">
          <rule id="web-meta-rule" score="0">
            <expression id="web-meta-rule-e" attribute="#uname" operation="eq" value="n1"/>
          </rule>
          <nvpair id="web-meta-colour" name="colour" value="red"/>
        </meta_attributes>
        <meta_attributes id="web-more">
          <nvpair id="web-more-priority" name="priority" value="5"/>
        </meta_attributes>
      </primitive>
      <group id="pair">
        <instance_attributes id="pair-all">
          <nvpair id="pair-all-port" name="port" value="1"/>
        </instance_attributes>
        <primitive id="first" class="ocf" provider="pacemaker" type="Stateful"/>
        <primitive id="second" class="ocf" provider="pacemaker" type="Stateful">
          <meta_attributes id="second-meta">
            <nvpair id="second-meta-target_role" name="target-role" value="Stopped"/>
          </meta_attributes>
        </primitive>
      </group>
      <clone id="db-clone">
        <meta_attributes id="db-meta">
          <nvpair id="db-meta-promotable" name="promotable" value="true"/>
          <nvpair id="db-meta-clone_max" name="clone-max" value="3"/>
        </meta_attributes>
        <primitive id="db" class="ocf" provider="pacemaker" type="Stateful"/>
      </clone>
      <clone id="workers">
        <meta_attributes id="workers-meta">
          <nvpair id="workers-meta-globally_unique" name="globally-unique" value="true"/>
          <nvpair id="workers-meta-clone_max" name="clone-max" value="2"/>
        </meta_attributes>
        <primitive id="worker" class="ocf" provider="pacemaker" type="Stateful"/>
      </clone>
      <primitive id="vm" class="ocf" provider="pacemaker" type="Stateful">
        <meta_attributes id="vm-meta">
          <nvpair id="vm-meta-remote_node" name="remote-node" value="guest"/>
        </meta_attributes>
      </primitive>
      <bundle id="box">
        <podman image="app" replicas="2"/>
        <network control-port="3121"/>
        <primitive id="app" class="ocf" provider="pacemaker" type="Stateful"/>
      </bundle>
    </resources>
    <constraints/>
    <rsc_defaults>
      <meta_attributes id="ocf-defaults">
        <rule id="ocf-rule" score="0">
          <rsc_expression id="any-provider" class="ocf"/>
        </rule>
        <nvpair id="ocf-defaults-notify" name="notify" value="true"/>
      </meta_attributes>
      <meta_attributes id="defaults">
        <nvpair id="defaults-resource_stickiness" name="resource-stickiness" value="3"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="web" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="web_monitor_10000" operation_key="web_monitor_10000" operation="monitor" call-id="5" interval="10000" rc-code="0" op-status="0" transition-key="5:1:0:d" transition-magic="0:0;5:1:0:d"/>
            <lrm_rsc_op id="web_start_0" operation_key="web_start_0" operation="start" call-id="4" interval="0" rc-code="0" op-status="0" transition-key="4:1:0:d" transition-magic="0:0;4:1:0:d"/>
            <lrm_rsc_op id="web_stop_0" operation_key="web_stop_0" operation="stop" call-id="2" interval="0" rc-code="0" op-status="0" transition-key="2:1:0:d" transition-magic="0:0;2:1:0:d"/>
          </lrm_resource>
          <lrm_resource id="first" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="first_start_0" operation_key="first_start_0" operation="start" call-id="1" interval="0" rc-code="0" op-status="0" transition-key="1:1:0:d" transition-magic="0:0;1:1:0:d"/>
          </lrm_resource>
          <lrm_resource id="second" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="second_start_0" operation_key="second_start_0" operation="start" call-id="-1" interval="0" rc-code="193" op-status="-1" transition-key="1:1:0:d" transition-magic="-1:193;1:1:0:d"/>
          </lrm_resource>
          <lrm_resource id="db" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="db_promote_0" operation_key="db_promote_0" operation="promote" call-id="3" interval="0" rc-code="0" op-status="0" transition-key="3:1:0:d" transition-magic="0:0;3:1:0:d"/>
          </lrm_resource>
          <lrm_resource id="worker:1" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="worker:1_start_0" operation_key="worker:1_start_0" operation="start" call-id="1" interval="0" rc-code="0" op-status="0" transition-key="1:1:0:d" transition-magic="0:0;1:1:0:d"/>
          </lrm_resource>
          <lrm_resource id="gone" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="gone_start_0" operation_key="gone_start_0" operation="start" call-id="1" interval="0" rc-code="0" op-status="0" transition-key="1:1:0:d" transition-magic="0:0;1:1:0:d"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="2">
        <instance_attributes id="status-2">
          <nvpair id="status-2-maintenance" name="maintenance" value="true"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="web" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="web_start_0" operation_key="web_start_0" operation="start" call-id="1" interval="0" rc-code="0" op-status="0" transition-key="1:1:0:d" transition-magic="0:0;1:1:0:d"/>
            <lrm_rsc_op id="web_stop_0" operation_key="web_stop_0" operation="stop" call-id="2" interval="0" rc-code="0" op-status="0" transition-key="2:1:0:d" transition-magic="0:0;2:1:0:d"/>
          </lrm_resource>
          <lrm_resource id="db" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="db_start_0" operation_key="db_start_0" operation="start" call-id="1" interval="0" rc-code="0" op-status="0" transition-key="1:1:0:d" transition-magic="0:0;1:1:0:d"/>
          </lrm_resource>
          <lrm_resource id="vm" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="vm_start_0" operation_key="vm_start_0" operation="start" call-id="1" interval="0" rc-code="0" op-status="0" transition-key="1:1:0:d" transition-magic="0:0;1:1:0:d"/>
          </lrm_resource>
          <lrm_resource id="box-podman-0" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="box-podman-0_start_0" operation_key="box-podman-0_start_0" operation="start" call-id="1" interval="0" rc-code="0" op-status="0" transition-key="1:1:0:d" transition-magic="0:0;1:1:0:d"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="3">
        <instance_attributes id="status-3">
          <nvpair id="status-3-shutdown" name="shutdown" value="1700000000"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
    <node_state id="4" uname="n4" in_ccm="false" crmd="offline" join="member" expected="member"/>
    <node_state id="5" uname="n5" in_ccm="true" crmd="online" join="pending" expected="down"/>
  </status>
</cib>
