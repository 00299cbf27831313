# Installs upstream's cluster in a new system. The members reach no mirror, so some packages are kept as files.
printf '#!/bin/sh\nexit 101\n' > usr/sbin/policy-rc.d
chmod 755 usr/sbin/policy-rc.d
DEBIAN_FRONTEND=noninteractive unshare --mount --pid --fork sh -ec 'mount -t proc proc proc; mount --rbind /dev dev; exec chroot . sh -ec "$0"' '
others="dlm-controld corosync-qdevice corosync-notifyd booth booth-pacemaker"
grep -q ^13 /etc/debian_version && kernel=user-mode-linux
apt-get update
apt-get install -y --no-install-recommends -o Dpkg::Options::=--force-unsafe-io systemd-sysv udev dbus iproute2 procps psmisc kmod bzip2 \
  libqb-tools corosync pacemaker pacemaker-cli-utils resource-agents crmsh pcs sbd drbd-utils corosync-qnetd heartbeat gfs2-utils \
  lvm2 lvm2-lockd $others $kernel
mkdir root/others root/replaced
(cd root/others; apt-get download $others)
cd root/replaced
apt-get download $(dpkg-query --show --showformat "\${source:Package} \${Package}\n" | sed -nE "s/^(corosync|pacemaker) //p" |
  grep -vE "^pacemaker-(common|resource-agents)|notifyd")'
rm usr/sbin/policy-rc.d
