own=$(cibadmin --query --local -o resources)
for other in $1; do
[ "$(cibadmin --node $other --query -o resources)" = "$own" ]
done
cibadmin --modify -X '<cib validate-with="pacemaker-3.8"/>'
cibadmin --query --no-children | grep -q 'validate-with="pacemaker-3.8"'
cibadmin --upgrade --force
for try in $(seq 100); do
cibadmin --query --no-children | grep -q 'validate-with="pacemaker-3.8"' || break
sleep 0.1
done
cibadmin --upgrade --force 2>&1 || true
