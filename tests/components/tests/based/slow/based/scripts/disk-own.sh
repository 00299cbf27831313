set -e
user=$(id -u hacluster) group=$(getent group haclient | cut -d: -f3)
mount -t tmpfs -o size=128k,mode=750,uid=$user,gid=$group cib /var/lib/pacemaker/cib
