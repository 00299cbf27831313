# Runs the examples in the directory $1 on a virtual host, and kills their daemons. $2 and $3 are the CIB manager and the executor.

examples=$1 manager=$2 executor=$3
cd /run || exit
trap 'tail -n 20 ./*.out ./*.err >&2' EXIT

await() {
  for _ in $(seq 600); do
    if "$@"; then return; fi
    sleep 0.05
  done
  echo "not true after 30 s: $*" >&2
  exit 1
}

# has_printed PROGRAM LINES: its whole output, with `|` between the lines, matches this expression.
has_printed() {
  paste -sd '|' "$1.out" | grep -qx "$2"
}

start_manager() {
  HA_cluster_type=corosync PCMK_logfile=none setpriv --reuid hacluster --regid haclient --init-groups "$manager" &
  manager_id=$!
}

start_executor() {
  PCMK_logfile=none "$executor" &
  executor_id=$!
}

# Patchsets do not say who has made a change, and when.
without_author() {
  sed -E 's/ (cib-last-written|update-[a-z]*)="[^"]*"//g'
}

mirror_is_current() {
  grep -q "name=\"owner\" value=\"$1\"" mirror.xml &&
    [ "$(without_author < mirror.xml)" = "$(cibadmin --query | without_author)" ]
}

# The examples start before their daemons.
mkfifo changes
"$examples/cib-change" < changes > change.out 2> change.err &
change_id=$!
"$examples/cib-mirror" mirror.xml > mirror.out 2> mirror.err &
"$examples/supervise" pacemaker Dummy state=/run/service.state > supervise.out 2> supervise.err &
supervise_id=$!
exec 3> changes
await test -s mirror.err
await test -s supervise.err
start_manager 3>&-
start_executor 3>&-

await has_printed mirror 'Read version .*'
echo 'owner alice' >&3
await has_printed mirror '.*|Patched to version [0-9.]*'
await mirror_is_current alice

# A change is requested while there is no manager, and another one must reach the mirror as a patchset.
kill -KILL $manager_id
wait $manager_id || :
echo 'owner bob' >&3
start_manager 3>&-
await mirror_is_current bob
echo 'owner carol' >&3
await mirror_is_current carol
await has_printed mirror 'Read [^R]*|Read [^R]*|Patched to version [0-9.]*'
exec 3>&-
wait $change_id
has_printed change 'owner is now alice|owner is now bob|owner is now carol'

started='probe: exit code 7|start: exit code 0|monitor: exit code 0'
await has_printed supervise "$started"

# The new executor finds the service running, and its monitor notices a failure.
kill -KILL $executor_id
wait $executor_id || :
start_executor
adopted="$started|probe: exit code 0|monitor: exit code 0"
await has_printed supervise "$adopted"
rm service.state
recovered="$adopted|monitor: exit code 7|stop: exit code 0|start: exit code 0|monitor: exit code 0"
await has_printed supervise "$recovered"
[ -e service.state ]

kill $supervise_id
wait $supervise_id
has_printed supervise "$recovered|stop: exit code 0"
[ ! -e service.state ]
