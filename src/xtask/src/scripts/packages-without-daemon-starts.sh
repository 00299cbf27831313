set -e
for tool in /usr/sbin/invoke-rc.d /usr/bin/deb-systemd-invoke; do
  [ ! -e $tool ] || mount --bind /bin/true $tool
done
exec "$0" "$@"
