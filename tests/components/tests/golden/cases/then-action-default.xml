<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1" execution-date="1700000000">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="o-stonith" name="stonith-enabled" value="false"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1"></node>
      <node id="2" uname="node2"></node>
      <node id="3" uname="node3"></node>
    </nodes>
    <resources>
      <clone id="a-clone"><meta_attributes id="am"><nvpair id="amp" name="promotable" value="true"/></meta_attributes>      <primitive id="a" class="ocf" provider="pacemaker" type="Stateful"></primitive>
      </clone>
      <clone id="b-clone"><meta_attributes id="bm"><nvpair id="bmp" name="promotable" value="true"/></meta_attributes>      <primitive id="b" class="ocf" provider="pacemaker" type="Stateful"></primitive>
      </clone>

    </resources>
    <constraints>
      <rsc_order id="o1" first="a-clone" first-action="promote" then="b-clone"/>

    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member"><transient_attributes id="1"><instance_attributes id="status-1"><nvpair id="s1" name="master-a" value="10"/><nvpair id="s2" name="master-b" value="5"/></instance_attributes></transient_attributes><lrm id="1"><lrm_resources></lrm_resources></lrm></node_state>
    <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="2"><lrm_resources></lrm_resources></lrm></node_state>
    <node_state id="3" uname="node3" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="3"><lrm_resources></lrm_resources></lrm></node_state>
  </status>
</cib>
