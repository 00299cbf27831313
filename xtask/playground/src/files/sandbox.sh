# Gives this mount namespace a root in memory: this machine's system, copy-on-write, with Systole installed over it.
stage=$1 project=$2 features=$3
shift 3
umask 022

mount -t tmpfs sandbox /dev/shm
cd /dev/shm
mkdir root
mount -t tmpfs -o mode=755 sandbox root
for directory; do
  if [ -L /$directory ]; then
    cp -P /$directory root
  elif [ -d /$directory ]; then
    mkdir $directory $directory.work root/$directory
    mount -t overlay sandbox -o nodev,lowerdir=/$directory,upperdir=$directory,workdir=$directory.work root/$directory
  fi
done

# The nodes get no disks and no watchdog.
cd root
mkdir -p dev/pts dev/shm mnt old playground proc root run stage sys
mkdir -m 1777 tmp
for device in full null random tty urandom zero; do
  touch dev/$device
  mount --bind -o ro /dev/$device dev/$device
done
mount -t devpts -o newinstance,ptmxmode=666 sandbox dev/pts
ln -s pts/ptmx dev/ptmx
cp -P /dev/fd /dev/stdin /dev/stdout /dev/stderr dev
mount -t proc sandbox proc
mount --bind -o ro "$project" mnt
mount --bind -o ro "$stage" stage

# Files are only changed after this, when no symbolic link can lead back to this machine.
pivot_root . old
cd /
umount --lazy /old

mkdir -p "${features%/*}" /var/lib/cluster-status
[ -e "$features" ] || pacemakerd --features >"$features"
cp -dR --remove-destination /stage/usr/bin /stage/usr/include /stage/usr/lib /stage/usr/sbin /stage/usr/share /usr
cp /stage/etc/ld.so.conf.d/* /etc/ld.so.conf.d
ldconfig
umount /stage
rmdir /old /stage

rm -f /etc/resolv.conf
ln -sf /playground/fence /usr/sbin/fence_playground
cp -R /mnt/docs/examples /root
printf '%s\n' "PS1='\\h# '" >/root/.bashrc
install -m 666 /dev/null /var/log/alerts.log
