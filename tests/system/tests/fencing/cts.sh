# Prepares pacemaker's tests of its fencer (cts/cts-fencing.in) as pacemaker's build does, and runs them.
# $1: the folder with pacemaker's sources; $2: the fencer to test; others: options of cts-fencing.
set -e
source=$1
fencer=$2
shift 2

# this host's programs, with more that other hosts do not see
for folder in /usr/sbin /usr/lib/pacemaker; do
  changes=/run/changes$folder
  mkdir -p $changes/new $changes/work
  mount -t overlay overlay -o lowerdir=$folder,upperdir=$changes/new,workdir=$changes/work $folder
done
cp "$fencer" /usr/lib/pacemaker/pacemaker-fenced
printf '#!/bin/sh\n' > /usr/lib/pacemaker/cts-support
chmod 755 /usr/lib/pacemaker/cts-support

mkdir /run/cts
cd /run/cts
for function in ALPHASORT DAEMON SETENV STRCHRNUL STRERROR STRNDUP STRNLEN; do
  echo "#define HAVE_$function 1"
done > config.h
cc -o /usr/lib/pacemaker/cts-fence-helper -D_GNU_SOURCE -DPACKAGE='"pacemaker"' -DPACKAGE_VERSION='"2.1.5"' -I. \
  -I"$source/include" -I/usr/include/pacemaker $(pkg-config --cflags glib-2.0 libxml-2.0) \
  "$source/daemons/fenced/cts-fence-helper.c" -lcrmcommon -lstonithd $(pkg-config --libs glib-2.0 libxml-2.0) -lqb

sed 's|@PYTHON@|/usr/bin/python3|' "$source/cts/support/fence_dummy.in" > /usr/sbin/fence_dummy
sed -e 's|@PYTHON@|/usr/bin/python3|' -e 's|@CRM_DAEMON_DIR@|/usr/lib/pacemaker|g' -e 's|@abs_top_builddir@|/run/cts|' \
  -e 's|@CRM_SCHEMA_DIRECTORY@|/usr/share/pacemaker|' -e 's|@PCMK__COROSYNC_CONF@|/etc/corosync/corosync.conf|' \
  "$source/cts/cts-fencing.in" > cts-fencing
chmod 755 /usr/sbin/fence_dummy cts-fencing
for variant in auto_unfence no_on no_reboot; do
  ln -s fence_dummy /usr/sbin/fence_dummy_$variant
done
TMPDIR=/run exec ./cts-fencing "$@"
