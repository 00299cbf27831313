# The steps of layouts.rs. $0 is the directory with the repositories and the trees of `make install`.

files=$0
triplet=$(cc -print-multiarch)

# `set -e` ignores the status of a command after `!`.
not() {
  if "$@"; then return 1; fi
}

set_up() {
  find /var/lib/apt/lists /etc/apt/sources.list.d -type f -delete
  printf 'deb [trusted=yes] file:%s ./\n' "$files/archive" "$files/packages/apt/debian-12" > /etc/apt/sources.list
  printf '%s\n' 'APT::Get::Assume-Yes "true";' 'APT::Sandbox::User "root";' 'DPkg::Options:: "--path-include=*";' > /etc/apt/apt.conf.d/99test
  rm -f /usr/sbin/policy-rc.d /var/lib/man-db/auto-update
  apt-get update

  # The administrator's settings must survive every change of packages.
  echo 'OPTIONS="--daemonize --output-to=/run/status.txt"' > /etc/default/crm_mon
  echo 'OPTIONS="-d -n"' > /etc/default/corosync-notifyd
  md5sum /etc/default/crm_mon /etc/default/corosync-notifyd /etc/corosync/corosync.conf > settings

  systemctl start corosync pacemaker
  until crm_attribute --name dc-deadtime --update 2s; do sleep 1; done
}

make_install() {
  tar -cC "$files/$1" . | tar -xC / --keep-directory-symlink --no-overwrite-dir --exclude=./etc/default
  ldconfig
}

is_idle() {
  crmadmin --status n1 | grep S_IDLE
}

# runs Systole|upstream: that controller manages the resource. Only upstream's links libcrmcommon.
runs() {
  is_idle
  crm_resource --resource service --locate | grep 'running on'
  if grep -q libcrmcommon "/proc/$(pidof pacemaker-controld)/maps"; then [ $1 = upstream ]; else [ $1 = Systole ]; fi
  md5sum --check settings
}

# A stop of the resource would delete this file.
mark_service() {
  echo undisturbed > /run/service.state
}

has_ended_maintenance() {
  crm_resource --wait
  [ "$(crm_attribute --name maintenance-mode --query --quiet --default off)" = off ]
  grep undisturbed /run/service.state
}

is_standalone() {
  dpkg --search /usr/sbin/crm_report | grep ^systole-standalone-clients
  [ ! -e /usr/sbin/corosync.debian ]
}

has_only_debians_packages() {
  dpkg --list | not grep systole
  dpkg-divert --list | not grep systole
  systemctl is-enabled corosync
  systemctl is-enabled pacemaker
}

start_optional_services() {
  rm -f /run/status.txt /run/signals
  systemd-run --property StandardOutput=file:/run/signals --property RuntimeMaxSec=300 dbus-monitor --system interface=org.corosync
  until grep NameLost /run/signals; do sleep 0.2; done
  systemctl restart crm_mon corosync-notifyd cluster-status
}

optional_services_report() {
  grep 'service.*Started' /run/status.txt
  grep '"quorate"' /run/signals
}

report_has_incident() {
  crm_resource --resource service --restart
  until cluster-status incidents | grep service; do sleep 1; done
  sos report --list-plugins | grep '^ systole  *Pacemaker'
  mkdir sos
  sos report --batch --build --only-plugins systole --tmp-dir "$PWD/sos"
  grep service sos/*/sos_commands/systole/crm_report/n1/incidents.txt
  grep -r service sos/*/sos_commands/systole/crm_report/n1/incidents
}

swap_remote_package() {
  systemctl stop pacemaker corosync
  apt-get install pacemaker-remote
  apt-get install --purge -o Dpkg::Options::=--force-confold systole-standalone-remote
  pacemaker_remoted --version | grep Systole
}

# Leaves only the schemas and agents of Debian's packages.
replace_packages_by_usr() {
  packages=$(dpkg-query --show --showformat '${source:Package} ${Package}\n' | sed -nE 's/^(corosync|pacemaker|systole) //p' |
    grep -vxE 'pacemaker-(common|resource-agents)')
  dpkg --remove --force-depends --force-remove-protected $packages
  make_install usr
  systemctl unmask corosync pacemaker corosync-notifyd
  systemctl daemon-reload
  systemctl start corosync pacemaker corosync-notifyd
}

# build_examples LAYOUT PREFIX: builds them in the directories make, cmake, meson and plain below LAYOUT.
build_examples() {
  mkdir $1
  cd $1 || exit
  sources=$2/share/systole/examples libdir=$2/lib/$triplet search=''
  if [ $2 != /usr ]; then
    export PKG_CONFIG_PATH=$libdir/pkgconfig
    search="-L$libdir -L$libdir/systole-standalone -Wl,-rpath,$libdir:$libdir/systole-standalone"
  fi

  cp -r $sources make
  make -C make CFLAGS='-Wall -Werror'
  cmake -S $sources -B cmake
  cmake --build cmake
  meson setup meson $sources
  meson compile -C meson

  # Many projects name the libraries themselves.
  mkdir plain
  headers=$(pkg-config --cflags libcpg pacemaker-lrmd)
  for example in cpg quorum cib-watch run-agent fence; do
    cc -o plain/$example $sources/$example.c $headers $search -Wl,--as-needed \
      -lcpg -lquorum -lcorosync_common -lcib -llrmd -lstonithd -lcrmcommon -lglib-2.0 -lxml2
  done

  # Beside Debian's daemons, the packages leave these two libraries to Debian.
  ours='cpg|quorum|corosync_common|cib|lrmd|stonithd|crmservice'
  [ $1 = packages ] || ours="$ours|crmcommon|pe_rules"
  ldd ./*/cpg ./*/quorum ./*/cib-watch ./*/run-agent ./*/fence | grep -E "lib($ours)\.so" | awk '{ print $3 }' | sort -u > loaded
  grep libcrmservice loaded
  while read -r library; do
    [ "${library#/opt/}" = "$library" ] || [ $1 = private ]
    grep -q /rustc/ "$library"
  done < loaded
}
