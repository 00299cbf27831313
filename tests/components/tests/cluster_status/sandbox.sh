# Runs `verify` ($0) with an agent whose validation tries to change its virtual host. It follows verify.sh.
cat > /usr/lib/ocf/resource.d/test/Busy <<'END'
#!/bin/sh
[ "$1" = meta-data ] && exec echo '<resource-agent><actions><action name="validate-all"/></actions></resource-agent>'
attrd_updater --private --name ready --update 2
cibadmin --delete --xml-text '<primitive id="busy"/>'
bash -c 'echo hello > /dev/udp/127.0.0.1/9' && exit 1
ip address add 192.0.2.1/32 dev lo
echo 33 > /proc/sys/net/ipv4/ip_default_ttl
hostname other
kill "$(cat /run/site/pid)"
echo text > /run/site/device && exit 1
echo text > /run/site/bound
setsid sleep 777 > /dev/null 2>&1 &

# It sees the host and its own changes.
set -e
rm /run/site/old
chown nobody /run/site
su -s /bin/sh nobody -c 'mkdir /run/site/new'
touch '/run/site/odd, name:/new'
ip -o link | grep -q LOWER_UP
END
chmod +x /usr/lib/ocf/resource.d/test/Busy
cibadmin --create --scope resources --xml-text '<primitive id="busy" class="ocf" provider="test" type="Busy"/>'

mkdir -p '/run/site/odd, name:'
mount -t tmpfs tmpfs '/run/site/odd, name:'
touch /run/site/old /run/site/bound /run/site/source
mount --bind /run/site/source /run/site/bound
mknod /run/site/device c 1 3
sleep 600 > /dev/null 2>&1 &
echo $! > /run/site/pid

describe_host() {
  ls -lR --full-time /run/site
  cibadmin --query --scope configuration
  attrd_updater --query --name ready
  ip address
  cat /proc/sys/net/ipv4/ip_default_ttl /proc/self/mountinfo
  hostname
  pgrep --full '^sleep (600|777)'
}
describe_host > /run/before
"$0" verify | grep 'no defect found *busy'
describe_host | diff /run/before -

# Without the right to create namespaces, nothing is validated.
setpriv --bounding-set -sys_admin "$0" verify | grep 'not tested *busy: .*cannot provide a sandbox'
describe_host | diff /run/before -

# A failure that the sandbox has caused is no alarm. It has no room for a copy of a large log.
yes | head --bytes 80M > /run/site/large
cp /usr/lib/ocf/resource.d/test/Busy /run/Busy
sed -i '3,$c echo >> /run/site/large' /usr/lib/ocf/resource.d/test/Busy
"$0" verify | grep 'not tested *busy: .*sandbox withholds'
rm /run/site/large
cp /run/Busy /usr/lib/ocf/resource.d/test/Busy
echo 'cibadmin --query' >> /usr/lib/ocf/resource.d/test/Busy
"$0" verify | grep 'not tested *busy: .*sandbox withholds'

# The administrator's test runs only if nobody else can change it, also by way of a link.
mkdir /run/upper /run/overlay /run/own /run/open
mount -t overlay overlay -o lowerdir=/etc,upperdir=/run/upper,workdir=/run/overlay /etc
mkdir -p /etc/cluster-status.tests
printf '#!/bin/sh\necho "$OCF_RESOURCE_INSTANCE is $RESOURCE_ROLE"; exit 2\n' > /run/own/test
chmod 755 /run /run/own/test
ln -s /run/own/test /run/open/link
ln -s /run/open/link /etc/cluster-status.tests/busy
"$0" verify | grep 'broken *busy: busy is Stopped'
for path in /run/own/test /run/own /run/open /etc/cluster-status.tests; do
  for change in 'chmod g+w' 'chown nobody'; do
    $change $path
    "$0" verify | grep 'not tested *busy: .*other than root'
    chmod g-w $path
    chown root $path
  done
done
