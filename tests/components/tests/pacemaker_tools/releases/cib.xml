<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" admin_epoch="0" epoch="5" num_updates="3" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="placement" name="placement-strategy" value="balanced"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="one"/>
      <node id="2" uname="two"/>
    </nodes>
    <resources>
      <!--note-->
      <primitive id="power" class="stonith" type="fence_stub"/>
      <primitive id="db" class="ocf" provider="test" type="Stub" description="old">
        <operations>
          <op id="daily" name="monitor" interval="P2D"/>
        </operations>
      </primitive>
      <bundle id="web">
        <podman image="web" replicas="2"/>
        <network control-port="3122"/>
        <primitive id="site" class="ocf" provider="test" type="Stub"/>
      </bundle>
    </resources>
    <constraints/>
  </configuration>
  <status>
    <node_state id="1" uname="one" in_ccm="true" crmd="online" join="member" expected="member"/>
    <node_state id="2" uname="two" in_ccm="true" crmd="online" join="member" expected="member"/>
  </status>
</cib>
