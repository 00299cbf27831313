# Makes the images of a member in the directory $1, from the system $2. Runs in its own namespaces, and leaves the system as it is.
# The system $3 has the kernel, and $4 has the programs for its boot. $5 has Systole's packages, which are installed if $6 is true.
images=$1 system=$2 with_kernel=$3 programs=$4 packages=$5 is_systole=$6
rm -rf "$images"
mkdir -p "$images/tree"
cd "$images"
cp "$with_kernel/usr/bin/linux.uml" linux
mount -t tmpfs tmpfs tree
cd tree
mkdir lower changes work root
mount --bind "$system" lower
mount -t overlay overlay -o lowerdir=lower,upperdir=changes,workdir=work root
cd root

mkdir -p shared root/target/deb usr/lib/modules
tar -C "$packages" --exclude apt --exclude dbgsym -c . | tar -C root/target/deb -x
if $is_systole; then
  mount -t proc proc proc
  chroot . sh -ec 'dpkg -i /root/target/deb/*.deb'
  umount proc
fi
rm -rf usr/lib/uml
mount --bind -o ro "$with_kernel/usr/lib/uml/modules" usr/lib/modules
cp "$programs"/* usr/local/sbin
for number in 1 2 3; do echo "10.77.0.$number n$number"; done >> etc/hosts
echo '127.0.0.1 localhost' >> etc/hosts

# Each process is slow to start, so only what the tests need runs at boot.
rm -f etc/systemd/system/*.wants/* etc/systemd/system/*.requires/* usr/lib/systemd/system-generators/*
for unit in getty.target timers.target systemd-udev-trigger.service systemd-logind.service ldconfig.service modprobe@.service \
  systemd-binfmt.service systemd-modules-load.service systemd-random-seed.service systemd-sysusers.service systemd-hwdb-update.service \
  systemd-update-utmp.service systemd-update-utmp-runlevel.service systemd-firstboot.service; do
  ln -sf /dev/null etc/systemd/system/$unit
done
cat > etc/systemd/system/commands.service <<END
[Service]
ExecStart=/usr/local/sbin/serve-commands
OOMPolicy=continue
END
ln -s ../commands.service etc/systemd/system/multi-user.target.wants

# The console's log outlives a power loss.
echo ForwardToConsole=yes >> etc/systemd/journald.conf

mke2fs -q -t ext4 -b 4096 -E lazy_itable_init=0 -d var "$images/var" 400M
rm -r var/*
mke2fs -q -t ext4 -E lazy_itable_init=0 -d . "$images/root" 2G
