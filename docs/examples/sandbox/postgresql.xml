<!-- PostgreSQL with streaming replication, under PAF (resource-agents-paf). The address 10.77.0.100 follows the primary. -->
<configuration>
  <resources>
    <clone id="db-clone">
      <meta_attributes id="db-options">
        <nvpair id="db-promotable" name="promotable" value="true"/>
        <nvpair id="db-notify" name="notify" value="true"/>
      </meta_attributes>
      <primitive id="db" class="ocf" provider="heartbeat" type="pgsqlms">
        <instance_attributes id="db-parameters">
          <nvpair id="db-programs" name="bindir" value="/usr/local/lib/pgbin"/>
          <nvpair id="db-data" name="pgdata" value="/var/lib/postgresql/data"/>
        </instance_attributes>
        <operations>
          <op id="db-start" name="start" interval="0" timeout="60s"/>
          <op id="db-stop" name="stop" interval="0" timeout="60s"/>
          <op id="db-promote" name="promote" interval="0" timeout="60s"/>
          <op id="db-demote" name="demote" interval="0" timeout="60s"/>
          <op id="db-notifications" name="notify" interval="0" timeout="60s"/>
          <op id="db-monitor-primary" name="monitor" interval="3s" timeout="60s" role="Promoted"/>
          <op id="db-monitor-standby" name="monitor" interval="4s" timeout="60s" role="Unpromoted"/>
        </operations>
      </primitive>
    </clone>
    <primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
      <instance_attributes id="vip-parameters">
        <nvpair id="vip-ip" name="ip" value="10.77.0.100"/>
      </instance_attributes>
    </primitive>
  </resources>
  <constraints>
    <rsc_colocation id="vip-with-primary" rsc="vip" with-rsc="db-clone" with-rsc-role="Promoted" score="INFINITY"/>
    <rsc_order id="promote-then-vip" first="db-clone" first-action="promote" then="vip" then-action="start" symmetrical="false"/>
    <rsc_order id="demote-then-vip" first="db-clone" first-action="demote" then="vip" then-action="stop" symmetrical="false"/>
  </constraints>
</configuration>
