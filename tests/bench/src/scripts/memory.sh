# Prints the memory of a node's daemons. The files in /dev/shm count once, and in full even if no process has touched them.
set -e
private() {
  for pid in $(pgrep "$1"); do cat "/proc/$pid/status"; done | awk '/^(RssAnon|VmSwap):/ { sum += $2 } END { print sum }'
}
corosync=$(private '^corosync$')
pacemaker=$(private '^pacemaker')
shared=$(df -k --output=used /dev/shm | tail -n 1)

echo "Corosync:_private_MiB 0 $((corosync / 1024))"
echo "Pacemaker:_private_MiB 0 $((pacemaker / 1024))"
echo "both:_shared_MiB 0 $((shared / 1024))"
echo "both:_total_MiB 0 $(((corosync + pacemaker + shared) / 1024))"
