crm_resource -Q -r $resource --fail -N $node
until crm_resource -r $resource -W 2>&1 | grep -q NOT; do sleep 0.05; done
crm_resource -Q -r $resource --cleanup
crm_resource --wait
crm_mon -1 | grep "$resource.*Started $node" || { crm_mon -1rf >&2; exit 1; }
