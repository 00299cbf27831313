<cib crm_feature_set="3.16.1" validate-with="@" admin_epoch="0" epoch="7" num_updates="3">
  <configuration>
    <crm_config>
      <cluster_property_set id="options">
        <nvpair id="pe" name="default-action-timeout" value="20s"/>
        <nvpair id="sticky" name="default-resource-stickiness" value="5"/>
      </cluster_property_set>
    </crm_config>
    <nodes/>
    <resources>
      <master id="m">
        <meta_attributes id="m-meta">
          <nvpair id="m-max" name="master-max" value="1"/>
        </meta_attributes>
        <primitive id="s" class="ocf" provider="pacemaker" type="Stateful"/>
      </master>
      <clone id="c">
        <primitive id="d" class="ocf" provider="pacemaker" type="Dummy"/>
      </clone>
    </resources>
    <constraints>
      <rsc_colocation id="with" rsc="d" with-rsc="s" with-rsc-role="Master" score="INFINITY"/>
      <rsc_order id="after" first="s" first-action="promote" then="d" then-action="start" kind="Mandatory"/>
    </constraints>
  </configuration>
  <status/>
</cib>
