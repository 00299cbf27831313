crm_standby --update on
crm_resource --wait
apt-get purge -qy 'systole-*'
