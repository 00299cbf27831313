for folder in etc usr var; do
  mkdir -p /run/overlay/$folder/changes /run/overlay/$folder/work
  mount -t overlay overlay -o lowerdir=/$folder,upperdir=/run/overlay/$folder/changes,workdir=/run/overlay/$folder/work /$folder
done
find /etc/corosync /var/lib/corosync /var/lib/pacemaker -type f -delete
install -d -o hacluster -g haclient -m 750 /run/crm
