# The step $0 of an upgrade to the version $1, on one node. /root/before has what the last release had stored.
set -x
mkdir -p /root/before
cd /root/before

update() {
  rm -f /etc/apt/sources.list /etc/apt/sources.list.d/* # the node has no route to Debian
  echo 'deb [trusted=yes] file:/srv/systole ./' > /etc/apt/sources.list.d/systole.list
  apt update
}

lists_failure() {
  cluster-status incidents | tee /dev/stderr | grep database | grep fail
}

ring_number() {
  od -An -td8 "/var/lib/corosync/ringid_$(crm_node --cluster-id)"
}

case $0 in
install)
  update
  apt install -y systole
  systemctl enable --now cluster-status
  ;;
use)
  crm configure primitive database ocf:pacemaker:Dummy op monitor interval=1s
  crm_resource --resource database --set-parameter fake --parameter-value "it's <é>"
  crm_resource --wait
  sleep 12 # an earlier failure would be part of the last incident
  crm_resource --fail --resource database --node "$(crm_resource --locate --resource database --quiet)"
  crm_resource --wait
  ;;
remember)
  lists_failure
  cibadmin --query --scope resources > resources.xml
  ring_number > ring
  cp -a /var/lib/pacemaker/cib /var/lib/pacemaker/pengine /var/lib/cluster-status/journal .
  grep -q fake cib/cib.xml
  ;;
upgrade)
  update
  apt upgrade -y
  [ "$(dpkg-query --show --showformat '${Version}\n' 'systole*' | grep . | sort -u)" = "$1" ]
  systemctl restart cluster-status
  ;;
stop)
  systemctl stop pacemaker corosync
  rm -r /var/lib/pacemaker/cib
  cp -a cib /var/lib/pacemaker
  ;;
compare)
  cibadmin --query --scope resources | cmp - resources.xml
  [ "$(ring_number)" -gt "$(cat ring)" ]
  cmp --bytes "$(wc -c < journal)" journal /var/lib/cluster-status/journal
  lists_failure
  for input in $(bzgrep -ls 'dc-version.*systole' pengine/*.bz2); do
    crm_simulate --simulate --xml-file "$input" > /dev/null
    echo "replayed $input"
  done
  ;;
backtrace)
  # gdb writes the core, because the kernel's core_pattern belongs to the machine that runs this test.
  daemon=/usr/lib/pacemaker/pacemaker-controld
  gdb --batch --pid "$(pidof $daemon)" -ex 'generate-core-file core' >&2
  if gdb --batch -ex backtrace $daemon core | grep -F controld/src/main.rs; then exit 1; fi
  apt install -y systole-pacemaker-controld-dbgsym >&2
  gdb --batch -ex backtrace $daemon core > backtrace
  grep -q 'controld/src/main.rs:[0-9]' backtrace
  grep '^#.* at src/' backtrace | cut -c -200
  ;;
esac
