<!-- Gives the probe of the service a short timeout. -->
<configuration>
  <resources>
    <primitive id="service" class="ocf" provider="pacemaker" type="Stateful">
      <operations>
        <op id="service-probe" name="monitor" interval="0" timeout="10s"/>
      </operations>
    </primitive>
  </resources>
</configuration>
