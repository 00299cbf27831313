<!-- A fence device that cuts nodes off from a disk. -->
<configuration>
  <resources>
    <primitive id="disk" class="stonith" type="fence_disk">
      <instance_attributes id="disk-instance">
        <nvpair id="disk-pcmk_host_list" name="pcmk_host_list" value="n1 n2 n3"/>
      </instance_attributes>
      <meta_attributes id="disk-meta">
        <nvpair id="disk-provides" name="provides" value="unfencing"/>
      </meta_attributes>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="disk-n1" rsc="disk" node="n1" score="100"/>
  </constraints>
</configuration>
