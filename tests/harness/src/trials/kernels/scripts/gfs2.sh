# GFS2 on a shared volume group.

configure_lvm() {
  printf 'global { use_lvmlockd = 1 }\nactivation { monitoring = 0 }\n' > /etc/lvm/lvm.conf
  install -D /shared/scripts/storage /usr/lib/ocf/resource.d/test/storage
}

# Prints the resource $1 with the agent $2. If it fails, its node is fenced.
vital() {
  primitive "$1" "$2" "<op id='$1-monitor' name='monitor' interval='300s' on-fail='fence'/>"
}

cloned_group() {
  echo "<clone id='$1-clone'>$(pairs meta_attributes "$1-meta" interleave=true)<group id='$1'>$2</group></clone>"
}

add_locking() {
  set_options no-quorum-policy=freeze
  configure resources "$(cloned_group locking "$(vital dlm ocf:pacemaker:controld; vital lvmlockd ocf:heartbeat:lvmlockd)")"
  settle
}

add_file_system() {
  vgcreate --shared shared /dev/ubdd
  lvcreate --yes --activate sy --extents 100%FREE --name data shared
  mkfs.gfs2 -O -K -j 3 -J 8 -p lock_dlm -t clusters:data /dev/shared/data

  configure resources "$(cloned_group storage "$(vital files ocf:test:storage)")" '<constraints>
    <rsc_order id="order" first="locking-clone" then="storage-clone"/>
    <rsc_colocation id="together" rsc="storage-clone" with-rsc="locking-clone" score="INFINITY"/></constraints>'
  settle
}

start_writing() {
  check "the file system is mounted" 'grep gfs2 /proc/mounts'
  for kind in flock lockf; do /shared/scripts/records $kind > /dev/kmsg 2>&1 & done
}

await_dlm_fencing() {
  check "DLM waits for fencing" 'dlm_tool ls | grep "wait fencing"'
  sleep 5
}

kill_fencer() {
  before=$(pidof pacemaker-fenced)
  kill -KILL "$before"
  check "another fencer has the device" '[ "$(pidof pacemaker-fenced)" != $before ] && stonith_admin --list-registered | grep power'
  await_online
  settle
}

stop_resources() {
  set_options stop-all-resources=true
  settle
}

check_file_system() {
  # Without lvmlockd, LVM refuses to activate the volume.
  modprobe loop
  fsck.gfs2 -n "$(losetup --find --show --read-only --offset 1M /dev/ubdd)"
}
