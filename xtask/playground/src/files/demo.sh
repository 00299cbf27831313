#!/bin/bash
# demo.sh CHAT LIBRARIES true|false: the demo, on the client of a sandbox with two nodes. The last argument says if they run Pacemaker.
set -eo pipefail
chat=$1 libraries=$2 has_pacemaker=$3
address=10.77.0.100
export TZ=UTC LC_ALL=C HOME=/run

# show NODE EXPLANATION COMMAND...
show() {
  printf '\n%s$ %s\n  (%s)\n' "$1" "${*:3}" "$2"
  systole-sandbox run "$1" "${@:3}" | sed '/^ *$/d; s/^/    /'
}

# event LOG TEXT MEANING: prints when the surviving node has last logged a text, in seconds since the power loss.
event() {
  local time
  time=$(systole-sandbox run "$left" grep -F "$2" "/var/log/$1/$1.log" | tail -n 1 | cut -d ' ' -f 1-3)
  printf '%s %s\n' "$(date -d "$time" +%s.%N)" "$3"
}

show n1 "The votes and the quorum. With two_node, one of two nodes may continue alone." corosync-quorumtool -s
show n1 "The other node, and the link to it." corosync-cfgtool -n

printf '\n5. Running the program on both nodes. Both copies receive all lines in the same order\n'
systole-sandbox run n1 env LD_LIBRARY_PATH="$libraries" timeout 30 "$chat" alice >/run/alice &
systole-sandbox run n2 env LD_LIBRARY_PATH="$libraries" timeout 30 "$chat" bob >/run/bob
wait $!
for name in alice bob; do
  printf '\n%s printed:\n' $name
  sed 's/^/    /' /run/$name
done
[ "$has_pacemaker" = true ] || exit 0

printf '\n6. Configuring a virtual IP. The nodes already have a fence device, which cuts their power\n'
show n1 "The virtual IP, managed by Debian's agent." \
  crm configure primitive vip ocf:heartbeat:IPaddr2 params ip=$address cidr_netmask=24 op monitor interval=5s
systole-sandbox wait >/dev/null
show n1 "Pacemaker's view: both nodes are online, and one has the virtual IP." crm_mon -1
lost=$(systole-sandbox run n1 crm_resource --resource vip --locate --quiet)
if [ "$lost" = n1 ]; then left=n2; else left=n1; fi

ping -q -c 1 -w 10 $address >/dev/null
printf '\n7. A client outside the cluster pings %s, and %s answers. Now all processes of %s end at once\n' $address "$lost" "$lost"
printf '\nclient$ systole-sandbox off %s\n' "$lost"
begin=$(date +%s.%N)
systole-sandbox off "$lost" >/dev/null
until ping -q -c 1 -W 0.1 $address >/dev/null; do
  [ $SECONDS -lt 180 ] || { echo "the virtual IP did not come back" >&2; exit 1; }
done
end=$(date +%s.%N)
systole-sandbox wait >/dev/null

printf '\n8. Timeline, in seconds since the power loss\n\n'
{
  echo "$begin $lost, which has the virtual IP, loses its power"
  event corosync "A processor failed" "the token has timed out: Corosync asks which nodes still respond"
  event corosync "A new membership" "no other node responds: the new membership is $left alone, which is quorate"
  event pacemaker "Scheduling node $lost for" "Pacemaker can't know whether $lost still uses the virtual IP, so it requests fencing"
  event pacemaker "Peer $lost was terminated" "the fence device confirms that $lost is off"
  event pacemaker "Result of start operation for vip" "Pacemaker has started the virtual IP on $left"
  echo "$end $left answers the client's ping"
} | sort -n | awk -v begin="$begin" '{ time = $1 - begin; $1 = ""; printf "  %6.2f %s\n", time, $0 }'
show "$left" "Pacemaker's view now." crm_mon -1

printf "\nThe daemons, the tools and Corosync's libraries were Systole's. crm and the agent were Debian's. The nodes leave nothing behind.\n"
