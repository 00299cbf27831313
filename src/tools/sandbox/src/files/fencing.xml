<primitive id="sandbox-fencing" class="stonith" type="@agent@">
  <instance_attributes id="sandbox-fencing-parameters">
    <nvpair id="sandbox-fencing-hosts" name="pcmk_host_list" value="@hosts@"/>
  </instance_attributes>
</primitive>
