#!/bin/sh
# A resource script like drbddisk: it has an argument, and its status always exits with 0. It records starts and stops.
[ "$2" = status ] || echo "disk $*" >>/var/lib/heartbeat/calls
case $2 in
start) touch "/run/disk-$1" ;;
stop) rm -f "/run/disk-$1" ;;
status) if [ -e "/run/disk-$1" ]; then echo "running (Primary)"; else echo "stopped (Secondary)"; fi ;;
esac
