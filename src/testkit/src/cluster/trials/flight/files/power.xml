<!-- The power switch. -->
<configuration>
  <resources>
    <primitive id="power" class="stonith" type="fence_outlet">
      <instance_attributes id="power-instance">
        <nvpair id="power-ip" name="ip" value="@IP@"/>
        <nvpair id="power-ipport" name="ipport" value="@PORT@"/>
        <nvpair id="power-pcmk_host_list" name="pcmk_host_list" value="n1 n2 n3 n5"/>
      </instance_attributes>
    </primitive>
  </resources>
</configuration>
