mount -t proc proc "$0/proc"
mount --rbind /dev "$0/dev"
exec chroot "$0" sh -ec '
printf "#!/bin/sh\nexit 101\n" > /usr/sbin/policy-rc.d
chmod 755 /usr/sbin/policy-rc.d
apt-get update
apt-get install -y --no-install-recommends "$@"
cd /var/cache/apt/archives
apt-get download pacemaker-remote pacemaker-dev
dpkg-deb --fsys-tarfile pacemaker-remote_*.deb | tar -xC / ./usr/sbin/pacemaker-remoted
dpkg-deb --fsys-tarfile pacemaker-dev_*.deb | tar -xC / ./usr/include
apt-get clean' sh "$@"
