cd /run/system
mount -t overlay overlay -o lowerdir="$0",upperdir=changes,workdir=work root
cd root
mount -t proc proc proc
mount --bind proc/sys proc/sys
mount -o remount,ro,bind proc/sys
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup || { mount -t tmpfs tmpfs sys/fs/cgroup; mount -t cgroup2 cgroup2 sys/fs/cgroup; }
for folder in dev run tmp; do mount -t tmpfs -o mode=755 tmpfs $folder; done
chmod 1777 tmp
for device in null zero full random urandom tty; do touch dev/$device; mount --bind /dev/$device dev/$device; done
mkdir -m 1777 dev/shm
mkdir dev/pts
mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
ln -s pts/ptmx dev/ptmx
if mkdir ../booted; then
  hostname > etc/hostname
  rm -f etc/systemd/system/*.wants/* etc/systemd/system/*.requires/*
  find var/lib/corosync var/lib/pacemaker var/log/pacemaker -type f -delete
  rm -rf var/lib/cluster-status
  cp -a /etc/corosync/. etc/corosync
fi
pivot_root . mnt
umount --lazy /mnt
exec env -i container=systole /sbin/init
