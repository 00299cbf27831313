# Functions for every script on a host of a scenario. The harness puts NODE, SHARED, STATE, SWITCH and IS_MODEL in front of them.

# Appends an event to the timeline; timeline.rs lists the kinds.
report() {
  read -r uptime _ </proc/uptime
  echo "$uptime $NODE $*" >>"$SHARED/timeline"
}

# set_role RESOURCE ROLE. The lock keeps changes and their reports in the same order.
set_role() {
  { flock 9 && echo "$2" >&9 && report role "$1" "$2"; } 9>>"$STATE/$1"
}

# order once|always RESOURCE ACTION NODE|any DELAY [CODE]: delays an action, and makes it return CODE without any effect.
# DELAY is seconds, `infinity`, `held` or `unkillable`. With the codes `late` and `degraded`, the action has its effect.
order() {
  echo "$1 $5 ${6:-}" >"$SHARED/orders/$NODE-$$"
  mv "$SHARED/orders/$NODE-$$" "$SHARED/orders/$2.$3.$4"
}

# hold RESOURCE ACTION NODE: makes an action wait for `release`, which withdraws any order.
hold() { order always "$@" held; }
release() { rm "$SHARED/orders/$1.$2.$3"; }

# take_order RESOURCE.ACTION.NODE: sets `times`, `delay` and `code`, or fails. Only one agent can remove an order for once.
take_order() {
  order=$SHARED/orders/$1
  [ -e "$order" ] && read -r times delay code <"$order" && { [ "$times" = always ] || rm "$order"; } && return
  times='' delay=0 code=''
  return 1
}

# obey RESOURCE ACTION: waits as the order says.
obey() {
  case $delay in
  0) ;;
  held) report held "$@" && while [ -e "$order" ]; do sleep 0.2; done ;;
  unkillable)
    setsid --fork python3 /usr/sbin/hold_exit.py $$ "$uptime $NODE held $*" >>"$SHARED/timeline" 2>&1
    exec sleep infinity
    ;;
  *) sleep "$delay" ;;
  esac
}

# Waits until the scheduler has nothing left to do.
calm() { crm_resource --wait --timeout 100s; }

# Makes the DC plan again, as cluster-recheck-interval would.
recheck() { crm_attribute --name last-lrm-refresh --update "$(date +%s)"; }

is_dc() { crmadmin --dc_lookup | grep -w "$1"; }
listens() { ss -Hltn "sport = :$1" | grep -q .; }
enable_resource() { crm_resource --resource "$1" --meta --delete-parameter target-role; }

# set_timeout RESOURCE ACTION TIME, for an action that does not recur.
set_timeout() {
  cibadmin --modify --scope resources --xml-text \
    "<primitive id='$1'><operations><op id='$1-$2-0' name='$2' interval='0' timeout='$3'/></operations></primitive>"
}

# push RACK [--scope SECTION]: gives n1 an attribute by replacing the CIB or a section, as `pcs cluster cib-push` does.
push() {
  copy=$(mktemp -p /run)
  cibadmin --query >"$copy"
  CIB_file=$copy crm_attribute --node n1 --name rack --update "$1"
  shift
  CIB_file=$copy cibadmin --query "$@" | cibadmin --replace "$@" --xml-pipe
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
  settings="$(cat /run/scenario/settings); NODE=$NODE/$1 STATE=/run/scenario"
  setsid unshare --mount --ipc --pid --fork --mount-proc env -i PATH="$PATH" PCMK_remote_port="$2" \
    scenario-host container "$settings" >/dev/null 2>&1 </dev/null &
  echo $! >"/run/scenario/$1.pid"
  until listens "$2"; do sleep 0.2; done
}

# Prints the first process of a container, and fails if it has none.
find_container() {
  [ -e "/run/scenario/$1.pid" ] && pgrep -P "$(cat "/run/scenario/$1.pid")"
}

kill_container() {
  first=$(find_container "$1") || return 0
  kill -9 "$first"
  while find_container "$1" >/dev/null; do sleep 0.1; done
  (NODE=$NODE/$1 && report down)
}

# Prints the process ids of the host's daemons. An agent has its daemon's name until it is executed, but is younger.
list_daemons() {
  for name in corosync pacemakerd pacemaker-based pacemaker-fence pacemaker-execd pacemaker-attrd pacemaker-sched pacemaker-contr; do
    pgrep --oldest --runstates R,S,D --exact "$name" || echo "no $name"
  done
}

# check_daemons fails if a daemon has exited since remember_daemons, unless the host has booted.
remember_daemons() { list_daemons >/run/scenario/daemons; }
check_daemons() { [ ! -e /run/scenario/daemons ] || list_daemons | diff /run/scenario/daemons -; }

# has_head_start SECONDS: checks the time between the first two calls of fence agents.
has_head_start() {
  awk -v least="$1" '$3 == "attempt" { time[++count] = $1 } END { exit time[2] - time[1] < least }' "$SHARED/timeline"
}

# These run the commands that the DC's log advises.
follow_advice_for_watch() {
  follow 'To apply it now, run: ' 'crm_resource --refresh' cat /var/log/pacemaker/pacemaker.log
}

follow_advice_for_deleted_remote() {
  follow 'Stop them there, and then run: ' 'crm_node --force --remove *' cat /var/log/pacemaker/pacemaker.log
}
