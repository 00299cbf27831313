await() { # until the fencer has a device, or no longer has it
  for try in $(seq 100); do
    stonith_admin -L | grep -qw "$1" && found=yes || found=no
    [ $found = $2 ] && break
    sleep 0.1
  done
  echo "$1: $found"
  stonith_admin -L | sort
}
device() {
  echo "<primitive id='$1' class='stonith' type='fence_test'>$2<instance_attributes id='$1-i'>
    <nvpair id='$1-l' name='pcmk_host_list' value='n1 n2'/><nvpair id='$1-n' name='name' value='$1'/>
    </instance_attributes></primitive>"
}
stopped="<meta_attributes id='m'><nvpair id='t' name='target-role' value='Stopped'/></meta_attributes>"
cibadmin --replace --scope resources --xml-text "<resources>$(device a)$(device b)
  <group id='g'>$(device c)</group>$(device d "$stopped")</resources>" || exit 1
await a yes
cibadmin --replace --scope constraints --xml-text "<constraints>
  <rsc_location id='l1' rsc='b' node='n1' score='-INFINITY'/><rsc_location id='l2' rsc='g' node='n1' score='-5'/>
  </constraints>"
await b no
stonith_admin -l n2; echo "list: $?"
stonith_admin -l n3; echo "other: $?"
stonith_admin -Q a; echo "monitor: $?"
stonith_admin -F n2 -t 10; echo "off: $?"
stonith_admin -F n3 -t 2; echo "off other: $?"
sort /run/input
cibadmin --delete --xpath "//rsc_location[@id='l1']"
await b yes
cibadmin --delete --xpath "//primitive[@id='a']"
await a no
