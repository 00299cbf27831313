# Makes the images of a member in the directory $1, from the system $2. Runs in its own namespaces, and leaves the system as it is.
# The system $3 has the kernel, and $4 has the programs for its boot. $5 has Systole's packages, which are installed if $6 is true.
images=$1 system=$2 with_kernel=$3 programs=$4 packages=$5 is_systole=$6
rm -rf "$images"
mkdir -p "$images/tree"
cd "$images"

# The kernel is a program of this machine, whose C library may be too old for it. A host has this directory as /run/images.
cp "$with_kernel/usr/bin/linux.uml" linux
cp "$with_kernel"/usr/lib/x86_64-linux-gnu/ld-linux-x86-64.so.2 "$with_kernel"/usr/lib/x86_64-linux-gnu/libc.so.6 .
patchelf --set-interpreter /run/images/ld-linux-x86-64.so.2 --set-rpath /run/images linux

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

# Each process is slow to start, and each unit and link slows systemd's reloads. So only what the tests need is left.
rm -rf etc/systemd/system/*.wants etc/systemd/system/*.requires usr/lib/systemd/system-generators/*
(
  cd usr/lib/systemd/system
  find . -type l | grep -vE '/(dbus\.|kmod-static|sys-kernel-config|systemd-(journald|journal-flush|sysctl|tmpfiles-setup|udevd))' | xargs rm
  find . -type d -empty -delete
  rm -rf initrd* rescue* emergency* getty* remote-* modprobe@* ldconfig* ./*setup*.target ./*binfmt* systemd-ask-* systemd-pcr* systemd-fsck* \
    systemd-logind* systemd-modules-* systemd-sysusers* systemd-hwdb-* systemd-udev-*
  ln -s multi-user.target default.target
)
cat > usr/lib/systemd/system/commands.service <<END
[Service]
ExecStart=/usr/local/sbin/serve-commands
OOMPolicy=continue
END
ln -s ../commands.service usr/lib/systemd/system/multi-user.target.wants

# The console's log outlives a power loss.
echo ForwardToConsole=yes >> etc/systemd/journald.conf

mke2fs -q -t ext4 -b 4096 -E lazy_itable_init=0 -d var "$images/var" 400M
rm -r var/*
mke2fs -q -t ext4 -E lazy_itable_init=0 -d . "$images/root" 2G
