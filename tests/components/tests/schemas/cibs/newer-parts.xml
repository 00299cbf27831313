<cib crm_feature_set="3.16.1" validate-with="@" admin_epoch="0" epoch="7" num_updates="3">
  <configuration>
    <crm_config/>
    <nodes/>
    <resources>
      <bundle id="box">
        <docker image="pcmk:http" replicas="2"/>
        <network ip-range-start="192.0.2.131">
          <port-mapping id="http" port="80"/>
        </network>
        <storage>
          <storage-mapping id="logs" source-dir-root="/var/log" target-dir="/etc" options="rw"/>
        </storage>
        <primitive id="web" class="ocf" provider="heartbeat" type="apache"/>
      </bundle>
    </resources>
    <constraints/>
    <tags>
      <tag id="all">
        <obj_ref id="box"/>
      </tag>
    </tags>
    <alerts>
      <alert id="mail" path="/bin/mail">
        <recipient id="root" value="root"/>
      </alert>
    </alerts>
    <fencing-topology>
      <fencing-level id="first" target="one" index="1" devices="a,b"/>
    </fencing-topology>
  </configuration>
  <status/>
</cib>
