# Functions for the scenarios in this directory. LINEUP has what each member runs, and SYSTOLE_DAEMONS this node's Pacemaker daemons from the stage.
ADDRESS=10.77.0.100

# Unlike `!`, this ends a script under `sh -e`.
fails() { ! "$@"; }

# eventually COMMAND...: repeats a command for up to 90 s, until it succeeds.
eventually() {
  deadline=$(($(date +%s) + 90))
  until "$@"; do
    [ "$(date +%s)" -lt "$deadline" ] || return
    sleep 0.5
  done
}

# prints PATTERN COMMAND...: checks that a command succeeds, and prints a line that matches.
prints() {
  pattern=$1
  shift
  output=$("$@") || return
  echo "$output" | grep -q -- "$pattern" || { echo "$* does not print $pattern: $output" >&2 && false; }
}

# These print nodes.
members() { echo n1 n2 n3; }
others() { members | sed "s/ *$1//; s/^ //"; }
next() { echo "n$((${1#n} % 3 + 1))"; }
members_like() { echo "$LINEUP" | tr , '\n' | awk "$1 { print \"n\" NR }"; }
members_with() { members_like "/systole|\\+$1/"; }
older_members() { members_like '!/13/'; }
newer_members() { members_like /13/; }
dc() { crm_mon -1 | grep -oP 'Current DC: \Kn\d'; }
place_of() { crm_resource --resource "$1" --locate --quiet | grep .; }

# Prints the one node with the virtual IP. Fails unless this node's kernel agrees.
holder() {
  place=$(place_of vip) || return
  case $place in
  "$NODE") has_address ;;
  n?) fails has_address ;;
  *) false ;;
  esac && echo "$place"
}

has_address() { ip -o -4 address show to "$ADDRESS" | grep -q .; }
is_holder() { [ "$(holder)" = "$1" ]; }
has_left() { holder | grep -v "$1"; }
has_ring_of() { prints "^Nodes: *$1\$" corosync-quorumtool -s; }
is_online() { prints "Online: \[ $* \]" crm_mon -1 && prints 'partition with quorum' crm_mon -1; }
is_whole() { has_ring_of 3 && is_online n1 n2 n3 && place_of power && holder; }

configure() { printf '%s\n' "$@" | crm configure load update -; }
set_option() { crm_attribute --type crm_config --name "$1" --update "$2"; }
set_meta() { crm_resource --resource "$1" --meta --set-parameter "$2" --parameter-value "$3"; }
move_to() { crm_resource --resource "$1" --move --force --node "$2"; }
unpin() { crm_resource --resource "$1" --clear; }

# remove RESOURCE...: stops resources and deletes them.
remove() {
  for resource; do set_meta "$resource" target-role Stopped; done
  calm
  crm --force configure delete "$@"
}

# Checks that `dummy` runs, and that `state` is promoted on one member and unpromoted on the others.
has_resources() {
  for line in 'dummy.*Started' 'Promoted: \[ n' 'Unpromoted: \[ n. n. \]'; do prints "$line" crm_mon -1 || return; done
}

# Prints this node's CIB without the time of the last change. Different releases also disagree on who made it.
own_cib() {
  cibadmin --query --local >"$SHARED/$NODE.cib.xml"
  ignored=cib-last-written
  [ -z "$(newer_members)$STACK_ROOT" ] || ignored="$ignored update-origin update-client update-user"
  for name in $ignored; do
    # Upstream's 3.0.0 drops the user when the DC replaces its CIB because their digests differ.
    in_cib " $name=" >/dev/null || { [ "$name" = update-user ] && members_like '/debian13$/' | grep -qx "$NODE"; }
    sed -i "1s/ $name=\"[^\"]*\"//" "$SHARED/$NODE.cib.xml"
  done
  cat "$SHARED/$NODE.cib.xml"
}

# in_cib PATTERN: counts the matching lines in the last result of own_cib, and fails if there is none.
in_cib() { grep -c -- "$1" "$SHARED/$NODE.cib.xml"; }

# A child that a daemon has just forked has the same name, and comes first.
pid_of() { pidof "$1" | grep -o '[0-9]*$'; }
has_other_pid() { new=$(pid_of "$1") && [ "$new" != "$2" ]; }

runs_systole_daemons() {
  for program in $SYSTOLE_DAEMONS; do cmp "$program" "/proc/$(pid_of "${program##*/}")/exe"; done
}

# Kills a daemon, and waits about 30 s at most until it runs again.
restart_daemon() {
  old=$(pid_of "$1")
  kill -9 "$old"
  for _ in $(seq 300); do
    ! has_other_pid "$1" "$old" || return 0
    sleep 0.1
  done
  return 1
}

# kill_with_controller DAEMON: kills a daemon with which upstream's controller exits. has_restarted checks that both are back.
kill_with_controller() {
  for name in "$1" pacemaker-controld; do echo "$name $(pid_of "$name")"; done >/run/killed
  kill -9 "$(pid_of "$1")"
}

has_restarted() {
  while read -r name old; do has_other_pid "$name" "$old" || return; done </run/killed
}

# Runs `crm cluster status`, which asks systemctl whether Corosync runs.
crm_cluster_status() {
  mkdir /run/tools
  cat >/run/tools/systemctl <<'END'
#!/bin/sh
for unit; do :; done
pidof ${unit%.service} >/dev/null && echo active
END
  chmod 755 /run/tools/systemctl
  PATH=/run/tools:$PATH crm cluster status
}

# has_notified NODE: checks that corosync-notifyd has reported the loss and the return of a node and its link.
has_notified() {
  id=${1#n}
  for event in "[$id] ip:10.77.0.$id left" "[$id] ip:10.77.0.$id joined" \
    "link 0 to node $id is now disconnected" "link 0 to node $id is now operational"; do
    grep -qF "$event" "$SHARED/$NODE.notifyd.log"
  done
}

# Sets a property, creates and changes constraints, and deletes some of them again. has_edits checks the result.
edit_cib() {
  for i in $(seq 8); do
    set_option "edits-$NODE" "$i"
    cibadmin --create -o constraints -X "<rsc_location id='edit-$NODE-$i' rsc='dummy' node='$NODE' score='$i'/>"
    cibadmin --modify -o constraints -X "<rsc_location id='edit-$NODE-$i' score='1$i'/>"
    [ "$i" -gt 4 ] || cibadmin --delete -o constraints -X "<rsc_location id='edit-$NODE-$i'/>"
  done
  cibadmin --delete --xpath "//rsc_location[@id='edit-$NODE-5']"
}

has_edits() {
  in_cib "name=\"edits-$NODE\" value=\"8\""
  [ "$(in_cib "edit-$NODE-8") $(in_cib "edit-crm-$NODE") $(in_cib "edit-$NODE-5")" = '1 1 0' ]
}

# For 30 s, changes the CIB and an attribute, and queries all daemons. Leaves the last value in /run/round.
send_traffic() {
  round=0 deadline=$(($(date +%s) + 30))
  while [ "$(date +%s)" -lt "$deadline" ]; do
    sleep 0.4 &
    round=$((round + 1))
    attrd_updater --name "traffic-$NODE" --update "$round"
    set_option "traffic-$NODE" "$round"
    for query in 'cibadmin -Q' corosync-cmapctl 'corosync-quorumtool -s' corosync-cpgtool 'corosync-cfgtool -s' \
      'crm_node --list' 'crmadmin --pacemakerd'; do $query; done
    stonith_admin --history '*'
    wait
  done >/dev/null
  echo "$round" >/run/round
}

# Prints what the CIB records about this node's operations. Each start, stop, reload and new monitor changes it.
list_operations() {
  cibadmin --query --xpath "//node_state[@uname='$NODE']/lrm" >/run/lrm.xml
  awk '{ for (i = 1; i <= NF; i++) if ($i ~ /^(operation_key|call-id)=/) printf "%s ", $i; print "" }' /run/lrm.xml | sort -u
}

# set_values NODE: gives a node's attribute `trial` and a fail count a new value. has_values checks this node's daemon and CIB.
FAIL_COUNT='fail-count-vip#monitor_10000'
set_values() {
  value=$(wc -l <"$SHARED/timeline")
  echo "$value" >"$SHARED/$1.value"
  for name in trial "$FAIL_COUNT"; do attrd_updater --node "$1" --name "$name" --update "$value"; done
}

has_values() {
  value=$(cat "$SHARED/$1.value")
  for name in trial "$FAIL_COUNT"; do
    prints "host=\"$1\" value=\"$value\"" attrd_updater --name "$name" --query --all
    prints "name=\"$name\"" cibadmin --query --xpath "//node_state[@uname='$1']//nvpair[@value='$value']"
  done
}

# 105 is CRM_EX_NOSUCH.
has_no_values() {
  cibadmin --query --xpath "//node_state[@uname='$1']//nvpair[@name='trial' or @name='shutdown']" >&2 && return 1
  [ $? = 105 ]
}

# Prints the node whose attribute daemon became the writer last, according to the logs on the nodes' disks.
writer() {
  for member in $(members); do
    sed -n "/Recorded local node as attribute writer/s/\$/ $member/p" "$SHARED/disks/$member/var/log/pacemaker/pacemaker.log"
  done | sort | tail -n 1 | grep -o 'n.$'
}

# add_device NAME [PARAMETERS]: adds a device that turns n3 off.
add_device() {
  configure "primitive $1 stonith:fence_outlet params ip=${SWITCH%:*} ipport=${SWITCH#*:} pcmk_host_list=n3 $2"
  eventually prints "^ *$1\$" stonith_admin --list-registered
}

# set_levels TARGET DEVICES...: replaces the fencing topology. TARGET has the XML attributes that select the node.
set_levels() {
  target=$1 index=0 levels=''
  shift
  for devices; do
    index=$((index + 1))
    levels="$levels<fencing-level id='level-$index' $target index='$index' devices='$devices'/>"
  done
  cibadmin --delete --xml-text '<fencing-topology/>' || true
  cibadmin --create --scope configuration --xml-text "<fencing-topology>$levels</fencing-topology>"
}

remove_devices() { set_levels none; remove "$@"; }
fence_n3() { stonith_admin --fence n3 --timeout 50; }

# has_cuts COUNT: checks that the switch has cut the power at least this often in the current phase.
has_cuts() { awk -v least="$1" '$3 == "phase" { n = 0 } $1 == "cut" { n++ } END { exit n < least }' "$SHARED/timeline"; }
