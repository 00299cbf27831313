<cib validate-with="pacemaker-3.9" crm_feature_set="3.19.0" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="options">
        <nvpair id="fencing" name="stonith-enabled" value="false"/>
        <nvpair id="pending" name="node-pending-timeout" value="2min"/>
        <nvpair id="remote" name="fence-remote-without-quorum" value="true"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
    </nodes>
    <resources>
      <primitive id="db" class="ocf" provider="pacemaker" type="Dummy"/>
      <clone id="ips">
        <meta_attributes id="ips-meta">
          <nvpair id="ips-unique" name="globally-unique" value="true"/>
          <nvpair id="ips-node-max" name="clone-node-max" value="2"/>
        </meta_attributes>
        <primitive id="ip" class="ocf" provider="pacemaker" type="Dummy"/>
      </clone>
      <bundle id="web">
        <podman image="web" replicas="3" replicas-per-host="3"/>
      </bundle>
    </resources>
    <constraints/>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="db" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="db_last_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0" transition-key="1:1:0:00000000-0000-0000-0000-000000000000"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="db" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="db_last_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0" transition-key="2:1:0:00000000-0000-0000-0000-000000000000"/>
          </lrm_resource>
          <lrm_resource id="web-podman-0" class="ocf" provider="heartbeat" type="podman">
            <lrm_rsc_op id="web-0_last_0" operation="start" call-id="2" rc-code="0" op-status="0" interval="0" transition-key="3:1:0:00000000-0000-0000-0000-000000000000"/>
          </lrm_resource>
          <lrm_resource id="web-podman-1" class="ocf" provider="heartbeat" type="podman">
            <lrm_rsc_op id="web-1_last_0" operation="start" call-id="3" rc-code="0" op-status="0" interval="0" transition-key="4:1:0:00000000-0000-0000-0000-000000000000"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
