# Makes a virtual host look like a machine at the beginning of the guide. $0 is an archive for apt, and $1 is Systole's repository.

cp -r "$1" /srv/systole

# The host has no network to Debian's archive. What the guide does not install for fencing must be missing.
find /var/lib/apt/lists /etc/apt/sources.list.d -type f -delete
echo "deb [trusted=yes] file:$0 ./" > /etc/apt/sources.list
apt-get update -q -o APT::Sandbox::User=root
dpkg --purge --force-depends fence-agents ipmitool corosync-qdevice corosync-qnetd

# The hosts have no sshd. The test delivers what this `scp -p FILE HOST:PATH` leaves.
printf '%s\n' '#!/bin/sh' 'cp -p "$2" /run/scp-file && echo "$3" > /run/scp-target' > /usr/local/bin/scp
chmod 755 /usr/local/bin/scp
