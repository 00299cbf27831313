<!-- A stopped resource that prefers n2, and then n3. -->
<configuration>
  <resources>
    <primitive id="service" class="ocf" provider="pacemaker" type="Stateful">
      <meta_attributes id="service-meta">
        <nvpair id="service-target-role" name="target-role" value="Stopped"/>
      </meta_attributes>
      <operations>
        <op id="service-monitor" name="monitor" interval="3s"/>
      </operations>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="service-n2" rsc="service" node="n2" score="100"/>
    <rsc_location id="service-n3" rsc="service" node="n3" score="50"/>
  </constraints>
</configuration>
