# Changes a secret while n2 is down. cibsecret is in $scripts.

ln -s "${scripts:?}/cibsecret" /run/bin
mkdir /run/down /run/as-n2
ln -s /bin/false /run/down/ssh
printf '#!/bin/sh\necho n2\n' > /run/as-n2/crm_node; chmod +x /run/as-n2/crm_node
banned() { cibadmin -Q -o constraints | sed -n 's/.*rsc="db" node="\(..\)" score="-INFINITY".*/\1/p' | sort | xargs; }
on_n2() { PATH=/run/as-n2:$PATH ssh n2 "cibsecret $*"; }

run cibsecret stash db passwd; banned
echo n1 > /run/members
run env PATH=/run/down:"$PATH" cibsecret set db passwd new; banned
run on_n2 get db passwd; run on_n2 unstash db passwd; run on_n2 sync

run cibsecret sync; banned
run on_n2 get db passwd

run cibsecret -C set db passwd newer
run cibsecret set db passwd 'space '; run cibsecret set db passwd "$(seq -s '' 200)"
run cibsecret delete db passwd; banned
