for i in 1 2 3 4 5 6 7 8; do
crm_attribute -t crm_config -n edits-$0 -v $i
cibadmin --create -o constraints -X "<rsc_location id='edit-$0-$i' rsc='dummy' node='$0' score='$i'/>"
cibadmin --modify -o constraints -X "<rsc_location id='edit-$0-$i' score='1$i'/>"
[ $i -gt 4 ] || cibadmin --delete -o constraints -X "<rsc_location id='edit-$0-$i'/>"
done
cibadmin --delete --xpath "//rsc_location[@id='edit-$0-5']"
