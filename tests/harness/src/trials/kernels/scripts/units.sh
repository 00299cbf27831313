# Units named KIND-TYPE. The argument of most functions is a kind.
types='simple forking oneshot notify'

units_of() {
  for type in $types; do echo "$1-$type"; done
}

# Prints a unit of the type $2 that behaves as the kind $1.
print_unit() {
  begin=true life='exec sleep infinity' remains=yes
  echo "[Service]"
  echo "Type=$2"
  case $1 in
    failing) begin='exit 1' ;;
    brief) life='sleep 0.2; exit 1' remains=no ;;
    restarting) echo Restart=on-failure ;;
    slow) printf 'ExecStop=sleep infinity\nTimeoutStopSec=8\n' ;;
    hanging) printf 'ExecStop=sleep infinity\nTimeoutStopSec=infinity\n' ;;
  esac
  case $2 in
    simple) echo "ExecStart=sh -c '$begin; $life'" ;;
    forking) echo "ExecStart=sh -c '$begin; ($life) &'" ;;
    oneshot) printf '%s\n' "ExecStart=sh -c '$begin'" "RemainAfterExit=$remains" ;;
    notify) printf '%s\n' "ExecStart=sh -c '$begin; systemd-notify --ready; $life'" NotifyAccess=all ;;
  esac
}

install_units() {
  for kind in failing brief masked killed restarting slow reload reboot hanging; do
    [ "$node" = n1 ] && behaviour=$kind || behaviour=healthy
    for type in $types; do print_unit $behaviour $type > /usr/lib/systemd/system/$kind-$type.service; done
  done
  [ "$node" != n1 ] || systemctl mask $(units_of masked)
}

add_units() {
  # Each start reloads systemd. Several reloads in a row would delay a job beyond upstream's check, which then fails a healthy unit.
  set_options node-action-limit=1

  [ "$1" = hanging ] && stop_timeout=30s || stop_timeout=240s
  resources=$(for unit in $(units_of "$1"); do
    primitive $unit systemd:$unit "<op id='$unit-monitor' name='monitor' interval='5s'/>
      <op id='$unit-stop' name='stop' interval='0' timeout='$stop_timeout'/>"
  done)
  configure resources "$resources" "<constraints><rsc_location id='$1-home' rsc-pattern='^$1-' node='n1' score='100'/></constraints>"
}

# Waits until both systemd and the cluster say that all units run here.
await_units() {
  check "the units are active" "systemctl is-active $(units_of "$1" | xargs) | grep -cx active | grep -x 4"
  check "the resources have started" "crm_mon -1 | grep -c '$1-.*Started $node' | grep -x 4"
}

expect_no_units() {
  ! systemctl is-active $(units_of "$1") | grep -vxE 'inactive|failed' || fail "a unit also runs on $node"
}

remove_units() {
  # For comparing the stacks' logs.
  crm_mon -1rf | logger --tag status
  cibadmin --delete-all --force --xpath "//primitive[starts-with(@id, '$1-')]"
  settle
  expect_no_units "$1"
}

ban_units() {
  await_units "$1"
  configure constraints "<rsc_location id='$1-home' score='-INFINITY'/>"
}

kill_units() {
  await_units "$1"
  settle
  systemctl kill --signal KILL "$1-simple" "$1-forking" "$1-notify"
  systemctl stop "$1-oneshot"
  check "each failure is counted once" "crm_mon -1f | grep -c '$1-.*fail-count=1 ' | grep -x 4"
}

disturb_systemd() {
  await_units "$1"
  settle
  for command in daemon-reload 'restart dbus' daemon-reexec; do
    before=$(systemctl show --property InvocationID $(units_of "$1"))
    systemctl $command
    sleep 10
    settle
    await_units "$1"

    # Upstream takes a monitor without a reply for a failure.
    if [ "$command" = daemon-reload ] || pacemakerd --version | grep -q Systole; then
      [ "$(systemctl show --property InvocationID $(units_of "$1"))" = "$before" ] || fail "a unit has restarted after $command"
      ! crm_mon -1f | grep "$1-.*fail-count" || fail "a unit has failed after $command"
    fi
  done
}

# The cluster must have stopped the units, not systemd.
expect_orderly_reboot() {
  journalctl --boot -1 --unit pacemaker > /run/last-boot
  [ "$(grep -c 'Result of stop operation for reboot-.*: ok' /run/last-boot)" = 4 ] || fail "the cluster has not stopped all units"
  ! grep 'Result of monitor operation for reboot-.*not running' /run/last-boot || fail "systemd has stopped a unit first"
  ! stonith_admin --history n1 | grep -w n1 || fail "n1 was fenced"
}
