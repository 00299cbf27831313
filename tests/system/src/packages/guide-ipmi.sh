# Simulates the IPMI controllers of n1 and n2 on this host, with the simulator below the folder $0.
# /run/ipmi/NODE/power says whether a node is on. The test switches the node when it finds a file `request`, and then removes it.

mkdir /run/ipmi
cat > /run/ipmi/control <<'END'
#!/bin/sh
cd "$1"
case "$2 $3" in
'get power') echo "power:$(cat power)" ;;
'set power') echo "$4" > new && mv new request ;;
*) exit 1 ;;
esac
END
chmod 755 /run/ipmi/control
LD_LIBRARY_PATH=$(echo "$0"/simulator/usr/lib/*-linux-gnu)
export LD_LIBRARY_PATH
device=$(ip -oneline address show to 10.77.0.0/24 | awk '{ print $2; exit }')
for number in 1 2; do
  mkdir /run/ipmi/n$number
  cd /run/ipmi/n$number
  ip address add 10.77.0.1$number/24 dev "$device"
  echo 1 > power
  cat > settings <<END
name "n$number"
set_working_mc 0x20
startlan 1
  addr 10.77.0.1$number 623
  priv_limit admin
  allowed_auths_admin md5
  guid 0000000000000000000000000000000$number
endlan
chassis_control "/run/ipmi/control $PWD"
user 2 true "admin" "secret" admin 10 md5
END
  printf '%s\n' 'mc_setbmc 0x20' 'mc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02' 'mc_enable 0x20' > commands
  "$0/simulator/usr/bin/ipmi_sim" -n -c settings -f commands -s . > log 2>&1 &
done
