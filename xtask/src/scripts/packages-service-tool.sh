#!/bin/sh
# Replaces the tools with which a package enables and starts its services, for one run of apt. A new service is recorded as
# disabled, so that a later upgrade does not enable it either. Existing services keep their state.
case ${0##*/} in
deb-systemd-helper)
  for word; do
    shift
    [ "$word" != enable ] || word=update-state
    set -- "$@" "$word"
  done
  exec /usr/bin/deb-systemd-helper "$@"
  ;;
update-rc.d)
  # `start` and `stop` are old forms of `defaults`, which heartbeat still uses.
  [ "$1" != -f ] || shift
  case $2 in
  defaults | start | stop | enable) exec /usr/sbin/update-rc.d "$1" defaults-disabled ;;
  *) exec /usr/sbin/update-rc.d -f "$@" ;;
  esac
  ;;
systemctl)
  # Only questions reach systemd, and the request to read the new unit files.
  case " $* " in
  *" is-"* | *" show "* | *" daemon-reload "*) exec /bin/systemctl "$@" ;;
  esac
  ;;
esac
