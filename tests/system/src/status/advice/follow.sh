# Functions for the tests of advice.

# follow 'LEAD' 'COMMAND' PROGRAM...
# Runs PROGRAM, and then the command that it has printed after the words LEAD. In both, * stands for a name or a value.
follow() {
  pattern=$(printf '\\Q%s\\E\\K\\Q%s\\E' "$1" "$2" | sed 's/\*\\E$/\\E.+?(?=\\. [A-Z]|"?$)/; s/\*/\\E.+?\\Q/g')
  shift 2
  printed=$("$@" 2>&1) || :
  advised=$(printf '%s\n' "$printed" | grep -oP -- "$pattern" | head -n 1)

  if [ -z "$advised" ]; then
    printf 'no such advice in: %s\n' "$printed" >&2
    exit 1
  fi
  sh -c "$advised" < /dev/null
}

# says TEXT PROGRAM...: whether the output of PROGRAM has TEXT, whatever its exit status.
says() (
  text=$1
  shift
  "$@" 2>&1 | grep -- "$text"
)

# `set -e` ignores the status of a command after `!`.
not() {
  if "$@"; then return 1; fi
}

eventually() (
  set +x
  for _ in $(seq 60); do
    if "$@"; then return; fi
    sleep 1
  done
  return 1
)
