for daemon in "$0" "$@"; do
  # the last one is the oldest: Debian's CIB manager has a child while it writes the CIB
  pids=$(pidof $daemon)
  cmp /proc/${pids##* }/exe $daemon
done
