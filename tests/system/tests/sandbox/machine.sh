# shellcheck shell=bash disable=SC2016,SC2154
# Each case tests that a sandbox of the user with the id $user leaves the machine alone. The cases run as root, in a mount namespace of
# their own, and write only to what they have created. The array `options` has those that each sandbox gets.

# A directory of the machine outside the shared ones. The user may change it.
real=$(mktemp -d /var/tmp/sandbox-test.XXXXXX)
export real
clean_up() {
  touch /tmp/home/finish
  jobs -p | xargs -r kill || true
  findmnt -rn -o TARGET | grep "^$real/" | sort -r | xargs -r umount -l || true
  rm -rf --one-file-system "$real"
}
trap clean_up EXIT

give() { chown -R "$user:$user" "$real"; }
sandbox() { setpriv --reuid="$user" --regid="$user" --clear-groups systole-sandbox "${options[@]}" "$@"; }
inside() { sandbox "${@:1:$#-1}" -- bash -exo pipefail -c "${*: -1}"; }
await() { timeout 60 sh -c 'until [ -e "$0" ]; do sleep 0.05; done' "$1"; }

# listen SOCKET: accepts connections in the background.
listen() {
  python3 -c 'import os, socket, sys, time
server = socket.socket(socket.AF_UNIX); server.bind(sys.argv[1] + "~"); server.listen(); os.chmod(sys.argv[1] + "~", 0o777)
os.rename(sys.argv[1] + "~", sys.argv[1]); time.sleep(300)' "$1" &
  await "$1"
}
connects() { python3 -c 'import socket, sys; socket.socket(socket.AF_UNIX).connect(sys.argv[1])' "$1"; }
export -f connects

# mount_disk DIRECTORY NAME: mounts a file system. /tmp/NAME.released appears when its last use has ended.
mount_disk() {
  mkdir -p "$1"
  mount -t tmpfs -o "uid=$user,gid=$user" "$2" "$1"
  echo real >"$1/data"
  python3 -c 'import ctypes, os, sys
IN_UNMOUNT = 0x2000
libc = ctypes.CDLL(None); watch = libc.inotify_init(); libc.inotify_add_watch(watch, sys.argv[1].encode(), IN_UNMOUNT)
open(sys.argv[2] + ".watched", "w"); os.read(watch, 99); open(sys.argv[2] + ".released", "w")' "$1" "/tmp/$2" &
  await "/tmp/$2.watched"
}

# Starts a sandbox in the background that runs until the file `finish` appears. Its process id is $box.
start_waiting() {
  rm -f /tmp/home/{started,finish}
  sandbox "$@" -- sh -c 'cd /tmp/home; touch started; until [ -e finish ]; do sleep 0.05; done' 2>/tmp/errors &
  box=$!
  await /tmp/home/started
}

# A directory with a mount below it is built differently, so both kinds are tested.
case_files() {
  for directory in "$real/plain" "$real/mixed"; do
    mkdir "$directory"
    echo real | tee "$directory"/{changed,removed}
    head -c 1M /dev/zero >"$directory/large"
  done
  mount_disk "$real/mixed/disk" disk
  give
  list() { find "$real" -printf '%p %s %m %T@\n' | sort; }
  before=$(list)

  inside '
    for directory in $real/plain $real/mixed; do
      [ "$(cat $directory/changed)" = real ]
      echo new | tee $directory/{changed,added}
      rm $directory/removed
      echo new >>$directory/large || true
      chmod 700 $directory
    done
    echo new >$real/mixed/disk/data
    touch kept /tmp/kept'
  [ "$(list)" = "$before" ]
  rm kept /tmp/kept

  # Many containers start in the root directory.
  cd /
  fails 0 'will not be kept' inside 'echo new >$real/plain/changed'
  [ "$(list)" = "$before" ]
}

case_endpoints() {
  mkdir "$real"/{plain,mixed}
  mount_disk "$real/mixed/disk" disk
  for directory in "$real"/{plain,mixed,mixed/disk}; do
    listen "$directory/socket"
    mkfifo "$directory/fifo"
    sleep 300 <>"$directory/fifo" &
    connects "$directory/socket"
  done
  give

  inside '
    for directory in $real/{plain,mixed,mixed/disk}; do
      fails 1 "" connects $directory/socket
      [ ! -p $directory/fifo ] || fails 1 "No such device" dd if=/dev/null of=$directory/fifo oflag=nonblock
    done
    [ "$(ls /dev | xargs)" = "fd full log null ptmx pts random shm stderr stdin stdout tty urandom zero" ]'
}

# Only asks for the rights, and writes nothing.
case_kernel() {
  inside --nodes 2 --on client '
    check() {
      [ -z "$(find /proc/[!0-9]* /sys -maxdepth 2 -type f -perm /222 -writable)" ]
      findmnt -n -o OPTIONS /dev/null | grep ^ro,
    }
    export -f check
    check
    systole-sandbox off n2
    systole-sandbox on n2
    systole-sandbox run n2 bash -exc check'
}

case_views() {
  inside --nodes 2 --on client '
    files=$(echo /{etc,opt,srv,usr/local/bin,var/lib,var/log,var/tmp}/${real##*/}-own)
    for node in n1 n2; do
      systole-sandbox run $node sh -ec "for each in $files; do mkdir \$each; echo $node >\$each/data; done"
    done
    systole-sandbox off n2
    systole-sandbox on n2
    for each in $files; do
      [ ! -e $each ]
      [ "$(systole-sandbox run n1 cat $each/data) $(systole-sandbox run n2 cat $each/data)" = "n1 n2" ]
    done'
  [ ! -e "/var/lib/${real##*/}-own" ]
}

case_mounts() {
  give

  # The sandbox does not need these, and outlives them. As with systemd, an unmount propagates.
  mount --make-rshared /
  mount_disk "$real/other" other
  mount_disk /tmp/below below
  start_waiting --nodes 2
  umount "$real/other" /tmp/below
  await /tmp/other.released
  await /tmp/below.released
  touch finish
  wait $box

  # ends_with DIRECTORY NAME
  ends_with() {
    umount "$1"
    await "/tmp/$2.released"
    status=0
    wait $box || status=$?
    [ $status = 125 ]
    grep "has unmounted $1" /tmp/errors
  }

  mount_disk "$real/shared" shared
  mkdir "$real/shared/part"
  start_waiting --share "$real/shared/part"
  ends_with "$real/shared" shared

  # This one is the lower layer of an overlay.
  mount_disk "$real/layer" layer
  TMPDIR=$real/layer start_waiting
  ends_with "$real/layer" layer

  mount --make-rprivate /
  mount_disk /tmp/private private
  start_waiting
  ends_with /tmp/private private
}

case_shares() {
  mount -t tmpfs tmpfs /run
  mkdir "$real/a b,c:d"
  touch "$real/file"
  mount_disk "$real/disk" disk
  listen /run/socket
  give

  inside --nodes 2 --share "$real/a b,c:d" --share "$real/file" --share "$real/disk" --share /run/socket --logs "$real/logs" '
    echo new | systole-sandbox run n2 tee "$real/a b,c:d/added" $real/file $real/disk/added
    [ "$(cat $real/file $real/disk/data | xargs)" = "new real" ]
    connects /run/socket'
  [ "$(cat "$real/a b,c:d/added" "$real/file" "$real/disk/added" | xargs)" = "new new new" ]
  [ -s "$real/logs/n2/var/log/corosync/corosync.log" ]

  fails 125 'No such file' sandbox --share "$real/missing" -- true
  for path in / /etc /var/lib /var/lib/pacemaker/marker /run /proc/sys; do
    fails 125 'each node needs its own' sandbox --share $path -- true
  done
}

# A named sandbox builds its nodes again, and outlives its caller's changes to the machine.
case_named() {
  mkdir "$real/package"
  echo old | tee "$real"/package/{kept,replaced,removed}
  echo old >"$real/shared"
  mount_disk "$real/other" other
  give
  order() { setpriv --reuid="$user" --regid="$user" --clear-groups systole-sandbox --name "machine-$$" "$@"; }
  setpriv --reuid="$user" --regid="$user" --clear-groups systole-sandbox up "machine-$$" "${options[@]}" --owner $$ --share "$real/shared"

  order run n1 sh -ec "cat $real/package/*; echo new >$real/package/kept"
  order fill n1
  order pause n1

  # As dpkg does it.
  echo new >"$real/package/replaced.new"
  mv "$real/package/replaced.new" "$real/package/replaced"
  rm "$real/package/removed"
  sed -i s/old/new/ "$real/shared"
  umount "$real/other"
  await /tmp/other.released

  order reset
  [ "$(order run n1 cat "$real"/package/{kept,replaced} | xargs) $(cat "$real/package/kept")" = "old new old" ]
  [ "$(order run n1 cat "$real/shared")" = old ]

  # Each user has names of their own.
  fails 125 'you have no sandbox' setpriv --reuid=1 --regid=1 --clear-groups systole-sandbox --name "machine-$$" nodes
  order down
}
