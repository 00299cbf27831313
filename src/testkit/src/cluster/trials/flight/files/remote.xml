<!-- A remote node with the service. No monitor of its connection is due during a trial. After a migration, the stop of the old
     connection waits up to half of its timeout for the remote node to report the new one. -->
<configuration>
  <resources>
    <primitive id="n5" class="ocf" provider="pacemaker" type="remote">
      <instance_attributes id="n5-instance">
        <nvpair id="n5-server" name="server" value="10.77.0.5"/>
      </instance_attributes>
      <operations>
        <op id="n5-monitor" name="monitor" interval="1h" timeout="60s"/>
        <op id="n5-stop" name="stop" interval="0" timeout="20s"/>
      </operations>
    </primitive>
    <primitive id="service" class="ocf" provider="pacemaker" type="Stateful">
      <operations>
        <op id="service-monitor" name="monitor" interval="3s"/>
      </operations>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="n5-n2" rsc="n5" node="n2" score="100"/>
    <rsc_location id="service-only-n5" rsc="service">
      <rule id="service-elsewhere" score="-INFINITY">
        <expression id="service-not-n5" attribute="#uname" operation="ne" value="n5"/>
      </rule>
    </rsc_location>
  </constraints>
</configuration>
