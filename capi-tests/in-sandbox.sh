#!/bin/sh
# in-sandbox.sh DIRECTORY COMMAND...: gives a sandbox with only Corosync what the directory's programs have in `make check`, and
# runs the command. A controller would change the CIB meanwhile, so only the library's own daemon is started.
set -e
directory=$1
shift
[ -d /var/lib/systole/sandbox ] || { echo "$0 changes system directories; it is for capi-tests/run" >&2; exit 2; }

# start SOCKET DAEMON [OPTION]...
start() {
  socket=$1
  shift
  HA_cluster_type=corosync PCMK_logfile=none PCMK_logfacility=none PATH=/usr/lib/pacemaker:/usr/libexec/pacemaker:$PATH "$@" \
    >/run/daemon.log 2>&1 &
  until grep -q "@$socket" /proc/net/unix; do
    kill -0 $! 2>/dev/null || { tail -n 3 /run/daemon.log >&2; exit 2; }
    sleep 0.02
  done
}

mkdir -p /run/crm
script=$(dirname "$0")/$directory/host.sh
if [ -f "$script" ]; then
  for agents in /usr/lib/ocf/resource.d /etc/init.d; do
    [ ! -d $agents ] || mount -t tmpfs -o mode=755 tmpfs $agents
  done
  sh "$script" >&2
fi

case $directory in
cib)
  start cib_shm pacemaker-based
  cibadmin --bump >&2
  ;;
lrmd) start lrmd pacemaker-execd ;;
stonithd) start stonith-ng pacemaker-fenced -c ;;
esac

cd /
TZ=CET-1CEST,M3.5.0,M10.5.0/3 exec timeout 100 "$@"
