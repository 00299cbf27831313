test "$(readlink /proc/self/ns/pid)" != "$0"
for file in /proc/sysrq-trigger /proc/sys/kernel/sysrq; do
  test -e $file || continue
  cover=$(mktemp -p /run)
  echo 1 > $cover
  mount --bind $cover $file
  test $file -ef $cover
done
: > /run/watchdog
export SBD_PACEMAKER=yes SBD_SYNC_RESOURCE_STARTUP=yes SBD_MOVE_TO_ROOT_CGROUP=no SBD_TIMEOUT_ACTION=noflush,reboot
SBD_WATCHDOG_TIMEOUT=$2 sbd -R -T -w /run/watchdog -n $1 -p /run/sbd.pid watch > /dev/null 2>&1
