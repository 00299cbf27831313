<cib crm_feature_set="3.16.1" validate-with="@" admin_epoch="0" epoch="7" num_updates="3">
  <configuration>
    <crm_config/>
    <nodes/>
    <resources/>
    <constraints/>
    <acls>
      <acl_target id="someone">
        <role id="monitor"/>
      </acl_target>
      <acl_role id="monitor">
        <acl_permission id="monitor-read" kind="read" xpath="/cib"/>
      </acl_role>
    </acls>
  </configuration>
  <status/>
</cib>
