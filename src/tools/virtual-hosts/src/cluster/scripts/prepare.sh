set -e
cd "$0"
mkdir -p /run/crm /run/resource-agents /run/home
chown hacluster:haclient /run/crm
chmod 750 /run/crm
mount -t overlay overlay -o lowerdir=agents:/usr/sbin /usr/sbin
while [ $# -gt 0 ]; do
  mount --bind "$1" "$2"
  shift 2
done
