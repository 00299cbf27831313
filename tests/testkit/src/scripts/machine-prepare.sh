! mountpoint -q /run/system || umount /run/system
mkdir -p /run/system
mount -t tmpfs tmpfs /run/system
cd /run/system
mkdir changes work root
