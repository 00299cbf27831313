# Gives a virtual host that has just booted its own files for Heartbeat.
# Arguments: the host's disk, this machine's namespace of processes, and the folders that the host keeps on its disk.
set -e
disk=$1 machine=$2
shift 2

# Heartbeat and its scripts reset a node that is in trouble. In its own namespace of processes, reboot(2) only ends that
# namespace. The other ways to a reset are files.
[ "$(readlink /proc/self/ns/pid)" != "$machine" ] || { echo "the host has this machine's processes" >&2; exit 1; }
for file in /proc/sysrq-trigger /dev/watchdog*; do
  [ ! -e "$file" ] || mount --bind /dev/null "$file"
done

for folder; do
  if [ ! -d "$disk$folder" ]; then
    cp -a --parents "$folder" "$disk"
    case $folder in
      /etc/ha.d) rm -f "$disk$folder/ha.cf" "$disk$folder/authkeys" "$disk$folder/haresources" ;;
      /var/*) find "$disk$folder" ! -type d -delete ;;
    esac
  fi
  mount --bind "$disk$folder" "$folder"
done

# Not every file system can be the upper layer, so that is in memory, and is filled from the disk.
mkdir -p "$disk/usr" /run/usr/work
cp -a "$disk/usr" /run/usr/changes
mount -t overlay overlay -o lowerdir=/usr,upperdir=/run/usr/changes,workdir=/run/usr/work /usr

install -d -m 750 -o hacluster -g haclient /run/heartbeat /run/heartbeat/ccm /run/heartbeat/crm /run/heartbeat/dopd /run/crm
install -d -m 1755 /run/resource-agents
touch /var/lib/heartbeat/log
chmod 666 /var/lib/heartbeat/log
