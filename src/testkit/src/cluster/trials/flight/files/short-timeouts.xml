<!-- Gives the start and the stop of the service short timeouts. -->
<configuration>
  <resources>
    <primitive id="service" class="ocf" provider="pacemaker" type="Stateful">
      <operations>
        <op id="service-start" name="start" interval="0" timeout="15s"/>
        <op id="service-stop" name="stop" interval="0" timeout="15s"/>
      </operations>
    </primitive>
  </resources>
</configuration>
