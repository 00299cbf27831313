#!/bin/sh
# Replaces ocf:pacemaker:Dummy. It waits instead of computing, so that the agents of all nodes leave the CPUs to the daemons.
state=/run/Dummy-$OCF_RESOURCE_INSTANCE.state
case $1 in
start) : > /run/started && : > "$state" && exec sleep 0.1 ;;
stop) exec rm -f "$state" ;;
monitor) [ -e "$state" ] || exit 7 ;;
meta-data) echo '<resource-agent name="Dummy"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
*) exit 3 ;;
esac
