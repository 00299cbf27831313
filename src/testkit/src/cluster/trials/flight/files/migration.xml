<!-- Lets the service migrate. -->
<configuration>
  <resources>
    <primitive id="service" class="ocf" provider="pacemaker" type="Stateful">
      <meta_attributes id="service-meta">
        <nvpair id="service-allow-migrate" name="allow-migrate" value="true"/>
      </meta_attributes>
    </primitive>
  </resources>
</configuration>
