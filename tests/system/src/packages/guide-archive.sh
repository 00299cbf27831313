# Puts the packages of Debian that the guides install and this machine lacks into the folder $0, as an archive for apt. The first four
# are there in any case, because the hosts remove them. Also unpacks the simulator of IPMI controllers there.

rm -rf "$0"
mkdir -p "$0/partial" "$0/simulator"
cd "$0"
apt-get update -q
apt-get download -q fence-agents ipmitool corosync-qdevice corosync-qnetd
apt-get install -qy --download-only --no-install-recommends -o Dir::Cache::archives="$0" pcs resource-agents fence-agents ipmitool man-db \
  corosync-qdevice corosync-qnetd
dpkg-scanpackages . > Packages
cd simulator
apt-get download -q openipmi libopenipmi0 libpopt0
for package in *.deb; do dpkg-deb --extract "$package" .; done
