<cib crm_feature_set="3.16.1" validate-with="@" admin_epoch="0" epoch="7" num_updates="3">
  <configuration>
    <crm_config/>
    <nodes/>
    <resources>
      <primitive id="a" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="a-meta">
          <rule id="a-rule" score="10">
            <expression id="a-expression" attribute="#uname" operation="eq" value="one"/>
            <date_expression id="a-date" operation="date_spec">
              <date_spec id="a-hours" hours="9-16" weekdays="1-5"/>
            </date_expression>
          </rule>
          <nvpair id="a-role" name="target-role" value="Started"/>
        </meta_attributes>
      </primitive>
    </resources>
    <constraints/>
    <rsc_defaults>
      <meta_attributes id="defaults">
        <rule id="of-type" score="0">
          <rsc_expression id="of-dummies" class="ocf" provider="pacemaker" type="Dummy"/>
        </rule>
        <nvpair id="default-sticky" name="resource-stickiness" value="1"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
  <status/>
</cib>
