# n3 is reset by its watchdog twice: because others fence it, and because it loses contact
if [ $boots = 1 ]; then
  dpkg -i /root/target/deb/*.deb > /run/dpkg || echo "failed: dpkg"
  cat > /etc/default/sbd <<END
SBD_PACEMAKER=yes
SBD_STARTMODE=always
SBD_DELAY_START=no
SBD_WATCHDOG_DEV=/dev/watchdog
SBD_WATCHDOG_TIMEOUT=10
SBD_TIMEOUT_ACTION=flush,reboot
END
  sync
fi
modprobe i6300esb
systemctl start corosync pacemaker
if [ $id != 1 ]; then
  if [ $id$boots = 32 ]; then
    check "all nodes are online" online
    sleep 20
    ip link set $device down
  fi
  exit
fi
check "sbd runs with Systole" 'systemctl is-active sbd'
check "all nodes are online" online
crm configure property stonith-watchdog-timeout=25s
crm configure primitive dummy ocf:pacemaker:Dummy
crm configure location prefer dummy 100: n3
check "n3 runs a resource" 'crm_resource -r dummy --locate | grep n3'
check "n3 is fenced" 'stonith_admin --reboot n3 --timeout 90'
check "its resource runs elsewhere" 'crm_resource -r dummy --locate | grep "n[12]"'
check "n3 has started again" 'online && crm_resource -r dummy --locate | grep n3'
check "n3 loses contact" '! online'
check "its resource runs elsewhere" 'crm_resource -r dummy --locate | grep "n[12]"'
check "n3 has started again" online
echo 'done'
