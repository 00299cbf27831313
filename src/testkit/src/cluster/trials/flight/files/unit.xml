<!-- A unit of systemd. The first DC has no systemd. -->
<configuration>
  <resources>
    <primitive id="unit" class="systemd" type="flight">
      <operations>
        <op id="unit-monitor" name="monitor" interval="3s"/>
      </operations>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="unit-n1" rsc="unit" node="n1" score="-INFINITY" resource-discovery="never"/>
    <rsc_location id="unit-n2" rsc="unit" node="n2" score="100"/>
  </constraints>
</configuration>
