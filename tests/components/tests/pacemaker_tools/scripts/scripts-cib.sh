export CIB_file=/run/cib.xml PATH=/run/bin:$PATH
cibadmin --empty > $CIB_file
for id in 1 2 3; do cibadmin -C -o nodes -X "<node id='$id' uname='n$id'/>"; done
cibadmin -C -o resources -X '<primitive id="db" class="ocf" provider="pacemaker" type="Dummy"/>'
crm_resource -r db -p passwd -v 'very secret' > /dev/null
echo n1 n2 > /run/members
run() { "$@" 2> /run/errors; echo "= $?"; }
