<?xml version="1.0"?>
<resource-agent name="amf" version="1.0">
  <version>1.1</version>
  <longdesc lang="en">Runs a program that uses libSaAmf. Put the resource into a promotable clone: promoted instances are active, and the others standby. Each node needs aisd.</longdesc>
  <shortdesc lang="en">Component of the SA Forum's availability management framework</shortdesc>
  <parameters>
    <parameter name="command" required="1">
      <longdesc lang="en">The shell command that runs the component. It must stay in the foreground. Its output is discarded unless you redirect it.</longdesc>
      <shortdesc lang="en">Command</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="component">
      <longdesc lang="en">The name that the component gets from saAmfComponentNameGet; by default safComp=RESOURCE,safSu=NODE.</longdesc>
      <shortdesc lang="en">Component name</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="csi">
      <longdesc lang="en">The name of the component service instance, which all instances share; by default safCsi=RESOURCE.</longdesc>
      <shortdesc lang="en">CSI name</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="attributes">
      <longdesc lang="en">The attributes of the CSI, as NAME=VALUE with spaces between them.</longdesc>
      <shortdesc lang="en">CSI attributes</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="healthcheck_period">
      <longdesc lang="en">Milliseconds between two health checks, for each key that the component starts.</longdesc>
      <shortdesc lang="en">Period of health checks</shortdesc>
      <content type="integer" default="10000"/>
    </parameter>
    <parameter name="healthcheck_timeout">
      <longdesc lang="en">Milliseconds after the period within which the component must respond or confirm.</longdesc>
      <shortdesc lang="en">Timeout of health checks</shortdesc>
      <content type="integer" default="10000"/>
    </parameter>
    <parameter name="quiescing">
      <longdesc lang="en">Whether a demotion sets the state quiescing, and waits for saAmfCSIQuiescingComplete.</longdesc>
      <shortdesc lang="en">Finish work before a demotion</shortdesc>
      <content type="boolean" default="false"/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="20s"/>
    <action name="stop" timeout="20s"/>
    <action name="promote" timeout="20s"/>
    <action name="demote" timeout="20s"/>
    <action name="monitor" timeout="20s" interval="2s" role="Promoted"/>
    <action name="monitor" timeout="20s" interval="5s" role="Unpromoted"/>
    <action name="validate-all" timeout="20s"/>
    <action name="meta-data" timeout="20s"/>
  </actions>
</resource-agent>
