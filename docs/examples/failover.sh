# Tests that the virtual IP survives a power loss. It runs on the client of a sandbox.
set -e

# Prints the node that runs vip, as another node sees it.
locate() { systole-sandbox run "$1" crm_resource --resource vip --locate --quiet; }

old=$(locate n1)
if [ "$old" = n1 ]; then witness=n2; else witness=n1; fi
ping -q -c 1 -w 5 10.77.0.100 >/dev/null

systole-sandbox off "$old"
systole-sandbox wait

new=$(locate $witness)
[ "$new" != "$old" ]
ping -q -c 1 -w 5 10.77.0.100 >/dev/null
echo "vip has moved from $old to $new"
