# Runs the script $2 as the user with the id $3, with the installation $1, for at most $4 seconds. It needs its own mount namespace.
# nobody may lack access to the checkout. The marker stands for a real cluster's file.
mount --bind "$1" /mnt
mount -t tmpfs tmpfs /tmp
mount -t tmpfs tmpfs /var/lib/pacemaker
touch /var/lib/pacemaker/marker
cp -r /mnt/usr/share/systole/examples /tmp/home
chown -R nobody /tmp/home /var/lib/pacemaker
cd /tmp/home

# $5 is a line for subuid(5) and subgid(5). It only applies in this namespace.
if [ -n "$5" ]; then
  mkdir /tmp/home/.ids
  echo "$5" >/tmp/home/.ids/range
  mount --bind /tmp/home/.ids/range /etc/subuid
  mount --bind /tmp/home/.ids/range /etc/subgid
fi

exec setpriv --reuid="$3" --regid="$3" --clear-groups env -i HOME=/tmp/home PATH=/mnt/usr/bin:/usr/bin:/bin \
  LD_LIBRARY_PATH="$(dirname /mnt/usr/lib/*/libcpg.so)" timeout "$4" bash -exo pipefail -c "$2"
