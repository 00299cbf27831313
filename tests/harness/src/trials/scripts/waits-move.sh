crm_resource -r vip --meta -p resource-stickiness -v 100
for node in n1 n2 n3 n1; do
  [ "$(crm_resource -QW -r vip)" = $node ] || crm_resource -r vip --move --temporary -N $node
  crm_resource --wait
  [ "$(crm_resource -QW -r vip)" = $node ]
  [ "$(cibadmin -Q | grep -c 'id="cli-')" = 0 ]
done
crm configure location home vip 500: n1
crm_resource --wait
if crm_resource -r vip --move --temporary -N n2; then exit 1; fi
[ "$(crm_resource -QW -r vip)" = n1 ]
