systemctl disable --now sbd
systemctl daemon-reload
dpkg -i /root/target/deb/*.deb > /run/dpkg || echo "failed: dpkg"
cat > /etc/drbd.d/data.res <<END
resource data {
  device /dev/drbd0;
  disk /dev/vdb;
  meta-disk internal;
  on n1 { address 10.1.1.1:7789; }
  on n2 { address 10.1.1.2:7789; }
}
END
drbdadm create-md --force data
drbdadm up data
systemctl start corosync pacemaker cluster-status
[ $id = 1 ] || exit
metrics() {
  python3 -c 'import urllib.request; print(urllib.request.urlopen("http://127.0.0.1:9664/metrics").read().decode())'
}
check "both nodes are online" online
check "DRBD is connected" 'drbdadm cstate data | grep Connected'
drbdadm primary --force data
check "the disk is shown as primary" \
  'metrics | grep "drbd_resources{disk_state=\"uptodate\",resource=\"data\",role=\"Primary\",volume=\"0\"} 1"'
check "the copy is shown as complete" 'metrics | grep "drbd_connections_sync{.*resource=\"data\",volume=\"0\"} 100$"'
check "the page works" 'python3 -c "import urllib.request; urllib.request.urlopen(\"http://127.0.0.1:9665/\").read()"'
echo 'done'
