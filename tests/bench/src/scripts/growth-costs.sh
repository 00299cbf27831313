set -e
crm_resource --wait
for daemon in CIB_manager:pacemaker-based controller:pacemaker-contr; do
  process=/proc/$(pgrep -o -x "${daemon#*:}")
  awk -v name="${daemon%:*}" -v size="$1" '{ print name ":_CPU_ms", size, 10 * ($14 + $15 + $16 + $17) }' "$process/stat"
  awk -v name="${daemon%:*}" -v size="$1" '/^VmHWM/ { print name ":_peak_KiB", size, $2 }' "$process/status"
done
"$0" "$1" crm_mon -1 | sed 's/^/status:_/'
