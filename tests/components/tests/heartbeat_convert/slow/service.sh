#!/bin/sh
# An init script whose daemon works in the pair's file system. It records starts and stops.
is_running() { start-stop-daemon --status --pidfile /run/service.pid; }
[ "$1" = status ] || echo "service $1" >>/var/lib/heartbeat/calls
case $1 in
start) cd /run/data && { sleep 9999 >/dev/null 2>&1 & echo $! >/run/service.pid; } ;;
stop) ! is_running || kill "$(cat /run/service.pid)"; rm -f /run/service.pid ;;
status) if is_running; then echo running; else echo stopped; exit 3; fi ;;
esac
