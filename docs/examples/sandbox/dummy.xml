<!-- A resource that does nothing, and prefers n1. -->
<configuration>
  <resources>
    <primitive id="app" class="ocf" provider="heartbeat" type="Dummy">
      <operations>
        <op id="app-monitor" name="monitor" interval="1s"/>
      </operations>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="app-first" rsc="app" node="n1" score="100"/>
    <rsc_location id="app-second" rsc="app" node="n2" score="50"/>
  </constraints>
</configuration>
