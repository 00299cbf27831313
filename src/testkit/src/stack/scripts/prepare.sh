set -e
cd "$0"
mkdir -p /run/crm /run/resource-agents /run/home
chown hacluster:haclient /run/crm
chmod 750 /run/crm
mount -t overlay overlay -o lowerdir=agents:/usr/sbin /usr/sbin
