# Advice about the readiness of hosts, and about Corosync.

on_n1_nothing_was_tested() {
  printf '#!/bin/sh\nexec sleep 1h\n' > /run/program
  chmod +x /run/program
  configure 'primitive job ocf:heartbeat:anything params binfile=/run/program op monitor interval=60' 'location job-n1 job 100: n1'

  says 'not tested on n1' cluster-status check
  follow 'On each of them, run as root: ' 'cluster-status verify' cluster-status check || [ $? -lt 3 ]
  not says 'not tested on n1' cluster-status check
}

on_n2_a_program_is_missing() {
  not cluster-status verify
  says 'validation fails.*<binfile>' cluster-status check

  cp /bin/true /run/program
  follow 'Repair * on *, then run there: ' 'cluster-status verify' cluster-status check || [ $? -lt 3 ]
  not says 'n2 is not ready' cluster-status check
}

on_n2_the_user_is_not_root() {
  # That user may not reach the directory of the build.
  cp "${viewer:?}" copy
  follow 'For its last results, run: ' 'cluster-status check' runuser -u hacluster ./copy verify | grep 'n2: .*no defect found'
  rm copy
}

on_n2_a_file_differs() {
  cp /etc/corosync/corosync.conf .
  sed -i 's/token: .*/token: 2001/' /etc/corosync/corosync.conf
  not cluster-status verify
  cp corosync.conf /etc/corosync

  follow 'Then run on each node: ' 'cluster-status verify' cluster-status check || [ $? -lt 3 ]
  not says 'differs between nodes' cluster-status check
}

on_n2_the_quorum_device_has_no_server() {
  for setting in model=net net.host=127.0.0.1 net.tls=off net.algorithm=lms; do
    corosync-cmapctl -s "quorum.device.${setting%=*}" str "${setting#*=}"
  done
  mkdir -p /run/corosync-qdevice
  corosync-qdevice -f > /dev/null 2>&1 &
  eventually test -e /run/corosync-qdevice/corosync-qdevice.sock

  follow 'For its state, run: ' 'corosync-qdevice-tool -s' cluster-status | grep 'State:.*[Cc]onnect'
  kill $!
  wait
  corosync-cmapctl -D quorum.device.
}

# Only Systole's Corosync reports a node that it ignores. Without the relay, n2 or n3 becomes one.
on_n2_a_path_is_cut() {
  ${is_systole:?} || return 0
  configure 'property stonith-enabled=false'
  sed -i 's/token: .*/&\nknet_relay: no/' /etc/corosync/corosync.conf
  corosync-cfgtool -R
  ip route add blackhole "$(corosync-cmapctl -g nodelist.node.2.ring0_addr | sed 's/.* //')"
}

on_n1_a_node_is_ignored() {
  $is_systole || return 0
  eventually says 'Run corosync-cfgtool' cluster-status > "${shared:?}/ignored"
}

on_n2_the_links_are_shown() {
  $is_systole || return 0
  follow 'Run ' 'corosync-cfgtool -s' cat "$shared/ignored" | grep '3:.*disconnected'
}
