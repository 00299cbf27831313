crm_attribute --type rsc_defaults --name resource-stickiness --update 1000
cibadmin --create --scope resources --xml-text "<clone id='texts'>
<primitive id='text' class='ocf' provider='pacemaker' type='Dummy'><instance_attributes id='odd'>
<nvpair id='reloadable' name='fake' value='it&apos;s&#10;two lines'/>
<nvpair id='private' name='passwd' value='a&#9;tab &amp; &#228;&quot;'/>
<nvpair id='other' name='note' value='l&apos;un&#13;&#10;et l&apos;autre'/>
</instance_attributes><operations><op id='text-monitor' name='monitor' interval='5s' timeout='20s'/></operations>
</primitive></clone>"
