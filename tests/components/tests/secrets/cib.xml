<cib validate-with="pacemaker-3.0" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1">
  <configuration>
    <crm_config/>
    <nodes>
      <node id="1" uname="n1">
        <instance_attributes id="n1">
          <nvpair id="bmc" name="bmc_password" value="Zq-attribute"/>
        </instance_attributes>
      </node>
    </nodes>
    <resources>
      <primitive id="web" class="ocf" provider="pacemaker" type="Dummy" description="Log in at https://a:Zq-text@web">
        <instance_attributes id="parameters">
          <nvpair id="url" name="url" value="db://app:Zq-url@db"/>
        </instance_attributes>
      </primitive>
    </resources>
    <constraints/>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="web" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="web_last_failure_0" operation_key="web_start_0" operation="start" call-id="2" rc-code="1"
              op-status="0" interval="0" transition-key="1:1:0:uuid" exit-reason="cannot reach db://app:Zq-url@db"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
