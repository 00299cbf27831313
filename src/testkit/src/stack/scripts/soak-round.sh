attrd_updater -n soak-$0 -U $1
crm_attribute -t crm_config -n soak-$0 -v $1
cibadmin -Q
corosync-cmapctl
corosync-quorumtool -s
corosync-cpgtool
corosync-cfgtool -s
