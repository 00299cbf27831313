<!-- Redis with one master and its replicas. -->
<configuration>
  <resources>
    <clone id="db-clone">
      <meta_attributes id="db-options">
        <nvpair id="db-promotable" name="promotable" value="true"/>
        <nvpair id="db-notify" name="notify" value="true"/>
      </meta_attributes>
      <primitive id="db" class="ocf" provider="heartbeat" type="redis">
        <instance_attributes id="db-parameters">
          <nvpair id="db-config" name="config" value="/etc/redis/sandbox.conf"/>
        </instance_attributes>
        <operations>
          <op id="db-start" name="start" interval="0" timeout="60s"/>
          <op id="db-monitor-master" name="monitor" interval="3s" timeout="60s" role="Promoted"/>
          <op id="db-monitor-replica" name="monitor" interval="4s" timeout="60s" role="Unpromoted"/>
        </operations>
      </primitive>
    </clone>
  </resources>
</configuration>
