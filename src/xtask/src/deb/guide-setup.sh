# Makes a virtual host look like a machine at the beginning of the guide. The arguments are Systole's packages.

mkdir /root/systole
cp "$0" "$@" /root/systole

# The host has no network to Debian's archive, so apt must be content with what is installed.
find /var/lib/apt/lists -type f -delete

# The hosts have no IPMI controllers. This agent confirms that a node is off if it is, and cannot turn one off.
mkdir -p /tmp/agents/DEBIAN /tmp/agents/usr/sbin
printf '%s\n' 'Package: fence-agents' 'Version: 99' 'Architecture: all' 'Maintainer: none' 'Description: stand-in' \
  > /tmp/agents/DEBIAN/control
cat > /tmp/agents/usr/sbin/fence_ipmilan <<'END'
#!/bin/bash
declare -A option=([action]=${2:-metadata})
[ $# -gt 0 ] || while IFS='=' read -r name value; do [ -z "$name" ] || option[$name]=$value; done
case ${option[action]} in
metadata)
  echo '<?xml version="1.0"?><resource-agent name="fence_ipmilan" shortdesc="stand-in"><longdesc/><parameters>'
  for name in action ip username password lanplus; do
    echo "<parameter name='$name'><content type='string'/><shortdesc lang='en'>$name</shortdesc></parameter>"
  done
  echo '</parameters><actions><action name="reboot"/><action name="monitor"/></actions></resource-agent>' ;;
monitor) ;;
reboot) ! ping -c 1 -W 1 "${option[ip]/.0.1/.0.}" ;;
*) exit 1 ;;
esac
END
chmod 755 /tmp/agents/usr/sbin/fence_ipmilan
dpkg-deb --build /tmp/agents /tmp/agents.deb
dpkg --install --force-overwrite /tmp/agents.deb

# The hosts have no sshd. The test delivers what this `scp -p FILE HOST:PATH` leaves.
printf '%s\n' '#!/bin/sh' 'cp -p "$2" /run/scp-file && echo "$3" > /run/scp-target' > /usr/local/bin/scp
chmod 755 /usr/local/bin/scp

# Debian's packages start their daemons when they are installed.
systemctl start corosync pacemaker
