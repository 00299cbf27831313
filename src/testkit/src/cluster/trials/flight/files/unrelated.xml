<!-- A resource on the first DC that depends on nothing. -->
<configuration>
  <resources>
    <primitive id="unrelated" class="ocf" provider="pacemaker" type="Stateful">
      <operations>
        <op id="unrelated-monitor" name="monitor" interval="3s"/>
      </operations>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="unrelated-n1" rsc="unrelated" node="n1" score="100"/>
    <rsc_location id="unrelated-n3" rsc="unrelated" node="n3" score="50"/>
  </constraints>
</configuration>
