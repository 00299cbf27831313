# Functions for sessions whose output is compared between the reference's tools and Systole's.
run() {
  echo "+ $*"
  "$@" > /run/out 2> /run/err
  echo "= $?"
  sed 's/^Date: .* 2[0-9][0-9][0-9]$/Date/' /run/out
  sed 's/^/! /' /run/err
}
# for messages that are Systole's own
status() { "$@" > /dev/null 2>&1; echo "+ $* = $?"; }
await() { for try in $(seq 300); do eval "$1" > /dev/null 2>&1 && return; sleep 0.1; done; echo "never: $1"; }
