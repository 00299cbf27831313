# DRBD on two nodes.

start_drbd() {
  cat > /etc/drbd.d/data.res <<END
resource data {
  device /dev/drbd0;
  disk /dev/ubdc;
  meta-disk internal;
  disk { fencing resource-only; size 16M; }
  handlers {
    fence-peer "/usr/lib/drbd/crm-fence-peer.9.sh";
    after-resync-target "/usr/lib/drbd/crm-unfence-peer.9.sh";
  }
  on n1 { address 10.77.0.1:7789; }
  on n2 { address 10.77.0.2:7789; }
}
END
  modprobe drbd
  drbdadm create-md --force data
  drbdadm up data
  systemctl start corosync pacemaker cluster-status
  await_online
  check "DRBD is connected" 'drbdadm cstate data | grep Connected'
}

metrics() {
  python3 -c 'import urllib.request; print(urllib.request.urlopen("http://127.0.0.1:9664/metrics").read().decode())'
}

show_drbd() {
  drbdadm primary --force data
  check "the disk is shown as primary" \
    'metrics | grep "drbd_resources{disk_state=\"uptodate\",resource=\"data\",role=\"Primary\",volume=\"0\"} 1"'
  check "the copy is shown as complete" 'metrics | grep "drbd_connections_sync{.*resource=\"data\",volume=\"0\"} 100$"'
  check "the page works" 'python3 -c "import urllib.request; urllib.request.urlopen(\"http://127.0.0.1:9665/\").read()"'
  drbdadm secondary data
}

# The agent and the handlers call crm_master, crm_mon, crmadmin, crm_diff and cibadmin.
use_drbd_handlers() {
  crm configure <<END
property stonith-enabled=false
primitive data ocf:linbit:drbd params drbd_resource=data op start timeout=240s op stop timeout=100s op promote timeout=90s \
  op demote timeout=90s op notify timeout=90s
clone mirror data meta promotable=true notify=true
location prefer mirror 100: n1
commit
END
  check "the agent has promoted n1" 'crm_resource -r mirror --locate | grep "n1 Promoted" && drbdadm role data | grep ^Primary'
  drbdsetup disconnect ipv4:10.77.0.1:7789 ipv4:10.77.0.2:7789 --force
  check "the handler keeps n2 from being promoted" 'cibadmin -Q -o constraints | grep drbd-fence-by-handler | grep value=.n1'
  check "DRBD knows that n2 is outdated" 'drbdadm dstate data | grep UpToDate/Outdated'
  dd if=/dev/urandom of=/dev/drbd0 bs=4k count=16 oflag=direct
  drbdadm connect data
  check "the handler lifts the ban after the resync" 'cibadmin -Q -o constraints > /run/left && ! grep drbd-fence /run/left'
  crm_resource -r mirror --ban --promoted --node n1
  check "n2 takes over" 'drbdadm role data | grep Secondary/Primary'
}
