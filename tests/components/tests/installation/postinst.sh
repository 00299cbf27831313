# For a test: enables services in an empty root as packages do, and prints their links. K means disabled.
DPKG_ROOT=$(mktemp -d)
export DPKG_ROOT DPKG_MAINTSCRIPT_PACKAGE=test LC_ALL=C
trap 'rm -r "$DPKG_ROOT"' EXIT
cd "$DPKG_ROOT"
mkdir -p etc/init.d lib/systemd/system
printf '[Install]\nWantedBy=multi-user.target\n' >lib/systemd/system/new.service
for name in new old; do
  printf '### BEGIN INIT INFO\n# Default-Start: 2\n# Default-Stop: 0\n### END INIT INFO\n' >etc/init.d/$name
done

update-rc.d new defaults
# The real tool fails here, because it ignores DPKG_ROOT in this form.
update-rc.d old start 75 2 . stop 05 0 . || true
deb-systemd-helper enable new.service
# A later upgrade has the real tool.
! /usr/bin/deb-systemd-helper --quiet was-enabled new.service || /usr/bin/deb-systemd-helper enable new.service

find etc -type l ! -path '*/rc0.d/*' -printf '%f\n' | sort
