set -e
if [ "$SYSTEM" ]; then
  mount --bind "$SYSTEM" "$SYSTEM"
  cd "$SYSTEM"
  mount -t proc proc proc
  mount -t tmpfs tmpfs tmp
  mount --rbind /dev dev
  mount --rbind /sys sys
  mkdir -p ".$SHARED"
  mount --bind "$SHARED" ".$SHARED"
  mount -o remount,bind,ro "$SYSTEM"
  pivot_root . mnt
  cd /
  umount -l /mnt
fi
if [ "$CONFINED" ]; then
  # In a user namespace, /proc and /sys can only be mounted while the old ones are still there.
  # With the kernel's newer calls, mount(8) would first make /sys writable, which is refused if the old one is not.
  LIBMOUNT_FORCE_MOUNT2=always mount -n -t sysfs -o ro sandbox "$CONFINED/sys"
  if [ "$CONFINED" != / ]; then
    mount -n -t proc sandbox "$CONFINED/proc"
    cd "$CONFINED"
    pivot_root . run
    cd /
    umount -n -l /run
  fi
  # Root may write to these in any namespace.
  # shellcheck disable=SC2044 # the kernel's names have no spaces
  for setting in $(find /proc/[!0-9]* -maxdepth 0 -type d -o -type f -perm /222); do
    mount -n --bind -o ro $setting $setting
  done
fi
hostname $NAME
for folder in $PRIVATE $KEPT; do
  [ -d $folder ] || { echo "$folder is missing: install the package that has it" >&2; exit 1; }
done
if [ "$KEPT" ]; then
  # One archive takes far fewer processes than creating each directory.
  missing=$(find $KEPT -type d | while read -r each; do [ -d "$DISK$each" ] || echo "${each#/}"; done)
  [ -z "$missing" ] || echo "$missing" | tar -c -C / --no-recursion --numeric-owner -T - | tar -xp -C "$DISK"
fi
for folder in $KEPT; do mount --bind "$DISK$folder" $folder; done
for folder in $PRIVATE; do mount -t tmpfs -o mode=755 sandbox $folder; done
chmod 1777 /dev/shm
mkdir -p /etc/corosync/uidgid.d /run/lock
[ ! -e /proc/sysrq-trigger ] || mount --bind /dev/null /proc/sysrq-trigger
ip link set lo up
echo ready
# The host must outlive a signal to all its processes.
while :; do sleep 3600 & wait $! || :; done
