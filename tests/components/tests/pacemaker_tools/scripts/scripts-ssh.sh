#!/bin/bash
[[ " $* " = *" n2 "* ]] || exit 255
mkdir -p /run/n2
exec unshare --mount sh -c 'mount --bind /run/n2 /var/lib/pacemaker; exec bash -c "$0"' "${@: -1}"
