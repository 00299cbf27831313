attrd_updater -n soak-$0 -U $1
crm_attribute -t crm_config -n soak-$0 -v $1
cibadmin -Q
corosync-cmapctl
corosync-quorumtool -s
corosync-cpgtool
corosync-cfgtool -s
stonith_admin --history '*'
crm_node --list
crmadmin --pacemakerd
! pidof cluster-status || curl --silent --retry 5 --retry-connrefused http://127.0.0.1:9665/metrics
