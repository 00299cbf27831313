<!-- Leaves a node little time for its shutdown, and turns the monitor of the service off. -->
<configuration>
  <crm_config>
    <cluster_property_set id="cib-bootstrap-options">
      <nvpair id="shutdown-escalation" name="shutdown-escalation" value="5s"/>
    </cluster_property_set>
  </crm_config>
  <resources>
    <primitive id="service" class="ocf" provider="pacemaker" type="Stateful">
      <operations>
        <op id="service-monitor" name="monitor" interval="3s" enabled="false"/>
      </operations>
    </primitive>
  </resources>
</configuration>
