# DRBD's agent and its handlers for fencing, which call crm_master, crm_mon, crmadmin, crm_diff and cibadmin
dpkg -i /root/target/deb/*.deb > /run/dpkg || echo "failed: dpkg"
cat > /etc/drbd.d/data.res <<END
resource data {
  device /dev/drbd0;
  disk /dev/vdb;
  meta-disk internal;
  disk { fencing resource-only; }
  handlers {
    fence-peer "/usr/lib/drbd/crm-fence-peer.9.sh";
    after-resync-target "/usr/lib/drbd/crm-unfence-peer.9.sh";
  }
  on n1 { address 10.1.1.1:7789; }
  on n2 { address 10.1.1.2:7789; }
}
END
drbdadm create-md --force data
drbdadm up data
systemctl start corosync pacemaker
[ $id = 1 ] || exit
check "both nodes are online" online
check "DRBD is connected" 'drbdadm cstate data | grep Connected'
drbdadm new-current-uuid --clear-bitmap data/0
crm configure <<END
property stonith-enabled=false
primitive data ocf:linbit:drbd params drbd_resource=data op start timeout=240s op stop timeout=100s op promote timeout=90s \
  op demote timeout=90s op notify timeout=90s
clone mirror data meta promotable=true notify=true
location prefer mirror 100: n1
commit
END
check "the agent has promoted n1" 'crm_resource -r mirror --locate | grep "n1 Promoted" && drbdadm role data | grep ^Primary'
drbdsetup disconnect ipv4:10.1.1.1:7789 ipv4:10.1.1.2:7789 --force
check "the handler keeps n2 from being promoted" 'cibadmin -Q -o constraints | grep drbd-fence-by-handler | grep value=.n1'
check "DRBD knows that n2 is outdated" 'drbdadm dstate data | grep UpToDate/Outdated'
dd if=/dev/urandom of=/dev/drbd0 bs=4k count=16 oflag=direct
drbdadm connect data
check "the handler lifts the ban after the resync" 'cibadmin -Q -o constraints > /run/left && ! grep drbd-fence /run/left'
crm_resource -r mirror --ban --promoted --node n1
check "n2 takes over" 'drbdadm role data | grep Secondary/Primary'
echo 'done'
