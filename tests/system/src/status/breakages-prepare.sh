# Gives a host what the services need. $0 is the directory that all hosts share.
set -e
mkdir -p /run/data /run/site/logs
install -d -o postgres /run/postgresql
ip link add front up type veth peer name switch
ip link set switch up
cp /bin/sleep /run/shopd
ln -s "$0/disk" /run/disk
cat > /run/site/nginx.conf <<'END'
pid /run/nginx.pid;
error_log /run/site/logs/error.log;
events {}
http {
  access_log off;
  server { listen 80; location / { return 200 "page\n"; } }
}
END

# what cibsecret would store
secrets=/var/lib/pacemaker/lrm/secrets/shop
mkdir -p $secrets
echo 86421357 > $secrets/cmdline_options
printf 86421357 | md5sum | cut -d' ' -f1 > $secrets/cmdline_options.sign

[ -e "$0/disk" ] || mkfs.ext4 -q "$0/disk" 128M
