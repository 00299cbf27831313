#!/bin/sh
# A resource agent whose resource stops by itself after two monitors.
state=${OCF_RESKEY_state-}
if [ -z "$state" ]; then
    echo "ocf-exit-reason:state is not set" >&2
    exit 6
fi
case $1 in
start) : >"$state" ;;
monitor)
    echo checked >>"$state"
    [ "$(wc -l <"$state")" -le 2 ] || exit 7
    ;;
stop) rm -f "$state" ;;
*) exit 3 ;;
esac
