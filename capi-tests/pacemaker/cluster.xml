<cib validate-with="pacemaker-3.9" crm_feature_set="3.16.1" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config/>
    <nodes>
      <node id="1" uname="n1">
        <instance_attributes id="n1-all"><nvpair id="n1-site" name="site" value="a &amp; b"/></instance_attributes>
        <utilization id="n1-capacity"><nvpair id="n1-cpu" name="cpu" value="4"/></utilization>
      </node>
      <node id="2" uname="n2"/>
    </nodes>
    <resources>
      <primitive id="fence" class="stonith" type="fence_test"/>
      <primitive id="web" class="ocf" provider="pacemaker" type="Dummy">
        <instance_attributes id="web-all">
          <nvpair id="web-fake" name="fake" value="1"/>
          <nvpair id="web-passwd" name="passwd" value="hidden"/>
        </instance_attributes>
        <operations><op id="web-monitor" name="monitor" interval="10s"/></operations>
      </primitive>
      <group id="pair"><primitive id="first" class="ocf" provider="pacemaker" type="Dummy"/></group>
      <clone id="copies"><primitive id="copy" class="ocf" provider="pacemaker" type="Dummy"/></clone>
      <primitive id="far" class="ocf" provider="pacemaker" type="remote"/>
    </resources>
    <constraints>
      <rsc_location id="ban" rsc="pair" node="n2" score="-INFINITY"/>
      <rsc_location id="in-2020" rsc="web">
        <rule id="range" score="5"><date_expression id="range-e" operation="in_range" start="2020-01-01" end="2021-01-01"/></rule>
      </rsc_location>
      <rsc_location id="by-year" rsc="web">
        <rule id="year" score="5">
          <date_expression id="year-e" operation="date_spec"><date_spec id="year-s" years="2020"/></date_expression>
        </rule>
      </rsc_location>
      <rsc_location id="by-site" rsc="web">
        <rule id="timeless" score="5"><expression id="timeless-e" attribute="site" operation="defined"/></rule>
      </rsc_location>
      <rsc_ticket id="needs-east" rsc="web" ticket="east"/>
      <rsc_ticket id="needs-west" rsc="pair" ticket="west"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="web" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="web_last_0" operation_key="web_start_0" operation="start" call-id="4" interval="0" rc-code="0" op-status="0" transition-key="4:1:0:d" transition-magic="0:0;4:1:0:d" op-force-restart=" passwd " op-restart-digest="0"/>
            <lrm_rsc_op id="web_last_failure_0" operation_key="web_monitor_10000" operation="monitor" call-id="5" interval="10000" rc-code="1" op-status="0" transition-key="5:1:0:d" transition-magic="0:1;5:1:0:d"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"/>
    <tickets>
      <ticket_state id="east" granted="true" owner="1"/>
      <ticket_state id="twice" granted="false"/>
      <ticket_state id="twice" granted="false" owner="2"/>
    </tickets>
  </status>
</cib>
