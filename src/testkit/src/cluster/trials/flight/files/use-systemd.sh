#!/bin/sh
# Lets the daemons of a host use the systemd that runs on it (see machine.rs), and adds a unit. The unit's stop lasts as long as
# the system has the file /run/hold.
set -e
run=/proc/$(cat /run/machine)/root/run
ln -s "$run/dbus" "$run/systemd" /run
cat > /run/systemd/system/flight.service <<'UNIT'
[Service]
ExecStart=/bin/sleep infinity
ExecStop=/bin/sh -c 'while [ -e /run/hold ]; do sleep 0.2; done'
TimeoutStopSec=infinity
UNIT
