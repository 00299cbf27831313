cibadmin --create --scope resources --xml-text "<primitive id='late' class='stonith' type='fence_test'/>" || exit 1
for try in $(seq 100); do timeout 5 stonith_admin -L | grep -qw late && exit 0; sleep 0.2; done
exit 1
