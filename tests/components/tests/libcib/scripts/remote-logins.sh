export CIB_server=127.0.0.1 CIB_user=hacluster CIB_port=1234 CIB_encrypted=false
for password in $'s\374\337' $'s\374'; do
  CIB_passwd=$password timeout 60 cibadmin --query --scope nodes 2>&1 && echo accepted || echo refused
done
