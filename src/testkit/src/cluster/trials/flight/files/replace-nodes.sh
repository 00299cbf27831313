#!/bin/sh
# Gives n1 an attribute by replacing the section with the nodes, as `pcs cluster cib-push` can do.
set -e
attribute='<instance_attributes id="place"><nvpair id="rack" name="rack" value="7"/></instance_attributes>'
cibadmin --query --scope nodes | sed "s|\(<node [^>]*uname=\"n1\"\)/>|\1>$attribute</node>|" > /run/nodes.xml
grep -q rack /run/nodes.xml
cibadmin --replace --scope nodes --xml-file /run/nodes.xml
