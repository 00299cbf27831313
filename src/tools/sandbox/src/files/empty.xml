<cib validate-with="@schema@" admin_epoch="0" epoch="1" num_updates="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="first-start">
        <nvpair id="first-start-deadtime" name="dc-deadtime" value="100ms"/>
      </cluster_property_set>
    </crm_config>
    <nodes/>
    <resources/>
    <constraints/>
  </configuration>
  <status/>
</cib>
