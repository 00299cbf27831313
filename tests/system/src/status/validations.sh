# Validates Debian's agents with `verify` ($0) on a virtual node, and fails if that changes a file or the CIB.
# None of these agents contacts another host.
set -eu
cp "$0" /run/cluster-status

# From here on, this shell's writes to the system's directories end up below /run, where they are easy to find.
for directory in /etc /opt /root /srv /tmp /usr/local /var; do
  mkdir -p "/run/upper$directory" "/run/work$directory"
  chmod --reference="$directory" "/run/upper$directory"
  mount -t overlay overlay -o "lowerdir=$directory,upperdir=/run/upper$directory,workdir=/run/work$directory" "$directory"
done

mkdir /run/site
cd /run/site
install -d -o postgres db
echo 15 > db/PG_VERSION
touch db/postgresql.conf empty.conf
echo 'pidfile /run/site/ldap/slapd.pid' > slapd.conf
echo 'pid /run/site/nginx.pid; error_log /run/site/nginx.log; events {} http { server { listen 8080; } }' > nginx.conf
printf 'PidFile /run/site/apache/pid\nListen 8081\n' > apache.conf

# /bin/true replaces the daemons that a validation only looks for.
cat > agents <<'END'
heartbeat pgsql pgctl=/bin/true psql=/bin/true pgdata=/run/site/db rep_mode=slave master_ip=127.0.0.1
heartbeat nginx configfile=/run/site/nginx.conf status10url=http://localhost/
heartbeat slapd slapd=/bin/true ldapsearch=/bin/true config=/run/site/slapd.conf user=nobody
heartbeat anything binfile=/bin/sleep logfile=/run/site/logs/app.log
heartbeat apache httpd=/bin/true configfile=/run/site/apache.conf
heartbeat mysql binary=/bin/true client_binary=/bin/true config=/run/site/empty.conf datadir=/run/site user=nobody group=nogroup
heartbeat redis bin=/bin/true client_bin=/bin/true config=/run/site/empty.conf user=nobody
heartbeat named named=/bin/true rndc=/bin/true host=/bin/true named_config=/run/site/empty.conf named_user=nobody
heartbeat dhcpd binary=/bin/true config=/run/site/empty.conf user=nobody chrooted=false
heartbeat rsyncd binpath=/bin/true conffile=/run/site/empty.conf
heartbeat rsyslog rsyslog_binary=/bin/true configfile=/run/site/empty.conf
heartbeat proftpd binary=/bin/true conffile=/run/site/empty.conf
heartbeat vsftpd binpath=/bin/true conffile=/run/site/empty.conf
heartbeat varnish binary=/bin/true config=/run/site/empty.conf
heartbeat dovecot binary=/bin/true config_file=/run/site/empty.conf
heartbeat zabbixserver binary=/bin/true config=/run/site/empty.conf pid=/run/site/zabbix/pid
heartbeat Filesystem device=none directory=/run/site/mount fstype=tmpfs
heartbeat symlink link=/run/site/link target=/run/site/db
heartbeat IPaddr2 ip=192.0.2.1 nic=lo cidr_netmask=32
heartbeat Route destination=192.0.2.0/24 device=lo
heartbeat ethmonitor interface=lo
heartbeat iface-vlan vlan_interface=lo vlan_id=7
heartbeat portblock protocol=tcp portno=8082 action=block
heartbeat Delay
heartbeat Dummy
heartbeat Stateful
heartbeat NodeUtilization
pacemaker attribute
pacemaker ClusterMon
pacemaker HealthCPU
pacemaker HealthIOWait
pacemaker SysInfo
END

# The cluster neither probes nor starts them.
crm_attribute --name enable-startup-probes --update false
crm_attribute --name stop-all-resources --update true
while read -r provider agent parameters; do
  echo "<primitive id='$agent' class='ocf' provider='$provider' type='$agent'><instance_attributes id='$agent-all'>"
  for pair in $parameters; do echo "<nvpair id='$agent-${pair%%=*}' name='${pair%%=*}' value='${pair#*=}'/>"; done
  echo '</instance_attributes></primitive>'
done < agents | { echo '<resources>'; cat; echo '</resources>'; } | cibadmin --replace --scope resources --xml-pipe
crm_resource --wait

# The only files that verify writes are its own.
touch /var/lib/pacemaker/cluster-status-verify
describe_node() {
  find /run /dev/shm \( -path /run/work -o -path /run/crm -o -name 'qb-*' -o -name cluster-status-verify \
    -o -name cluster-status-defects \) -prune -o -type d -printf '%p %m %u %g\n' -o -printf '%p %m %u %g %s %C@\n' | sort
  cibadmin --query
}
differences() { describe_node | diff /dev/fd/3 - 3<<END
$before
END
}

before=$(describe_node)
said=$(/run/cluster-status verify) || [ $? -le 2 ]
echo "$said" >&2
differences >&2

# The validations have really run.
passed=$(echo "$said" | grep '^  no defect found')
for agent in pgsql nginx slapd anything; do echo "$passed" | grep -qw $agent; done
[ "$(echo "$said" | grep -cE '^  no defect found|validation fails|sandbox withholds')" -ge 30 ]

# Without the sandbox, each of these four changes the node.
for agent in pgsql nginx slapd anything; do
  before=$(describe_node)
  crm_resource --validate=10 --resource $agent
  differences | grep /run/site/
done
