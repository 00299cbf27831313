<!-- MariaDB with one primary and its replicas. -->
<configuration>
  <resources>
    <clone id="db-clone">
      <meta_attributes id="db-options">
        <nvpair id="db-promotable" name="promotable" value="true"/>
        <nvpair id="db-notify" name="notify" value="true"/>
      </meta_attributes>
      <primitive id="db" class="ocf" provider="heartbeat" type="mysql">
        <instance_attributes id="db-parameters">
          <nvpair id="db-config" name="config" value="/etc/mysql/sandbox.cnf"/>
          <nvpair id="db-data" name="datadir" value="/srv/mariadb"/>
          <nvpair id="db-user" name="replication_user" value="replica"/>
          <nvpair id="db-password" name="replication_passwd" value="replica"/>
        </instance_attributes>
        <operations>
          <op id="db-start" name="start" interval="0" timeout="120s"/>
          <op id="db-stop" name="stop" interval="0" timeout="120s"/>
          <op id="db-promote" name="promote" interval="0" timeout="60s"/>
          <op id="db-demote" name="demote" interval="0" timeout="60s"/>
          <op id="db-monitor-primary" name="monitor" interval="3s" timeout="60s" role="Promoted"/>
          <op id="db-monitor-replica" name="monitor" interval="4s" timeout="60s" role="Unpromoted"/>
        </operations>
      </primitive>
    </clone>
  </resources>
</configuration>
