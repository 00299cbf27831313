stonith_admin -I | grep -v "^fence_" | sort | head -n 5
stonith_admin -M -a null; echo "metadata: $?"
stonith_admin -R missing -a external/none; echo "unknown plugin: $?"
stonith_admin -R client -a null -o "hostlist=n3 n4"; echo "add: $?"
cibadmin --replace --scope constraints --xml-text "<constraints/>" || exit 1
cibadmin --replace --scope resources --xml-text "<resources><primitive id='cib' class='stonith' type='null'>
  <instance_attributes id='i'><nvpair id='h' name='hostlist' value='n2 n5'/></instance_attributes></primitive>
  <primitive id='bad' class='stonith' type='null'/></resources>" || exit 1
for try in $(seq 100); do stonith_admin -L | grep -qw bad && break; sleep 0.1; done
stonith_admin -L | sort
for device in client cib bad; do stonith_admin -Q $device; echo "$device: $?"; done
for node in n2 n3 n6; do
  stonith_admin -l $node; echo "devices for $node: $?"
  for action in F U B; do stonith_admin -$action $node -t 10; echo "$action $node: $?"; done
done
stonith_admin -H n3 | sed "s/ successful:.*//"
