# Sessions with pacemaker's tools on the host n1.

# runs a function with a tool and each line of standard input
each() { while read -r options; do eval "$* $options" < /dev/null; done; }
agent() { OCF_RESOURCE_INSTANCE=db OCF_RESKEY_CRM_meta_on_node=n2 run "$@"; }

new_file() {
  export CIB_file=/run/cib.xml
  nodes='<node id="1" uname="n1"/><node id="2" uname="n2"/>'
  far='<primitive id="far" class="ocf" provider="pacemaker" type="remote"/>'
  role='<acl_role id="r"><acl_permission id="p" kind="read" xpath="/cib"/></acl_role>'
  cibadmin --empty | sed -e "s|<nodes/>|<nodes>$nodes</nodes>|; s|<resources/>|<resources>$far</resources>|" \
    -e "s|<constraints/>|&<acls>$role<acl_target id='reader'><role id='r'/></acl_target></acls>|" \
    -e 's|<status/>|<status><node_state id="1" uname="n1"/><node_state id="2" uname="n2"/></status>|' > $CIB_file
}

no_cluster() {
  each run <<'END'
crm_attribute -n a
crm_attribute -n a --output-as=xml
crm_attribute -n a --output-as=json
crm_master -r db -G
attrd_updater -n a -U 1
attrd_updater -n a -D
crm_node -l
END
  agent crm_node -n
  each status <<'END'
crm_attribute --nonsense
crm_attribute -p -v 1
crm_attribute --help-all
crm_master -v 1
crm_standby --nonsense
attrd_updater -n a -Q
attrd_updater -U 1
attrd_updater -n a -l never
crm_node
crm_node -n
crm_node -R n2
crm_node -f -R n2
env CIB_file=/run/missing crm_attribute -n a
env CIB_file=/etc/passwd crm_attribute -n a
END
  for tool in crm_attribute crm_master crm_standby crm_node attrd_updater; do
    $tool --version | head -n 1 | cut -d ' ' -f 1,2
  done
}

# what works alike on a file and in a cluster
permanent() {
  each run crm_attribute <<'END'
-n a
-n a -q -d none
-n a -d none
-n a -v 1
-n a -Gq
-n a -v value++
--attr-name a --get-value -Q
-n a -v 5 -G stray
-n a --output-as=xml
-n a --output-as none
-n empty -v ""
-n empty
-n odd -v "<a> & \"b\" 'c'"
-n odd
-n lines -v "$(printf 'a\tb\nc')"
-n lines
-n lines -q
-n last -v 9
-t crm_config -s other -n a -v 7
-n a
-n a -v 8
-n a -v 8 --output-as=xml
-n a -s other -q
-n a -i other-a
-n a -i other-a -D
-n a -s cib-bootstrap-options -D
-n a -D
-D
-N N2 -n site -v east
-U n2 -l forever -n rack -v -1
-N n2 -n 'a#b' -v 1
-N n2
-N n2 -P '^s'
-N n2 -P nothing
-N n2 -P '^s' -v south
-N n2 -n rack -D -q
-N n9 -n site
-N far -n site -v west
-N far -n site -v north
-z -n cpu -v 4
-z -n cpu
-t rsc_defaults -n priority -v 3
-t op_defaults -n timeout -v 30
-t op_defaults -n timeout -D
-t nonsense -n a
-l reboot -t nodes -n here -v 1
END
  each agent crm_master <<'END'
-v 10
--get-value -Q
-r other -N n1 --lifetime forever -v 5
-D
-G
END
  each run crm_standby -N n2 <<'END'
-G
-l forever
-v on
--query --quiet
-D
END
}

files() {
  new_file
  permanent
  each agent <<'END'
crm_attribute -p -v 5
crm_attribute -p web -v 6
crm_attribute --promotion --query
crm_attribute -l reboot -P ^master -v 7
crm_attribute -l reboot -P web -D
crm_attribute -l reboot -N localhost
crm_attribute -t tickets -n granted -v yes
crm_attribute -t tickets -n granted
crm_standby -l reboot -v on
crm_standby
crm_standby -D
END
  for prefix in '' OCF_RESKEY_; do
    agent env ${prefix}CRM_meta_container_attribute_target=host ${prefix}CRM_meta_physical_host=n1 crm_attribute -p -d host
  done
  status crm_attribute -n "it's spaced" -v 1
  status crm_attribute -njoined -v1
  status crm_attribute -n a -i 1 -v 1
  crm_attribute -n enable-acl -v true
  for user in reader stranger; do
    for command in -G '-v 1' -D '-N n2'; do run env CIB_user=$user crm_attribute -n odd $command; done
  done
  cat $CIB_file | CIB_file=/proc/self/fd/0 crm_attribute -n last --output-to /run/value; cat /run/value
  cp $CIB_file /var/lib/pacemaker/cib/shadow.s
  CIB_shadow=s run crm_attribute -N n1 -l reboot -n shadow -v 1
  sed 's/ cib-last-written="[^"]*"//' $CIB_file /var/lib/pacemaker/cib/shadow.s
}

# waits until the CIB has all earlier changes of the attribute daemon
settle() {
  mark=$((mark + 1))
  attrd_updater -n mark -U $mark
  await "[ \$(crm_attribute -l reboot -n mark -q) = $mark ]"
}

cluster() {
  cibadmin -C -o nodes -X '<nodes><node id="2" uname="n2"/><node id="3" uname="n3"/><node id="far" uname="far" type="remote"/></nodes>'
  permanent
  cibadmin -Q | grep -o 'update-client="[^"]*"'
  each run <<'END'
attrd_updater -n t-a -U 1
attrd_updater -n t-b -v 'say "b"' -q -S status
attrd_updater -n t-c -B 3 -d 0 -s own
attrd_updater -n t-d -U 4 -p --lifetime reboot
attrd_updater -n t-d -Y
attrd_updater -n t-d -U 5 -p -N n3
crm_attribute -l reboot -n t-e -v 5
crm_attribute -t status -n t-f -v 6
crm_master -r t-g -l reboot -v 7
END
  settle
  each run <<'END'
attrd_updater -n t-a -D
crm_attribute -l reboot -P '^t-[e]' -v 7
crm_attribute -l reboot -n t-f -D
attrd_updater -R
END
  settle
  for name in a b c e f unknown; do
    run attrd_updater -n t-$name -N n1
    run crm_attribute -l reboot -n t-$name
  done
  for options in -Q -QA '-N localhost' '-N n3 --output-as=xml'; do run attrd_updater -n t-d $options | sort; done
  cibadmin -Q -o status | grep -o 'id="[^"]*-t-.*' | sort
  for options in -n -i -l -p '-l -p' -q '-N 1' '--force -R n3' '-f -R 2'; do run crm_node $options; done
  status crm_node -N 9
  cibadmin -Q -o nodes
  cibadmin -Q -o crm_config | grep -v 'dc-version\|have-watchdog\|cluster-' | sort
}

# options that 2.1.5 does not have
newer() {
  for option in -n -i -l -p -q; do run crm_node $option --output-as=xml; done
  each run <<'END'
attrd_updater -n u-a -U 1 --wait=local
attrd_updater -n u-b -U 2 -z -W cluster
attrd_updater -P ^u-a -U 3 -W local
crm_attribute -l reboot -n u-c -v -INFINITY --wait cluster
attrd_updater -n u-a
attrd_updater -n u-c
END
  settle
  cibadmin -Q --xpath '//transient_attributes/utilization/nvpair'
  for list in 'crm_attribute --list-options=cluster' 'crm_resource --list-options=primitive' 'crm_resource --list-options=fencing'; do
    $list --output-as=xml
  done | grep '<parameter \|<content\|<option\|<deprecated' |
    awk '/<parameter/ { name = $2 } { print name $0 }' | grep -v disabled-safeguards | sort
}
