# Functions for all trials. Members run them with `sh -e`. Programs start slowly there, so loops pause and crmsh is avoided.
read -r node < /etc/hostname
export DEBIAN_FRONTEND=noninteractive

fail() {
  echo "$*" >&2
  exit 1
}

# Waits five minutes for the command $2 to succeed. $1 says what that means.
check() {
  IFS=. read -r began _ < /proc/uptime
  until eval "$2" > /dev/null 2>&1; do
    IFS=. read -r now _ < /proc/uptime
    if [ $((now - began)) -gt 300 ]; then
      eval "$2" || timeout 20 crm_mon -1rf || true
      fail "not true in time: $1: $2"
    fi
    sleep 4
  done
}

# Runs a command that may end this node, after the test has got its reply.
soon() {
  sync
  { sleep 2; "$@"; } &
}

start_cluster() {
  # What the test has set up must outlive a power loss.
  sync
  systemctl start corosync pacemaker
}

stop_cluster() {
  systemctl stop pacemaker corosync
  check "the cluster stops" '! systemctl is-failed corosync pacemaker && ! pgrep "corosync$|pacemaker"'
}

online() {
  crm_mon -1 | grep -q "Online: \[ $(seq -f n%g -s ' ' "$nodes") \]"
}

await_online() {
  check "all nodes are online" online
}

await_offline() {
  check "$1 is offline" "crm_mon -1 | grep 'OFFLINE: . $1 '"
  check "no fencing is pending" "! crm_mon -1 | grep 'Pending Fencing'"
}

settle() {
  nice -n 19 crm_resource --wait --timeout 400s
}

# Prints a set of the kind $1 with the id $2. The other arguments are NAME=VALUE.
pairs() {
  tag=$1 set_id=$2
  shift 2
  echo "<$tag id='$set_id'>"
  for pair; do echo "<nvpair id='$set_id-${pair%%=*}' name='${pair%%=*}' value='${pair#*=}'/>"; done
  echo "</$tag>"
}

# Prints the resource $1 with the agent $2, as CLASS:[PROVIDER:]TYPE, and the operations $3. The other arguments are its parameters.
primitive() {
  id=$1 agent=$2 operations=$3 provider=
  shift 3
  case $agent in ocf:*) provider=${agent#ocf:} provider="provider='${provider%:*}'" ;; esac
  echo "<primitive id='$id' class='${agent%%:*}' $provider type='${agent##*:}'><operations>$operations</operations>"
  pairs instance_attributes "$id-parameters" "$@"
  echo "</primitive>"
}

# Adds $2 to the section $1 of the configuration, together with any whole sections in $3.
configure() {
  cibadmin --modify --allow-create --scope configuration --xml-text "<configuration><$1>$2</$1>$3</configuration>"
}

set_options() {
  configure crm_config "$(pairs cluster_property_set cib-bootstrap-options "$@")"
}

allow_slow_nodes() {
  set_options load-threshold=10000% node-action-limit=4 stonith-timeout=120s
  configure op_defaults "$(pairs meta_attributes defaults timeout=240s)"
}

add_power_switch() {
  configure resources "$(primitive power stonith:fence_outlet '' $power_switch pcmk_host_list=n1,n2,n3)"
}

install_service() {
  install -D /shared/scripts/service /usr/lib/ocf/resource.d/test/service
}

add_service() {
  configure resources "$(primitive service ocf:test:service '<op id="service-monitor" name="monitor" interval="10s"/>')" \
    "<constraints><rsc_location id='home' rsc='service' node='n$nodes' score='100'/></constraints>"
}
