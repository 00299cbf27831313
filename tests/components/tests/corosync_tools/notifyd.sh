# Runs both corosync-notifyd on n1, each with a bus of its own. Their files are in /run/SIDE.

# start_notifyd SIDE PROGRAM OPTION...
start_notifyd() {
  mkdir /run/$1 && cd /run/$1 || exit
  shift
  export DBUS_SYSTEM_BUS_ADDRESS=unix:path=$PWD/bus
  dbus-daemon --session --fork --address=$DBUS_SYSTEM_BUS_ADDRESS
  dbus-monitor --system interface=org.corosync > signals 2>&1 &
  await 'grep -q NameLost signals'
  ("$@" -f -o -d & echo $! > pid; wait $!; echo $? > status) > log 2>&1 &
  await 'grep -q "is now quorate" log'
}

# both COUNT TEXT: waits until both sides have sent that many signals with the text.
both() {
  for side in upstream ours; do await "[ \$(grep -c '$2' /run/$side/signals) -ge $1 ]"; done
}

connect_client() {
  corosync-cpgtool -n &
  echo $! > /run/client-pid
  both 2 "\.$!\."
}

# Prints a side's log lines and signals, but only those of one client. Events from different connections have no fixed order.
reports() {
  cd /run/$1 || exit
  kill "$(cat pid)"
  await '[ -s status ]'
  {
    echo "status $(cat status)"
    grep -F '[notice]' log
    tr -d '\n' < signals | sed 's/signal time[^/]*/\n/g' | grep ^/org/corosync | tr -s ' '
  } | awk -v client=".$(cat /run/client-pid)." '!/ConnectionStateChange|corosync$/ || index($0, client)' | sort -u
}
