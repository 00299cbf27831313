# For tests: fails unless this host has only stubs and only the playground's network. It sends no packet.
expect() {
  found=$(printf '%s\n' "$3" | sort -u | xargs)
  [ "$found" = "$2" ] || { echo "$1: expected '$2', found '$found'" && exit 1; }
}

expect interfaces 'e0 lo' "$(ip -brief link show up | sed 's/[@ ].*//')"
expect veths e0 "$(ip -brief link show type veth | cut -d @ -f 1)"
expect 'IPv4 routes' 10.77.0.0/24 "$(ip -4 route | cut -d ' ' -f 1)"
expect gateways '' "$(ip route show table all | grep -e via -e default)"
expect 'block devices' '' "$(find /dev -type b)"

expect 'resource agents' /playground/agent "$(realpath /usr/lib/ocf/resource.d/*/*)"
expect 'fence agents' /playground/fence "$(realpath /usr/sbin/fence_*)"
expect 'other agents' '' "$(ls -d /etc/init.d/* /run/dbus /run/systemd /usr/sbin/pacemaker-remoted 2>/dev/null)"
expect 'TCP sockets' '' "$(ss -Htan | grep -v 127.0.0.1:)"
