#!/bin/sh
# Uses what Corosync 3.2 has added, on a running node with the id 1. `extra_info` and corosync-quorumtool are in PATH.
# session.txt is the output with upstream's 3.2.0.
run() {
  echo "\$ $*"
  "$@" 2>&1
  echo "status $?"
}

await_lines() {
  for _ in $(seq 200); do
    [ "$(wc -l < /run/watched)" -lt "$1" ] || return
    sleep 0.1
  done
}

run extra_info
run corosync-quorumtool -V
run corosync-quorumtool -W z
run corosync-quorumtool -X early

: > /run/watched
stdbuf -oL corosync-quorumtool -W qx >> /run/watched &
watcher=$!
await_lines 2

run extra_info disk
lines=2
for text in 'a text' "$(printf 'a\tb')" ''; do
  run corosync-quorumtool -X "$text"
  lines=$((lines + 1))
  await_lines $lines
  run corosync-quorumtool -l
done
run corosync-quorumtool -X last -C
await_lines 6
run corosync-quorumtool -l

kill $watcher
cat /run/watched
