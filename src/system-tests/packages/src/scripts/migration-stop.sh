crm_standby --update on
crm_resource --wait
systemctl stop pacemaker corosync
