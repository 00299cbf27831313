#!/bin/sh
printf %s "$OCF_RESKEY_text" >/run/state/got-$OCF_RESKEY_number
{ printf ocf-exit-reason:; cat /usr/lib/ocf/resource.d/test/reason-$OCF_RESKEY_number; echo; } >&2
exit 1
