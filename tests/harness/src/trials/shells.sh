# An administrator's commands with pcs and crmsh, on a cluster of n1, n2 and n3. They leave the configuration as it was.
calm() { crm_resource --wait --timeout 60s; }
runs() { calm; crm_resource --resource "$1" --locate | grep "running on: $2"; }

pcs resource create first ocf:pacemaker:Dummy "fake=it's" op monitor interval=5s
pcs resource create second ocf:pacemaker:Dummy
pcs resource group add pair first second
pcs constraint location pair prefers n2=100
runs second n2
pcs node standby n2 --wait=60
runs second 'n[13]'
pcs node unstandby n2 --wait=60
runs second n2
pcs resource move-with-constraint pair n3
runs second n3
pcs resource clear pair
pcs node attribute n1 colour=red
pcs node attribute | grep 'colour=red'
pcs node utilization n1 cpu=4
pcs resource update first "fake=that's"
pcs resource disable pair --wait=60
pcs status resources | grep 'second.*Stopped'
pcs resource enable pair --wait=60
pcs resource restart first
pcs resource refresh first
pcs stonith config power | grep 'pcmk_host_list'
pcs stonith history show
pcs property config | grep 'dc-version'
pcs cluster verify --full

crm configure primitive third ocf:pacemaker:Dummy params "fake=\"l'un\"" op monitor interval=5s
crm configure colocation beside inf: third pair
crm resource move pair n1 force
runs third n1
crm resource clear pair
runs third n2
crm resource stop third
calm
crm status | grep 'third.*Stopped'
crm resource start third
calm
crm resource failcount third show n2 | grep 'value=0'
crm node maintenance n2
calm
crm status | grep 'n2: maintenance'
crm node ready n2
calm
crm node status-attr n3 set size 3
crm node status-attr n3 show size | grep 'value=3'
crm resource cleanup third
crm configure show third | grep "l'un"
crm configure verify

crm resource stop third
calm
crm configure delete beside third
pcs resource delete pair
pcs node attribute n1 colour=
pcs node utilization n1 cpu=
calm
