# Makes the lab's Python package and programs, as pacemaker's build does.
# $1: pacemaker's sources; $2: the unpacked package pacemaker-remote; $3: the folder for the result.
set -e
here=$(dirname "$0")
source=$1
tools=$3
rm -rf "$tools"
mkdir -p "$tools/cts" "$tools/sbin" "$tools/init.d"
cd "$tools"

fill() {
  sed -e 's|@PYTHON@|/usr/bin/python3|' -e 's|@BASH_PATH@|/bin/bash|' -e 's|@OCF_ROOT_DIR@|/usr/lib/ocf|' \
    -e 's|@CRM_CONFIG_DIR@|/var/lib/pacemaker/cib|' -e 's|@CRM_LOG_DIR@|/var/log/pacemaker|' \
    -e 's|@CRM_DAEMON_USER@|hacluster|' -e 's|@CRM_DAEMON_DIR@|/usr/sbin|' \
    -e 's|@PCMK__COROSYNC_CONF@|/etc/corosync/corosync.conf|' "$source/cts/$1.in" > "$2"
  chmod 755 "$2"
}
cp "$source"/cts/lab/*.py cts
fill lab/CTSvars.py cts/CTSvars.py
fill support/fence_dummy sbin/fence_dummy
fill support/LSBDummy init.d/LSBDummy
cp "$here/service" "$2/usr/sbin/pacemaker-remoted" sbin
# boot.sh installs what the lab would install with this program
cp /bin/true sbin/cts-support

for function in ALPHASORT DAEMON SETENV STRCHRNUL STRERROR STRNDUP STRNLEN; do
  echo "#define HAVE_$function 1"
done > config.h
cc -w -o sbin/cts-exec-helper -D_GNU_SOURCE -DPACKAGE='"pacemaker"' -DPACKAGE_VERSION='"2.1.5"' -I. -I"$source/include" \
  -I/usr/include/pacemaker $(pkg-config --cflags glib-2.0 libxml-2.0) "$source/daemons/execd/cts-exec-helper.c" \
  -lcrmcommon -llrmd -lcib -lcrmservice -lpe_status $(pkg-config --libs glib-2.0 libxml-2.0) -lqb
