<!-- A promotable clone. The node attribute master-store says where it is promoted. -->
<configuration>
  <resources>
    <clone id="stores">
      <meta_attributes id="stores-meta">
        <nvpair id="stores-promotable" name="promotable" value="true"/>
      </meta_attributes>
      <primitive id="store" class="ocf" provider="pacemaker" type="Stateful">
        <operations>
          <op id="store-monitor" name="monitor" interval="3s"/>
          <op id="store-promoted" name="monitor" interval="2s" role="Promoted" on-fail="demote"/>
        </operations>
      </primitive>
    </clone>
  </resources>
</configuration>
