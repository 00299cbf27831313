#!/bin/sh
# Tests the result of `make install DESTDIR=ROOT` during a package build: without root, a network or a cluster.
# Usage: check-tree.sh ROOT LIBDIR DAEMONDIR
set -eux
root=$1 libdir=$1$2 daemons=$1$3
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
cd "$work"
PATH=$root/usr/sbin:$PATH

corosync -v
corosync-notifyd --help
pacemakerd --version | grep Systole
"$daemons/pacemaker-schedulerd" metadata | grep -q no-quorum-policy

# The tools read this system's schemas with its libxml2, and the scheduler places a resource.
export CIB_file="$work/cib.xml"
cibadmin --empty > "$CIB_file"
crm_attribute --name stonith-enabled --update false
cibadmin --create --scope nodes --xml-text '<node id="1" uname="n1"/>'
cibadmin --create --scope resources --xml-text '<primitive id="web" class="ocf" provider="pacemaker" type="Dummy"/>'
crm_simulate --xml-file "$CIB_file" --node-up n1 --quorum true --simulate | grep 'web.*Started n1'

# The examples link, and the loader finds all their symbols in the tree's libraries.
for source in "$root"/usr/share/systole/examples/*.c; do
  # shellcheck disable=SC2046 # pkg-config prints several words
  cc -o example "$source" -I"$root/usr/include" -I"$root/usr/include/pacemaker" -L"$libdir" -Wl,-rpath,"$libdir:$libdir/systole-standalone" \
    -lcpg -lquorum -lcorosync_common -lpacemaker -lcib -llrmd -lstonithd -lcrmcommon $(pkg-config --cflags --libs glib-2.0 libxml-2.0 libqb)
  ldd -r example > loaded 2>&1
  grep -F "$libdir" loaded
  if grep -E 'not found|undefined symbol' loaded; then exit 1; fi
done
