# Makes a virtual host a node of the lab, after each boot. Runs on that host.
# $1: the node's name; $2: the cluster's folder; $3: the result of prepare.sh; $4: the host's corosync.
set -e
name=$1
cluster=$2
tools=$3

hostname "$name"
mount --bind "$cluster/hosts" /etc/hosts
mount -t overlay overlay -o "lowerdir=$tools/init.d:/etc/init.d" /etc/init.d
# with this file, the lab configures an alert
install -m 755 /usr/share/pacemaker/alerts/alert_file.sh.sample /var/lib/pacemaker/notify.sh

# By default, a long token makes links come up later than the lab's dc-deadtime.
sed -i -e 's/\tname: n/\tname: node/' -e 's/to_syslog: no/to_syslog: yes/' \
  -e 's/^totem {/&\n\tinterface {\n\t\tlinknumber: 0\n\t\tknet_ping_interval: 200\n\t\tknet_ping_timeout: 2500\n\t}/' \
  /etc/corosync/corosync.conf

# The host needs a /dev of its own for its /dev/log.
mkdir -p /run/lab/dev
mount -t tmpfs -o mode=755 tmpfs /run/lab/dev
cd /dev
cp -a null zero full random urandom fd stdin stdout stderr /run/lab/dev
mkdir /run/lab/dev/shm
mount --bind shm /run/lab/dev/shm
cd /
mount --move /run/lab/dev /dev
setsid /usr/bin/python3 -I "$(dirname "$0")/syslogd.py" "$cluster/syslog" > /dev/null 2>&1 &
until [ -S /dev/log ]; do sleep 0.1; done

# `enter` runs each command with these settings.
cat > /run/lab/environment <<END
export PATH=/usr/sbin:/usr/bin:/sbin:/bin TZ=UTC LC_ALL=C HOME=/run/home
export LD_LIBRARY_PATH='$LD_LIBRARY_PATH' LAB_COROSYNC='$4'
END
echo "$(realpath "$cluster")/$name" > /run/lab/node
