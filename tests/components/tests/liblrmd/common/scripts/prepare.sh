set -e
cd /usr/lib/ocf/resource.d/test
chmod 755 Agent; cp Agent Plain; chmod 644 Plain; cp Agent Other
printf '#!/no/such/interpreter\n' >Interpreter; chmod 755 Interpreter
cp Agent /etc/init.d/script
mkdir -m 755 /run/state; mkfifo /run/state/gate /run/state/begun /run/state/told; chmod 666 /run/state/told
printf '#!/bin/sh
env | grep CRM_ | sort >/run/state/told
exit 0
' >/run/alert
chmod 755 /run/alert
