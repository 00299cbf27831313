<configuration>
  <resources>
    <primitive id="vip" class="ocf" provider="sandbox" type="IPaddr2">
      <instance_attributes id="vip-parameters">
        <nvpair id="vip-ip" name="ip" value="10.77.0.100"/>
      </instance_attributes>
      <operations>
        <op id="vip-monitor" name="monitor" interval="10s"/>
      </operations>
    </primitive>
  </resources>
</configuration>
