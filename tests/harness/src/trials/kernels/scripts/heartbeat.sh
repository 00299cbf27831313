# A node with the packages of Heartbeat resets itself in each of three ways, and changes to Debian's daemon and back.

configure_heartbeat() {
  cd /etc/ha.d
  cat > ha.cf <<END
node n1
ucast eth1 10.77.0.1
keepalive 1
deadtime 20
initdead 40
logfacility daemon
auto_failback off
watchdog /dev/watchdog
failfast root /bin/sleep 7777
END
  printf 'auth 1\n1 sha1 secret\n' > authkeys
  chmod 600 authkeys
  echo 'n1 Mark' > haresources
  cat > resource.d/Mark <<'END'
#!/bin/sh
case $1 in
  start) touch /run/mark ;;
  stop) touch /run/was-stopped; rm -f /run/mark ;;
  status) [ -e /run/mark ] && echo running ;;
esac
END
  chmod 755 resource.d/Mark
}

pid() { systemctl show -P MainPID heartbeat; }
is_settled() { [ -e /run/mark ] && [ ! -e /run/was-stopped ] && cl_status rscstatus | grep -x all; }
is_systole() { /proc/$(pid)/exe -V | grep Systole; }

# The headers would need packages from the network.
heartbeat_packages() { ls /root/target/deb/heartbeat/*.deb | grep -v -- -dev_; }

install_heartbeat() {
  configure_heartbeat
  cd /root
  check "the packages install" 'apt install --yes $(heartbeat_packages) ./target/deb/ais/*.deb'
  check "aisd runs from its unit" 'systemctl start corosync aisd && journalctl -u aisd | grep synchronized'
  systemctl start heartbeat
  check "Systole's daemon runs the group" 'is_settled && is_systole'
  check "only the daemon has a real-time priority" 'chrt -p $(pid) | grep SCHED_RR && chrt -p $(pgrep -f "^/bin/sleep 7777") | grep SCHED_OTHER'
  sleep 30
  systemctl stop heartbeat
  sleep 30
  check "the watchdog is fed, and is off after a clean stop" 'rm /run/was-stopped && ! systemctl is-failed heartbeat'
}

start_heartbeat() {
  systemctl start heartbeat
  check "it starts again" is_settled
}

freeze_heartbeat() {
  start_heartbeat
  soon kill -STOP $(pid)
}

kill_failfast_client() {
  # The next two resets must not come from the watchdog.
  sed -i /watchdog/d /etc/ha.d/ha.cf
  start_heartbeat
  soon pkill -f "^/bin/sleep 7777"
}

fail_heartbeat_stop() {
  start_heartbeat
  rm /run/mark
  mkdir /run/mark
  soon systemctl stop --no-block heartbeat
}

exchange_heartbeat() {
  configure_heartbeat
  sed -i /failfast/d /etc/ha.d/ha.cf
  start_heartbeat

  # the commands of docs/guide/heartbeat.md
  check "the packages are removed while it runs" "apt purge --yes 'systole-*' && is_systole"
  touch /etc/ha.d/ha.cf
  kill -HUP $(cat /run/heartbeat.pid)
  # without a peer, it reports a transition for ever
  check "Debian's daemon takes its place" '! is_systole && cl_status rscstatus | grep -x transition'
  check "the packages install while that runs" 'apt install --yes $(heartbeat_packages)'
  touch /etc/ha.d/ha.cf
  /usr/libexec/heartbeat/heartbeat -r
  check "Systole's daemon takes its place" 'is_systole && is_settled'
}
