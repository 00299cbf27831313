<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" admin_epoch="0" epoch="42" num_updates="7" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="options"><nvpair id="name" name="cluster-name" value="shop"/></cluster_property_set>
    </crm_config>
    <nodes>NODES</nodes>
    <resources>
      <primitive id="power" class="stonith" type="fence_apc">
        <instance_attributes id="power-p"><nvpair id="hosts" name="pcmk_host_list" value="NAMES"/></instance_attributes>
      </primitive>
      <clone id="dbs">
        <meta_attributes id="dbs-m"><nvpair id="promotable" name="promotable" value="true"/></meta_attributes>
        <primitive id="db" class="ocf" provider="heartbeat" type="pgsql"/>
      </clone>
      <group id="front">
        <primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2"/>
        <primitive id="web" class="ocf" provider="heartbeat" type="nginx">
          <operations><op id="web-monitor" name="monitor" interval="10s"/></operations>
        </primitive>
      </group>
      <primitive id="reports" class="systemd" type="reports">
        <meta_attributes id="reports-m"><nvpair id="role" name="target-role" value="Stopped"/></meta_attributes>
      </primitive>
      RESOURCES
    </resources>
    <constraints>
      <rsc_colocation id="front-with-db" rsc="front" with-rsc="dbs" with-rsc-role="Promoted" score="INFINITY"/>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="defaults"><nvpair id="stickiness" name="resource-stickiness" value="1"/></meta_attributes>
    </rsc_defaults>
  </configuration>
  <status/>
</cib>
