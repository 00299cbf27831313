crm_standby --update on
crm_resource --wait --timeout 300s
apt-get purge -qy 'systole-*'
