<!-- The timers are short. No recheck and no timeout of an operation ends a standstill while a trial waits. -->
<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="10" num_updates="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="dc-deadtime" name="dc-deadtime" value="5s"/>
        <nvpair id="cluster-delay" name="cluster-delay" value="5s"/>
        <nvpair id="cluster-recheck-interval" name="cluster-recheck-interval" value="0"/>
        <nvpair id="node-action-limit" name="node-action-limit" value="8"/>
      </cluster_property_set>
    </crm_config>
    <nodes/>
    <resources/>
    <constraints/>
    <op_defaults>
      <meta_attributes id="operations">
        <nvpair id="timeout" name="timeout" value="15min"/>
      </meta_attributes>
    </op_defaults>
  </configuration>
  <status/>
</cib>
