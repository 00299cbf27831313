# sbd with the kernel's softdog.

# Enables sbd with a watchdog timeout of $1 seconds.
configure_sbd() {
  sed -i "s/^SBD_WATCHDOG_TIMEOUT=.*/SBD_WATCHDOG_TIMEOUT=$1/" /etc/default/sbd
  systemctl enable sbd
}

configure_sbd_with_disk() {
  # The device mapper can make the disk fail.
  mkdir -p /etc/systemd/system/sbd.service.d
  printf '[Service]\nExecStartPre=dmsetup create sbd --table "%s"\n' "$sbd_table" > /etc/systemd/system/sbd.service.d/disk.conf
  echo SBD_DEVICE=/dev/mapper/sbd >> /etc/default/sbd
  configure_sbd 15

  [ "$node" != n1 ] || sbd -d /dev/ubdd -1 15 -4 30 create
  # Nodes that take their slots at the same time could get the same one.
  [ "$node" != n1 ] || for name in n1 n2 n3; do sbd -d /dev/ubdd allocate $name; done
  check "the disk is ready" 'sbd -d /dev/ubdd list | grep n3'
}
sbd_table='0 8192 linear /dev/ubdd 0'

await_healthy_sbd() {
  check "sbd finds the node healthy" \
    'journalctl -b -u sbd | grep "Servant pcmk is healthy" && journalctl -b -u sbd | grep "Servant cluster is healthy"'
}

add_watchdog_fencing() {
  # The test only sees a reset when the next kernel runs, so this is more than the usual two timeouts.
  set_options stonith-watchdog-timeout=40s
  await_healthy_sbd
}

add_disk_fencing() {
  # The fencers get ten quiet seconds to read the agent's metadata. Without it, they would turn nodes off instead of resetting them.
  start='<op id="sbd-start" name="start" interval="0" start-delay="10s"/>'
  configure resources "$(primitive sbd stonith:external/sbd "$start" sbd_device=/dev/mapper/sbd pcmk_host_list=n1,n2,n3)"
  sleep 10
  await_healthy_sbd
}

stop_with_sbd() {
  stop_cluster
  sleep 25
  ! pgrep -x sbd || fail "sbd still runs"
  start_cluster
  await_online
}

lose_sbd_disk() {
  await_healthy_sbd
  dmsetup wipe_table sbd
  check "sbd misses its disk" 'journalctl -b -u sbd | grep "Majority of devices lost"'
  sleep 25

  dmsetup reload sbd --table "$sbd_table"
  dmsetup resume sbd
  await_online
}
