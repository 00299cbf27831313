<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="10" num_updates="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-dc-deadtime" name="dc-deadtime" value="2s"/>
      </cluster_property_set>
      <cluster_property_set id="scenario-options">
        <nvpair id="scenario-ignores-other-clusters" name="load-threshold" value="0%"/>
      </cluster_property_set>
    </crm_config>
    <nodes/>
    <resources/>
    <constraints/>
  </configuration>
  <status/>
</cib>
