crm_standby --update on
crm_resource --wait --timeout 300s
systemctl stop pacemaker corosync
