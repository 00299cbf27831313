# Follows the advice of cibsecret, which is in $scripts.

ln -s "${scripts:?}/cibsecret" /run/bin
check_on_n2() { ssh n2 'cibsecret check db passwd'; }

stash_while_n2_is_down() {
  mkdir /run/down
  ln -s /bin/false /run/down/ssh
  echo n1 > /run/members
  PATH=/run/down:$PATH cibsecret stash db passwd
}
follow 'is down: run "' 'cibsecret sync' stash_while_n2_is_down
run check_on_n2

rm /run/n2/lrm/secrets/db/passwd.sign
follow 'on this node: run "' 'cibsecret sync' check_on_n2
run check_on_n2

mkdir /run/as-n2
printf '#!/bin/sh\necho n2\n' > /run/as-n2/crm_node; chmod +x /run/as-n2/crm_node
get_on_n2() { PATH=/run/as-n2:$PATH ssh n2 'cibsecret get db passwd'; }

PATH=/run/down:$PATH cibsecret set db passwd new
follow 'has missed a new value: run "' 'cibsecret sync' get_on_n2
run get_on_n2
