# n1 replaces Debian's packages by Systole's, is reset by its watchdog, and goes back. n2 stays the reference, and has quorum alone.

has_no_debian_files() {
  ! dpkg-query --show --showformat '${db:Status-Abbrev}${source:Package} ${Package}\n' | grep -E '^ii +(corosync|pacemaker) ' |
    grep -vE ' (pacemaker-common|pacemaker-resource-agents|corosync-notifyd)$' &&
    ! find /usr/sbin /usr/lib/pacemaker/ -name '*.debian' ! -name corosync-notifyd.debian | grep .
}
sbd_uses() { # the package with its libraries
  for library in $(grep -hoE '/usr/lib/.*lib(crm|pe_|cib|cpg|cmap|votequorum).*' $(pgrep -x sbd | sed 's|.*|/proc/&/maps|') | sort -u); do
    dpkg -S $library
  done > /run/owners
  grep libcrmcluster /run/owners && grep libpe_status /run/owners && ! grep -v "^$1" /run/owners
}

install_standalone() {
  sed -i 's/name: n2/&\n    quorum_votes: 2/' /etc/corosync/corosync.conf
  sysctl -qw net.ipv6.conf.all.disable_ipv6=1
  configure_sbd 30
  if [ "$node" = n2 ]; then
    start_cluster
    return
  fi
  cd /root
  md5sum /etc/corosync/corosync.conf > checksum

  # as in systole-migration(7), but without a repository
  release=$(cut -d . -f 1 /etc/debian_version)
  [ $release = 12 ] || rm target/deb/systole-pacemaker-libs_*
  touch /var/lib/corosync/kept
  tar -cPf /root/corosync.tar /var/lib/corosync /var/log/corosync
  apt install --yes --purge -o Dpkg::Options::=--force-confold ./target/deb/*.deb \
    ./target/deb/debian-$release/systole-standalone[_-][!r]*.deb > /run/apt
  tar -xPf /root/corosync.tar
  check "corosync's state is kept" 'rm /var/lib/corosync/kept'
  check "no file of the replaced packages is left" has_no_debian_files
  check "corosync.conf is as before" 'md5sum --check checksum'
  check "Debian's other packages install" 'apt install --yes --reinstall ./others/*.deb'
  systemctl disable --now dlm corosync-qdevice corosync-notifyd
  check "apt keeps the cluster" '! apt install --yes ./replaced/libcpg4_*.deb && has_no_debian_files'
}

use_quorum_device() {
  # alone, and without sbd
  cp /etc/corosync/corosync.conf /run/corosync.conf
  sed -i -e 's/cluster_name: clusters/cluster_name: alone/; s/transport: udpu/&\n  interface {\n    mcastport: 5505\n  }/; /quorum_votes/d' \
    -e 's/provider: .*/&\n  device {\n    model: net\n    votes: 1\n    net {\n      host: 127.0.0.1\n      tls: off\n    }\n  }/' /etc/corosync/corosync.conf
  mkdir -p /run/corosync-qnetd
  corosync-qnetd -s off
  systemctl disable sbd
  systemctl start corosync corosync-qdevice corosync-notifyd
  check "the quorum device gives quorum" 'corosync-quorumtool -s | grep "Quorate Qdevice"'
  check "corosync-notifyd runs" 'systemctl is-active corosync-notifyd'
  systemctl stop corosync-qdevice corosync-notifyd corosync
  cp /run/corosync.conf /etc/corosync/corosync.conf
}

use_debian_software() {
  systemctl enable sbd
  systemctl start corosync pacemaker
  check "it joins the reference" 'online && pacemakerd --version | grep Systole'
  check "sbd runs on Systole's libraries" 'sbd_uses systole'
  await_healthy_sbd
  check "crmsh configures it" 'crm configure property stonith-watchdog-timeout=70s no-quorum-policy=freeze &&
    crm configure primitive dlm ocf:pacemaker:controld op start timeout=90s op stop timeout=100s op monitor interval=30s timeout=60s'
  check "pcs configures it" 'pcs resource create dummy ocf:pacemaker:Dummy && pcs constraint location dummy prefers n1=100 &&
    pcs constraint location dlm prefers n1=INFINITY && pcs constraint location dlm avoids n2'
  check "it runs a resource, and DLM" 'crm_resource -r dummy --locate | grep n1 && crm_resource -r dlm --locate | grep n1 && dlm_tool status | grep "quorate 1"'
  printf 'transport=UDP\nsite=10.77.0.1\nsite=10.77.0.2\narbitrator=10.77.0.3\nticket=site\n' > /etc/booth/booth.conf
  boothd daemon
  check "booth runs" 'booth list | grep "ticket: site"'
  check "pcs makes a report" 'pcs cluster report /run/report --force && tar -tf /run/report.tar.bz2 | grep n1/cib.xml'
  check "sbd has had no doubts" '! journalctl -u sbd | grep -iE "unhealthy|unclean|outdated"'
  crm resource stop dlm
  check "DLM stops" '! pgrep dlm_controld'
}

return_after_reset() {
  start_cluster
  check "it returns, and the reference has counted it as fenced" 'online && stonith_admin --history n1 | grep -iE "succe|completed"'
  check "it runs its resource again" 'crm_resource -r dummy --locate | grep n1'
}

remove_standalone() {
  cd /root
  systemctl stop pacemaker corosync
  apt install --yes --allow-remove-essential -o Dpkg::Options::=--force-confold ./replaced/*.deb \
    systole-standalone- systole-standalone-clients- systole-standalone-corosync- > /run/apt
  apt purge --yes --allow-remove-essential 'systole-*' > /run/apt
  check "the configuration is as before" 'md5sum --check checksum && grep dummy /var/lib/pacemaker/cib/cib.xml'
  systemctl restart corosync pacemaker
  check "Debian's packages run again" 'online && ! pacemakerd --version | grep Systole && crm_resource -r dummy --locate | grep n1'
  check "sbd runs on Debian's libraries" 'sbd_uses lib'
}
