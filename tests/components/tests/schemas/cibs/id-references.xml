<cib crm_feature_set="3.16.1" validate-with="@" admin_epoch="0" epoch="7" num_updates="3">
  <configuration>
    <crm_config/>
    <nodes/>
    <resources>
      <primitive id="a" class="ocf" provider="pacemaker" type="Dummy">
        <operations id-ref="there"/>
      </primitive>
      <primitive id="b" class="ocf" provider="pacemaker" type="Dummy">
        <operations id="there">
          <op id="b-monitor" name="monitor" interval="30s"/>
        </operations>
        <instance_attributes id-ref="gone"/>
      </primitive>
    </resources>
    <constraints/>
    <tags>
      <tag id="all">
        <obj_ref id="a"/>
        <obj_ref id="gone"/>
      </tag>
    </tags>
  </configuration>
  <status/>
</cib>
