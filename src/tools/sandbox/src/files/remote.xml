<primitive id="@name@" class="ocf" provider="pacemaker" type="remote">
  <operations>
    <op id="sandbox-@name@-start" name="start" interval="0" timeout="15s"/>
    <op id="sandbox-@name@-monitor" name="monitor" interval="5s" timeout="15s"/>
  </operations>
</primitive>
