crm_attribute --name stonith-enabled --update false
crm configure primitive address ocf:heartbeat:IPaddr2 params ip=$0 cidr_netmask=24 op monitor interval=5s
crm_resource --wait
