# Follows the advice in aisd's log, which is $log.

follow 'if it is down, run: ' 'corosync-quorumtool -e 1' cat "${log:?}"
