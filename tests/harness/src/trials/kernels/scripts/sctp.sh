# Corosync's links over SCTP.

use_sctp() {
  for link in 0 1; do
    sed -i "s/^totem {/&\ninterface {\nlinknumber: $link\nknet_transport: sctp\n}/" /etc/corosync/corosync.conf
  done
}

await_sctp_links() {
  check "$1 links are connected" "corosync-cfgtool -n | grep -c 'sctp.* connected' | grep -x $1"
  check "the kernel has associations" 'grep 10.77 /proc/net/sctp/assocs'
}

# The value needs several packets.
send_long_attribute() {
  attrd_updater --private --name "$1" --update "$(seq -s . 5000)"
}

await_long_attribute() {
  check "the attribute has arrived" "attrd_updater --query --all --name $1 | grep -F .4999.5000"
}
