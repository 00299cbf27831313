corosync-quorumtool -s
corosync-cpgtool
corosync-cmapctl totem.cluster_name
cibadmin --query
ldconfig --print-cache
