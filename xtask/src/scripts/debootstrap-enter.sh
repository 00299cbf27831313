# Runs a command on a copy of the sources in a Debian root, with this machine's Rust toolchain and crates. It is a copy because
# some tests boot from the root's file system, where they would not see a mount.
root=$1 project=$2 toolchain=$3 crates=$4
shift 4

mkdir -p "$root/systole" "$root/opt/rust" "$root/opt/cargo" "$crates"
find "$root/systole" -mindepth 1 -maxdepth 1 ! -name target -exec rm -rf {} +
# The files keep their exact times, so cargo rebuilds only what has changed.
tar -C "$project" --format=posix --exclude=./target --exclude-caches-all -cf "$root/sources.tar" .
tar -C "$root/systole" --no-same-owner -xf "$root/sources.tar"
rm "$root/sources.tar"
for file in /etc/hosts /etc/resolv.conf; do
  [ ! -e $file ] || cp --remove-destination $file "$root/etc"
done

mount --bind "$root" "$root"
cd "$root"
mount --bind -o ro "$toolchain" opt/rust
mount --rbind "$crates" opt/cargo
mount -t proc proc proc
mount -t tmpfs -o mode=755 tmpfs run
mount --rbind /dev dev
mount --rbind /sys sys
pivot_root . mnt

# Unless its own directory is in PATH, cargo searches that first, and finds rustup's proxies for rustfmt and clippy.
export PATH=/opt/rust/bin:/usr/sbin:/usr/bin:/sbin:/bin:/opt/cargo/bin
export HOME=/root LANG=C.UTF-8 CARGO_HOME=/opt/cargo CARGO_NET_OFFLINE=true
cd /systole
umount --lazy /mnt

# This shell stays as the first process, which reaps orphans.
"$@"
exit
