# A single node goes from Debian's packages to Systole's and back.

migrate_to_systole() {
  start_cluster
  check "Debian's cluster runs" online
  before=$(pgrep -x corosync)
  # the commands of docs/guide/install.md and migrate.md
  cd /root
  apt install ./target/deb/*.deb > /run/apt
  check "the packages are installed while it runs" '[ "$(pgrep -x corosync)" = "$before" ] && systemctl is-active pacemaker'
  systemctl restart corosync
  check "Systole's cluster runs after a restart" 'online && crm_mon -1 | grep -i systole'
}

manage_unit() {
  printf '[Service]\nExecStart=/bin/sleep 1000000\n' > /etc/systemd/system/sleeper.service
  systemctl daemon-reload
  crm configure property stonith-enabled=false
  crm configure primitive sleeper systemd:sleeper op monitor interval=2s
  check "a unit starts as a resource" 'systemctl is-active sleeper && crm_resource -r sleeper --locate | grep n1'
  # A unit that dies before its start is confirmed has failed to start.
  settle
  systemctl kill -s KILL sleeper
  check "a killed unit is started again" 'systemctl is-active sleeper && crm_mon -1 | grep "sleeper.*not running"'
  systemctl daemon-reexec
  crm resource stop sleeper
  check "it stops with its resource" '! systemctl is-active sleeper'
  check "crmsh reports no errors" '! crm configure show 2>&1 | grep -i error'
}

migrate_back() {
  stop_cluster
  start_cluster
  check "it starts again" online
  echo y | apt purge 'systole-*' > /run/apt
  systemctl restart corosync
  check "Debian's cluster runs after a purge" 'online && ! crm_mon -1 | grep -i systole'
}
