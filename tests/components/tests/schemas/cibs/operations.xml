<cib crm_feature_set="3.16.1" validate-with="@" admin_epoch="0" epoch="7" num_updates="3">
  <configuration>
    <crm_config/>
    <nodes>
      <node id="1" uname="one"/>
    </nodes>
    <resources>
      <!-- what says requires in an operation moves to the resource -->
      <primitive id="a" class="ocf" provider="pacemaker" type="Dummy">
        <operations>
          <op id="a-start" name="start" interval="0" timeout="40s" requires="nothing"/>
          <op id="a-monitor" name="monitor" interval="30s" timeout="20s"/>
        </operations>
        <instance_attributes id="a-params">
          <nvpair id="a-text" name="fake" value="one&#10;two &amp; &lt;three&gt; &quot;four&quot; caf&#233;"/>
        </instance_attributes>
      </primitive>
      <group id="g">
        <primitive id="b" class="ocf" provider="pacemaker" type="Dummy"/>
      </group>
    </resources>
    <constraints>
      <rsc_location id="where" rsc="a" node="one" score="INFINITY"/>
    </constraints>
  </configuration>
  <status/>
</cib>
