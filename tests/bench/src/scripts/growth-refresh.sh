# Prints the CPU time that a node's daemons need for a refresh of its $0 resources, without that of the agents.
cpu_ms() {
  for pid in $(pgrep '^(corosync$|pacemaker)'); do cat "/proc/$pid/stat" || :; done | awk '{ sum += $14 + $15 } END { print 10 * sum }'
}
before=$(cpu_ms)
crm_resource --refresh
crm_resource --wait --timeout 30min
echo "refresh:_CPU_ms $0 $(($(cpu_ms) - before))"
