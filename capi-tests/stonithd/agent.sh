#!/bin/sh
# A fence agent that fences nothing. Its parameter `mode` selects what it does: fail, slow, once (fails the first time) or
# print (shows its parameters). The link by which it was started selects its meta-data.
action=off mode='' delay='' list='t1 t2'
input=
while read -r line; do
	input="$input$line;"
	case $line in
	action=*) action=${line#*=} ;;
	mode=*) mode=${line#*=} ;;
	delay=*) delay=${line#*=} ;;
	list=*) list=${line#*=} ;;
	esac
done
metadata() {
	cat <<XML
<?xml version="1.0" ?>
<resource-agent name="fence_test" shortdesc="Fences nothing">
  <longdesc>A fence agent for tests &amp; nothing else.</longdesc>
  <parameters>
    <parameter name="action" unique="0" required="1"><content type="string" default="reboot"/></parameter>
    <parameter name="$1" unique="0" required="1"><content type="string"/></parameter>
    <parameter name="mode"><content type="string"/></parameter>
  </parameters>
  <actions>
    <action name="off"/><action name="on" automatic="0"/><action name="reboot"/><action name="status"/>
    <action name="list"/><action name="monitor"/><action name="metadata"/><action name="validate-all"/>
  </actions>
</resource-agent>
XML
}
if [ "$action" = metadata ]; then
	case ${0##*/} in
	fence_test) metadata port ;;
	fence_plug) metadata plug ;;
	fence_bare) metadata other ;;
	fence_stopping) metadata port | sed 's/name="off"/name="stop"/' ;;
	fence_text) echo 'no XML' ;;
	fence_failing) echo 'Unsupported action' >&2; exit 1 ;;
	fence_refusing) echo 'no reason' >&2; exit 3 ;;
	fence_slow) sleep 5 ;;
	esac
	exit 0
fi
[ -z "$delay" ] || sleep "$delay"
case $mode in
fail) echo "cannot $action" >&2; exit 1 ;;
timeout) echo "the device had a timeout" >&2; exit 1 ;;
unknown) echo "Unrecognised action" >&2; exit 1 ;;
slow) sleep 20 ;;
print) printf '%s\n' "$input" | tr ';' '\n' | sort | tr '\n' ';'; echo; echo "checked" >&2 ;;
once) [ -e /run/tried ] || { touch /run/tried; exit 1; }; rm /run/tried ;;
esac
[ "$action" != list ] || for host in $list; do echo "$host"; done
exit 0
