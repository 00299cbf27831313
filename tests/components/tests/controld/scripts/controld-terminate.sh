pid=$(pgrep -f '^/usr/lib/pacemaker/pacemaker-controld')
kill "$pid"
for try in $(seq 300); do [ -d "/proc/$pid" ] || break; sleep 0.1; done
for try in $(seq 300); do [ -e /run/Dummy-r.state ] && echo 'the resource runs' && break; sleep 0.1; done
attrd_updater --query --name shutdown
