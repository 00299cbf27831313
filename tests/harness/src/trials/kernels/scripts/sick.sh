# Sicknesses of a host, and their cures. Each makes sure that it has worked.

fill() {
  fallocate --length "$(df --output=avail --block-size 1 "$1" | tail -n 1)" "$1/filler" || true
  # Root has a reserve, and ext4 releases some more when it writes back.
  for round in 1 2 3; do
    dd if=/dev/zero bs=4k 2>&1 >> "$1/filler" | grep 'No space left'
    sync
  done
}

stall_var() {
  dmsetup suspend --nolockfs --noudevsync var
}

resume_var() {
  dmsetup resume --noudevsync var
}

break_var() {
  sync
  # mount refuses while files are open for writing, and after an error, this kernel's ext4 also refuses to read.
  echo u > /proc/sysrq-trigger
  check "all disks are read-only" 'dmesg | grep "Emergency Remount complete"'
  mount -o remount,rw /dev/ubda /
  touch /var/probe 2>&1 | grep Read-only
}

stall_journald() {
  systemctl kill --signal STOP systemd-journald
  # Programs only notice once the socket's queue is full.
  while seq 100 | timeout 5 logger; do :; done
}

resume_journald() {
  pkill -CONT systemd-journal
}

# Leaves 40 MB free, in which a program keeps using 120. Each access to the swap device takes 20 ms.
start_swapping() {
  dmsetup create swap --table "0 $(blockdev --getsz /dev/ubdc) delay /dev/ubdc 0 20"
  mkswap /dev/mapper/swap
  swapon /dev/mapper/swap
  mount -t ramfs ballast /srv
  dd if=/dev/zero of=/srv/ballast bs=1M count="$(awk '/MemAvailable/ { print int($2 / 1024) - 40 }' /proc/meminfo)"

  systemd-run --unit hog --property OOMScoreAdjust=1000 python3 -ISc '
memory = bytearray(120 << 20)
while True:
    for place in range(0, len(memory), 4096):
        memory[place] = 1'
  check "the node swaps" "awk '/pswpout/ { exit \$2 < 15000 }' /proc/vmstat"
}

stop_swapping() {
  systemctl is-active hog
  grep pswp /proc/vmstat > /dev/kmsg
  systemctl stop hog
  umount /srv
  # Reading everything back would take minutes.
  dmsetup reload swap --table "0 $(blockdev --getsz /dev/ubdc) linear /dev/ubdc 0"
  dmsetup resume swap
  swapoff --all
}

# Unlike after a plain SIGKILL, systemd then stops the whole unit.
kill_for_memory() {
  victim=$(pidof "$1")
  echo 1000 > "/proc/$victim/oom_score_adj"
  echo f > /proc/sysrq-trigger
  check "the kernel has killed the daemon" 'dmesg | grep "Killed process $victim "'
}
