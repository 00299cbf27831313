crm_standby --update on
crm_resource --wait
systemctl restart corosync
