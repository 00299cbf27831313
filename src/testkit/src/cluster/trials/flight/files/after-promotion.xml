<!-- A resource on n3 that needs a promoted store. -->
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
    <rsc_order id="order" first="stores" first-action="promote" then="dependent" then-action="start"/>
  </constraints>
</configuration>
