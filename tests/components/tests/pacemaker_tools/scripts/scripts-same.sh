# Sets a secret to the value that it has, while n2 is down. cibsecret is in $scripts.

ln -s "${scripts:?}/cibsecret" /run/bin
mkdir /run/down
ln -s /bin/false /run/down/ssh
banned() { cibadmin -Q -o constraints | sed -n 's/.*rsc="db" node="\(..\)" score="-INFINITY".*/\1/p' | sort | xargs; }
set_without_n2() { run env PATH=/run/down:"$PATH" cibsecret set db passwd "$1"; banned; }

run cibsecret stash db passwd
echo n1 > /run/members; set_without_n2 'very secret'

# n2 is still a member, so this fails with the new value in n1's file.
echo n1 n2 > /run/members; set_without_n2 new
echo n1 > /run/members; set_without_n2 new
set_without_n2 new
