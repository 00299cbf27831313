# Runs on a virtual host, and boots User-Mode Linux there. The arguments are the directories with the images, with the host's disks
# and with what the cluster shares, and a CPU.
images=$1 disks=$2 shared=$3 cpu=$4
name=$(hostname)
cd "$disks"
[ -e "$shared/corosync" ] || cp -r /etc/corosync "$shared"

# The kernel's command line can't have every path.
ln -s "$images" /run/images
ln -s "$shared" /run/shared
truncate --size 256M own ../shared

# No disk is locked ("c"): after a reset, a dying thread of the old kernel may still hold the lock.
set -- mem=512M umid="$name" uml_dir=/run hostfs=/run/shared/,append con=null ssl=null con0=null,fd:1 \
  ubd0c=root.cow,/run/images/root ubd1c=var.cow,/run/images/var ubd2c=own ubd3c=../shared

# Commands have a network of their own, which no fault affects.
ip tuntap add commands mode tap
ip address add 10.78.0.1/30 dev commands
ip link set commands up
set -- "$@" eth0=tuntap,commands,02:00:00:02:00:00

# The new kernel takes the host's place on each of its networks.
number=0 addresses=
for device in $(ip -brief link | grep -o '^e[0-9]*'); do
  number=$((number + 1))
  addresses=$addresses$(ip -brief -4 address show "$device" | awk '{ print $3 }'),
  ip address flush "$device"
  ip tuntap add "tap$number" mode tap
  ip link add "bridge$number" up type bridge
  ip link set "$device" master "bridge$number"
  ip link set "tap$number" up master "bridge$number"
  set -- "$@" "eth$number=tuntap,tap$number,$(printf 02:00:00:01:%02x:%02x $number "${name#n}")"
done

# Unlike Debian's usual kernel, this one limits real-time priorities by cgroup, has a driver that takes /dev/watchdog, and can't
# turn a watchdog off.
set -- "$@" cgroup_disable=cpu initcall_blacklist=harddog_miscdev_init softdog.nowayout=0

# The kernel traces its processes, which is three times as fast if all are on one CPU.
TMPDIR=/dev/shm setsid taskset --cpu-list "$cpu" /run/images/linux "$@" root=/dev/ubda rw audit=0 selinux=0 init=/usr/local/sbin/init \
  name="$name" addresses="$addresses" quiet loglevel=7 printk.time=1 >> "$shared/$name.console.log" 2>&1 &
