<!-- nginx on the address 10.77.0.100. -->
<configuration>
  <resources>
    <group id="site">
      <primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
        <instance_attributes id="vip-parameters">
          <nvpair id="vip-ip" name="ip" value="10.77.0.100"/>
        </instance_attributes>
      </primitive>
      <primitive id="web" class="ocf" provider="heartbeat" type="nginx">
        <instance_attributes id="web-parameters">
          <nvpair id="web-config" name="configfile" value="/etc/nginx/sandbox.conf"/>
        </instance_attributes>
        <operations>
          <op id="web-monitor" name="monitor" interval="3s"/>
        </operations>
      </primitive>
    </group>
  </resources>
</configuration>
