# Functions for every script on a host of the parity suite. The harness puts NODE, SHARED, STATE and SWITCH in front of them.

# Appends an event to the timeline; timeline.rs lists the kinds.
report() {
  read -r uptime _ </proc/uptime
  echo "$uptime $NODE $*" >>"$SHARED/timeline"
}

# set_role RESOURCE ROLE
set_role() {
  echo "$2" >>"$STATE/$1"
  report role "$1" "$2"
}

# order once|always RESOURCE ACTION NODE SECONDS [CODE]: delays an action, and makes it return CODE without any effect.
order() {
  echo "$1 $5 ${6:-}" >"$SHARED/orders/$2.$3.$4"
}

# obey RESOURCE ACTION: carries out an order, if there is one. Sets `code` to its exit code.
obey() {
  code='' order=$SHARED/orders/$1.$2.${NODE%/*}
  [ -e "$order" ] || return 0
  read -r times seconds code <"$order"
  [ "$times" = always ] || rm "$order"
  [ "$seconds" = 0 ] || sleep "$seconds"
}

# Adds the scenario's configuration to the CIB, or those parts that were deleted.
load_configuration() {
  cibadmin --modify --allow-create --scope configuration --xml-file "$SHARED/configuration.xml"
}

# Makes the first resource fail that is active and has a monitor, if there is one. Waits until the monitor notices.
crash_first_monitored() {
  victim=$(awk '$3 == "role" { role[$4 " " $2] = $5; delete seen[$4 " " $2] } $3 == "monitor" { seen[$4 " " $2] }
    END { for (key in seen) if (role[key] ~ /Started|Promoted/) print key }' "$SHARED/timeline" | sort | head -n 1)
  [ -n "$victim" ] || return 0

  NODE=${victim#* } STATE=$SHARED/state/${victim#* }
  mark=$(wc -l <"$SHARED/timeline")
  set_role "${victim% *}" Stopped
  until tail -n "+$mark" "$SHARED/timeline" | grep -q ' found '; do sleep 0.5; done
}

# end_process NAME: asks a daemon to exit, and waits for that.
end_process() {
  pkill --oldest -x "$1" || return 0
  while pgrep -r R,S,D,T -x "$1" >/dev/null; do sleep 0.3; done
}

# start_container NAME PORT: runs pacemaker-remoted with its own processes and /run, on the host's network.
start_container() {
  settings="$(cat /run/parity/settings); NODE=$NODE/$1 STATE=/run/parity"
  setsid unshare --mount --ipc --pid --fork --mount-proc env -i PATH="$PATH" PCMK_remote_port="$2" \
    parity-host container "$settings" >/dev/null 2>&1 </dev/null &
  echo $! >"/run/parity/$1.pid"
  until ss -Hltn "sport = :$2" | grep -q .; do sleep 0.2; done
}

# Prints the first process of a container, and fails if it has none.
find_container() {
  [ -e "/run/parity/$1.pid" ] && pgrep -P "$(cat "/run/parity/$1.pid")"
}

kill_container() {
  first=$(find_container "$1") || return 0
  kill -9 "$first"
  while find_container "$1" >/dev/null; do sleep 0.1; done
  (NODE=$NODE/$1 && report down)
}
