# shellcheck shell=bash
# Tests monitor-on-exit on a sandbox's node. The monitor's interval is an hour, so only the watch can notice a crash.

# Kills the service, and returns whether another one runs within this many seconds.
recovers() {
  local old
  old=$(cat /run/service.pid)
  kill -KILL "$old"
  timeout "$1" sh -c "until grep -qsvx $old /run/service.pid; do sleep 0.05; done" || return
  systole-sandbox wait
}

mkdir /run/journal
cluster-status --serve --journal /run/journal &

cibadmin --create --scope resources --xml-text '<primitive id="service" class="ocf" provider="sandbox" type="service">
  <operations><op id="monitor" name="monitor" interval="1h"/></operations></primitive>'
systole-sandbox wait
first=$(cat /run/service.pid)

crm_resource --resource service --meta --set-parameter monitor-on-exit --parameter-value /run/service.pid
crm_resource --resource service --refresh
systole-sandbox wait
[ "$(cat /run/service.pid)" = "$first" ]
recovers 30
recovers 30
# Without the time of the exit, the answer would be a range of up to an hour.
cluster-status why service --journal /run/journal | grep -E 'was down for [0-9.]+ s( to [0-9](\.[0-9])? s,| from)'

pkill -KILL -f pacemaker-execd
until grep -q 'Respawning.*execd\|execd.*[Rr]espawn' /var/log/pacemaker/pacemaker.log; do sleep 0.1; done
until [ "$(grep -c 'Result of monitor operation for service' /var/log/pacemaker/pacemaker.log)" -gt 6 ]; do sleep 0.1; done
systole-sandbox wait
recovers 30

crm_attribute --name maintenance-mode --update true
systole-sandbox wait
if recovers 2; then exit 1; fi
[ "$(grep -c 'The service of service has exited' /var/log/pacemaker/pacemaker.log)" = 3 ]
