<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0">
  <configuration>
    <crm_config/>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
      <node id="3" uname="n3"/>
    </nodes>
    <resources>
      <primitive id="fencing" class="stonith" type="fence_playground">
        <instance_attributes id="fencing-parameters">
          <nvpair id="fencing-hosts" name="pcmk_host_list" value="n1 n2 n3"/>
        </instance_attributes>
        <operations>
          <op id="fencing-monitor" name="monitor" interval="60s"/>
        </operations>
      </primitive>
      <group id="site">
        <primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
          <instance_attributes id="vip-parameters">
            <nvpair id="vip-ip" name="ip" value="10.77.0.100"/>
            <nvpair id="vip-netmask" name="cidr_netmask" value="24"/>
          </instance_attributes>
          <operations>
            <op id="vip-monitor" name="monitor" interval="10s"/>
          </operations>
        </primitive>
        <primitive id="web" class="ocf" provider="heartbeat" type="nginx">
          <meta_attributes id="web-options">
            <nvpair id="web-watch" name="monitor-on-exit" value="/run/nginx.pid"/>
          </meta_attributes>
          <instance_attributes id="web-parameters">
            <nvpair id="web-file" name="configfile" value="/run/nginx.conf"/>
          </instance_attributes>
          <operations>
            <op id="web-monitor" name="monitor" interval="10s"/>
          </operations>
        </primitive>
      </group>
      <clone id="db-clone">
        <meta_attributes id="db-options">
          <nvpair id="db-promotable" name="promotable" value="true"/>
        </meta_attributes>
        <primitive id="db" class="ocf" provider="pacemaker" type="Stateful">
          <operations>
            <op id="db-monitor-promoted" name="monitor" interval="10s" role="Promoted"/>
            <op id="db-monitor-unpromoted" name="monitor" interval="11s" role="Unpromoted"/>
          </operations>
        </primitive>
      </clone>
    </resources>
    <constraints>
      <rsc_location id="site-prefers-n1" rsc="site" node="n1" score="100"/>
      <rsc_location id="site-prefers-n2" rsc="site" node="n2" score="50"/>
      <rsc_order id="db-before-site" first="db-clone" first-action="promote" then="site" then-action="start" kind="Optional"/>
    </constraints>
    <op_defaults>
      <meta_attributes id="op-options">
        <nvpair id="op-timeout" name="timeout" value="60s"/>
      </meta_attributes>
    </op_defaults>
  </configuration>
  <status/>
</cib>
