<!-- A resource on n3 that needs the service. -->
<configuration>
  <resources>
    <primitive id="dependent" class="ocf" provider="pacemaker" type="Stateful">
      <operations>
        <op id="dependent-monitor" name="monitor" interval="3s"/>
      </operations>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="dependent-n3" rsc="dependent" node="n3" score="100"/>
    <rsc_order id="order" first="service" then="dependent"/>
  </constraints>
</configuration>
