set -e
mknod /dev/loop-control c 10 237
device=$(losetup --find | cut -d' ' -f1)
mknod -m 660 $device b 7 ${device#/dev/loop}
chgrp disk $device
truncate -s 4M /run/disk
losetup $device /run/disk
# shellcheck disable=SC2064 # the value of this moment is meant
trap "losetup -d $device" EXIT
sbd -d $device -1 7 -4 14 create
echo SBD_DEVICE=$device > /etc/default/sbd
echo 'CLUSTER_STATUS_OPTIONS="--socket /run/cluster-status/page"' > /etc/default/cluster-status
mkdir /etc/systemd/system/cluster-status.service.d
printf '[Service]\nExecStartPre=/bin/sh -c "! dd if=%s count=0"\n' $device > /etc/systemd/system/cluster-status.service.d/try.conf
mkdir /etc/systemd/system/cluster-status-sbd.service.d
printf '[Service]\nExecStartPre=/bin/sh -c "! dd if=/dev/null of=%s conv=notrunc"\n' $device > /etc/systemd/system/cluster-status-sbd.service.d/try.conf
systemctl daemon-reload
systemctl start cluster-status
get() { curl -sS --noproxy '*' --retry 20 --retry-delay 1 --retry-all-errors --unix-socket /run/cluster-status/page http://localhost$1; }
get /metrics | grep 'sbd_timeouts{.*type="watchdog"} 7'
get /metrics | grep -x 'ha_cluster_journal_stored 1'
get / | grep -q 'does not run on this node'
# A device that is configured later needs no restart, and the reader ends with the service.
ln -s $device /dev/later
echo SBD_DEVICE=/dev/later > /etc/default/sbd
until get /metrics | grep 'sbd_timeouts{.*/dev/later.*type="watchdog"} 7'; do sleep 1; done
systemctl restart cluster-status
get /metrics | grep 'sbd_timeouts{.*type="watchdog"} 7'
systemctl stop cluster-status
while systemctl is-active cluster-status-sbd.service cluster-status-sbd.socket; do sleep 1; done
# The timer is off until the user enables it, and its service is skipped while the cluster is stopped.
test -s /usr/share/cluster-status/schema.json
for name in mariadb postgresql redis; do test -x /usr/libexec/cluster-status/$name; done
[ "$(systemctl is-enabled cluster-status-verify.timer)" = disabled ]
systemctl start cluster-status-verify.timer cluster-status-verify.service
