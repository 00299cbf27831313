<!-- For tests: a cluster with each kind of thing that a rehearsal must not really run. -->
<cib validate-with="pacemaker-3.9" crm_feature_set="9.0.0" admin_epoch="0" epoch="1" num_updates="0" remote-clear-port="9999">
  <configuration>
    <crm_config>
      <cluster_property_set id="options">
        <nvpair id="sbd" name="stonith-watchdog-timeout" value="10s"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="2" uname="alpha"/>
      <node id="1084752130" uname="Beta.example.com"/>
    </nodes>
    <resources>
      <template id="connection" class="ocf" provider="pacemaker" type="remote"/>
      <primitive id="far" template="connection"/>
      <primitive id="ipmi" class="stonith" type="external/ipmi">
        <instance_attributes id="ipmi-parameters">
          <nvpair id="password" name="passwd" value="lrm://"/>
          <nvpair id="ports" name="pcmk_host_map" value="alpha:1;Beta.example.com:2"/>
        </instance_attributes>
      </primitive>
      <primitive id="machine" class="ocf" provider="heartbeat" type="VirtualDomain">
        <meta_attributes id="machine-options">
          <nvpair id="machine-node" name="remote-node" value="guest"/>
        </meta_attributes>
      </primitive>
      <primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
        <instance_attributes id="vip-parameters">
          <nvpair id="vip-ip" name="ip" value="10.77.0.100"/>
        </instance_attributes>
      </primitive>
      <primitive id="shop" class="lsb" type="/opt/shop/../start"/>
      <primitive id="mail" class="systemd" type="postfix@main"/>
      <bundle id="box">
        <podman image="localhost/db" replicas="2" promoted-max="1"/>
        <primitive id="db" class="ocf" provider="heartbeat" type="galera"/>
      </bundle>
    </resources>
    <constraints>
      <rsc_location id="shop-on-beta" rsc="shop">
        <rule id="is-beta" score="100">
          <expression id="id" attribute="#id" operation="eq" value="1084752130"/>
        </rule>
      </rsc_location>
      <rsc_location id="mail-on-guests" rsc="mail">
        <rule id="is-guest" score="100">
          <expression id="kind" attribute="#kind" operation="eq" value="container"/>
        </rule>
      </rsc_location>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="unit-defaults">
        <rule id="is-unit" score="INFINITY">
          <rsc_expression id="class" class="systemd"/>
        </rule>
        <nvpair id="unit-stickiness" name="resource-stickiness" value="1"/>
      </meta_attributes>
    </rsc_defaults>
    <alerts>
      <alert id="pager" path="/usr/local/bin/pager">
        <instance_attributes id="pager-environment">
          <nvpair id="pager-path" name="PATH" value="/opt/pager"/>
        </instance_attributes>
      </alert>
    </alerts>
  </configuration>
  <status>
    <node_state id="2" uname="alpha">
      <transient_attributes id="2">
        <instance_attributes id="status-2">
          <nvpair id="status-2-site" name="site" value="north"/>
          <nvpair id="status-2-failures" name="fail-count-shop#start_0" value="INFINITY"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
  </status>
</cib>
