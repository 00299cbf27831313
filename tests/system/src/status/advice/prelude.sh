# What the scripts in `trials` share. All nodes see the directory $shared.

mkdir -p /run/advice
cd /run/advice || exit
ln -sf "${viewer:?}" cluster-status
PATH=$PWD:$PATH

is_idle() {
  says S_IDLE crmadmin --status "$(crmadmin --dc_lookup --quiet)"
}

settle() {
  sleep 2
  eventually is_idle
}

# Adds lines in the syntax of crmsh to the configuration. NOTED stands for the test's agent.
configure() {
  printf '%s\n' "$@" | sed 's/NOTED/ocf:pacemaker:Stateful/' | crm --force configure load update -
  settle
}

# Prints a constraint that keeps the resource $1 on n2.
only_on_n2() {
  echo "location $1-home $1 rule -inf: #uname ne n2"
}

# Asks the agent's own record, not the cluster.
runs_here() {
  [ -e "/run/resource-agents/noted-$1" ]
}

cut_power() {
  printf 'ip=%s\nipport=%s\nplug=%s\n' "$(crm_resource -r power -g ip)" "$(crm_resource -r power -g ipport)" "$1" |
    "${shared:?}/agents/fence_outlet"
}

# Runs the service until the function ends.
serve() {
  cluster-status --serve --journal journal > /dev/null 2>&1 &
  # shellcheck disable=SC2064 # the process of this moment is meant
  trap "kill $!" EXIT
  eventually cluster-status incidents --journal journal
}

page() {
  curl -s --noproxy '*' "http://127.0.0.1:9665$1"
}
