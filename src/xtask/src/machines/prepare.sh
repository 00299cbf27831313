# Debian's kernel has the drivers for the watchdog, DRBD and DLM. The machines have no network, so some packages are kept as files.
printf '#!/bin/sh\nexit 101\n' > usr/sbin/policy-rc.d
chmod 755 usr/sbin/policy-rc.d
DEBIAN_FRONTEND=noninteractive unshare --mount --pid --fork sh -ec 'mount -t proc proc proc; mount --rbind /dev dev; exec chroot . sh -ec "$0"' '
others="dlm-controld corosync-qdevice corosync-notifyd booth booth-pacemaker"
apt-get update
apt-get install -y --no-install-recommends systemd-sysv udev dbus iproute2 procps psmisc kmod bzip2 libqb-tools linux-image-amd64 corosync pacemaker \
  pacemaker-cli-utils resource-agents crmsh pcs sbd drbd-utils corosync-qnetd heartbeat $others
mkdir root/others root/replaced
(cd root/others; apt-get download $others)
cd root/replaced
apt-get download $(dpkg-query --show --showformat "\${source:Package} \${Package}\n" | sed -nE "s/^(corosync|pacemaker) //p" |
  grep -vE "^pacemaker-(common|resource-agents)|notifyd")'
rm usr/sbin/policy-rc.d
cat > etc/systemd/system/trial.service <<'END'
[Unit]
Description=Runs the script that the machine got
After=network.target
[Service]
Type=oneshot
ExecStart=/bin/sh -c 'modprobe qemu_fw_cfg; exec /bin/sh /sys/firmware/qemu_fw_cfg/by_name/opt/script/raw'
[Install]
WantedBy=multi-user.target
END
ln -s ../trial.service etc/systemd/system/multi-user.target.wants/trial.service
for unit in corosync pacemaker pcsd dlm booth heartbeat; do rm -f etc/systemd/system/*.wants/$unit*; done
cp boot/vmlinuz-* boot/vmlinuz.new
cp boot/initrd.img-*-amd64 boot/initrd.new
rm -f boot/*-amd64 boot/*.dpkg-bak vmlinuz* initrd.img*
mv boot/vmlinuz.new boot/vmlinuz
mv boot/initrd.new boot/initrd.img
