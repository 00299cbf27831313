state=$(cibadmin --query --xpath "//node_state[@uname='$0']" --no-children)
id=$(echo "$state" | sed 's/.* id="\([^"]*\)".*/\1/')
cibadmin --node $0 --modify -o status -X "<node_state id='$id' diverged='yes'/>"
cibadmin --query --local | grep -q diverged=
crm_attribute -t crm_config -n diverged-$0 -v $$
