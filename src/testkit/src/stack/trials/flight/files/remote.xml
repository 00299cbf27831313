<!-- A remote node with the service. No monitor of its connection is due during a trial. -->
<configuration>
  <resources>
    <primitive id="n5" class="ocf" provider="pacemaker" type="remote">
      <instance_attributes id="n5-instance">
        <nvpair id="n5-server" name="server" value="10.77.0.5"/>
      </instance_attributes>
      <operations>
        <op id="n5-monitor" name="monitor" interval="1h" timeout="60s"/>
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
