# n1 replaces Debian's packages by Systole's, is reset by its watchdog, and goes back. n2 stays the reference, and has quorum alone.
sed -i 's/name: n2/&\n    quorum_votes: 2/' /etc/corosync/corosync.conf
sysctl -qw net.ipv6.conf.all.disable_ipv6=1
modprobe i6300esb
cat > /etc/default/sbd <<END
SBD_PACEMAKER=yes
SBD_STARTMODE=always
SBD_DELAY_START=no
SBD_WATCHDOG_DEV=/dev/watchdog
SBD_WATCHDOG_TIMEOUT=30
SBD_TIMEOUT_ACTION=flush,reboot
SBD_SYNC_RESOURCE_STARTUP=yes
END
if [ $id = 2 ]; then
  systemctl start corosync pacemaker
  exit
fi
cd /root
export DEBIAN_FRONTEND=noninteractive
configuration=$(md5sum < /etc/corosync/corosync.conf)
has_no_debian_files() {
  ! dpkg-query --show --showformat '${db:Status-Abbrev}${source:Package} ${Package}\n' | grep -E '^ii +(corosync|pacemaker) ' |
    grep -vE ' (pacemaker-common|pacemaker-resource-agents|corosync-notifyd)$' && ! ls /usr/sbin/*.debian /usr/lib/pacemaker/*.debian | grep .
}
sbd_uses() { # the package with its libraries
  for library in $(grep -hoE '/usr/lib/.*lib(crm|pe_|cib|cpg|cmap|votequorum).*' $(pgrep -x sbd | sed 's|.*|/proc/&/maps|') | sort -u); do
    dpkg -S $library
  done > /run/owners
  grep libcrmcluster /run/owners && grep libpe_status /run/owners && ! grep -v "^$1" /run/owners
}

if [ $boots = 1 ]; then
  # as in systole-migration(7), but without a repository
  release=$(cut -d . -f 1 /etc/debian_version)
  [ $release = 12 ] || rm target/deb/systole-pacemaker-libs_*
  touch /var/lib/corosync/kept
  tar -cPf /root/corosync.tar /var/lib/corosync /var/log/corosync
  apt install --yes --purge -o Dpkg::Options::=--force-confold ./target/deb/*.deb \
    ./target/deb/debian-$release/systole-standalone[_-][!r]*.deb > /run/apt 2>&1 ||
    echo "failed: apt install: $(tail -n 9 /run/apt)"
  tar -xPf /root/corosync.tar
  check "corosync's state is kept" 'rm /var/lib/corosync/kept'
  check "no file of the replaced packages is left" has_no_debian_files
  check "corosync.conf is as before" '[ "$(md5sum < /etc/corosync/corosync.conf)" = "$configuration" ]'
  check "Debian's other packages install" 'apt install --yes --reinstall ./others/*.deb'
  systemctl disable --now dlm corosync-qdevice corosync-notifyd
  check "apt keeps the cluster" '! apt install --yes ./replaced/libcpg4_*.deb && has_no_debian_files'

  # alone, and without sbd
  cp /etc/corosync/corosync.conf /run/corosync.conf
  sed -i -e 's/cluster_name: trial/cluster_name: alone/; s/transport: udpu/&\n  interface {\n    mcastport: 5505\n  }/; /quorum_votes/d' \
    -e 's/provider: .*/&\n  device {\n    model: net\n    votes: 1\n    net {\n      host: 127.0.0.1\n      tls: off\n    }\n  }/' /etc/corosync/corosync.conf
  corosync-qnetd -s off
  systemctl disable sbd
  systemctl start corosync corosync-qdevice corosync-notifyd
  check "the quorum device gives quorum" 'corosync-quorumtool -s | grep "Quorate Qdevice"'
  check "corosync-notifyd runs" 'systemctl is-active corosync-notifyd'
  systemctl stop corosync-qdevice corosync-notifyd corosync
  cp /run/corosync.conf /etc/corosync/corosync.conf

  systemctl enable sbd
  systemctl start corosync pacemaker
  check "it joins the reference" 'online && pacemakerd --version | grep Systole'
  check "sbd runs on Systole's libraries" 'sbd_uses systole'
  check "sbd finds the node healthy" 'journalctl -u sbd | grep "Servant pcmk is healthy" && journalctl -u sbd | grep "Servant cluster is healthy"'
  check "crmsh configures it" 'crm configure property stonith-watchdog-timeout=70s no-quorum-policy=freeze &&
    crm configure primitive dlm ocf:pacemaker:controld op start timeout=90s op stop timeout=100s op monitor interval=30s timeout=60s'
  check "pcs configures it" 'pcs resource create dummy ocf:pacemaker:Dummy && pcs constraint location dummy prefers n1=100 &&
    pcs constraint location dlm prefers n1=INFINITY && pcs constraint location dlm avoids n2'
  check "it runs a resource, and DLM" 'crm_resource -r dummy --locate | grep n1 && crm_resource -r dlm --locate | grep n1 && dlm_tool status | grep "quorate 1"'
  printf 'transport=UDP\nsite=10.1.1.1\nsite=10.1.1.2\narbitrator=10.1.1.3\nticket=site\n' > /etc/booth/booth.conf
  boothd daemon
  check "booth runs" 'booth list | grep "ticket: site"'
  check "pcs makes a report" 'pcs cluster report /run/report --force && tar -tf /run/report.tar.bz2 | grep n1/cib.xml'
  check "sbd has had no doubts" '! journalctl -u sbd | grep -iE "unhealthy|unclean|outdated"'
  crm resource stop dlm
  check "DLM stops" '! pgrep dlm_controld'
  sync
  ip link set $device down
  sleep 200
  echo "failed: the watchdog has not reset the node"
  echo 'done'
  exit
fi

echo "ok: the watchdog has reset the node"
sleep 60
systemctl start corosync pacemaker
check "it returns, and the reference has counted it as fenced" 'online && stonith_admin --history n1 | grep -iE "succe|completed"'
check "it runs its resource again" 'crm_resource -r dummy --locate | grep n1'
systemctl stop pacemaker corosync
apt install --yes --allow-remove-essential -o Dpkg::Options::=--force-confold ./replaced/*.deb \
  systole-standalone- systole-standalone-clients- systole-standalone-corosync- > /run/apt 2>&1 || echo "failed: apt install: $(tail -n 9 /run/apt)"
apt purge --yes --allow-remove-essential 'systole-*' > /run/apt 2>&1 || echo "failed: apt purge: $(tail -n 9 /run/apt)"
check "the configuration is as before" '[ "$(md5sum < /etc/corosync/corosync.conf)" = "$configuration" ] && grep dummy /var/lib/pacemaker/cib/cib.xml'
systemctl restart corosync pacemaker
check "Debian's packages run again" 'online && ! pacemakerd --version | grep Systole && crm_resource -r dummy --locate | grep n1'
check "sbd runs on Debian's libraries" 'sbd_uses lib'
echo 'done'
