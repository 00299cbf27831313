# Runs the examples that were built in the current directory. The cluster has one node, and the device `switch` for the node `other`.

expect() {
  expected=$1
  shift
  found=$(timeout 120 "$@" | paste -sd '|')
  [ "$found" = "$expected" ] || { echo "$PWD: $* printed: $found" >&2; exit 1; }
}

expect 'This partition has quorum.' ./quorum
expect 'Members of the group: 1|Node 1 says: hello' ./cpg hello
expect 'start: exit code 0|monitor: exit code 0|stop: exit code 0' ./run-agent

rm -f /run/switched
expect 'switch can fence other.' ./fence other
[ ! -e /run/switched ]
expect 'switch can fence other.|off of other: done' ./fence other off
[ -e /run/switched ]

# The cluster changes the CIB too, so any number of patchsets may come before ours.
mkfifo changes
timeout 120 ./cib-watch 1000 > changes &
{
  read -r _
  crm_attribute --name example --update "$PWD"
  grep -q "<nvpair .*value=\"$PWD\""
  kill $!
} < changes
