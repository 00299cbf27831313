# Sessions with the tools for administrators on the host n1, whose cluster has the resource r.

# hides what differs between two clusters: times, and numbers of calls and changes. Also hides two known differences of 3.0:
# warnings about joined values, and line breaks in a fence agent's descriptions
timeless() {
  sed -E -e 's/[A-Z][a-z]{2} [A-Z][a-z]{2} [ 0-9]{2} [0-9:]{8} [0-9]{4}/TIME/g; s/20[0-9-]{8} [0-9:]{8}/TIME/g; s/TIME\.[0-9]{6}/TIME.US/' \
    -e 's/(call|exec|queued|epoch|num_updates|last-granted|exec-time|queue-time)=("?)[0-9]+/\1=\2N/g; s/ after [0-9.]+m?s$//' \
    -e 's/stonith_admin\.[0-9]+/CLIENT/; /Last change|last_change/d; s/ request="[^"]*"//' \
    -e '/^! (Deprecated argument format|Please use)/d'
}
# waits without the tool under test
idle() { sleep 0.5; await '[ "$(/usr/sbin/crmadmin -qS n1)" = S_IDLE ]'; }
# shows the status and the output, without the controller's replies, of which the reference shows as many as are late
unreplied() { run "$@" | grep -v 'repl[yi]'; idle; }
primitive() { echo "<primitive id='$1' class='ocf' provider='pacemaker' type='$2'>$3</primitive>"; }
option() { echo "<$1_attributes id='$2'><nvpair id='$2-1' name='$3' value='$4'/></$1_attributes>"; }

# Replaces two agents that the cluster does not use. The OCF agent shows its variables, and hangs while /run/hang-ACTION exists.
# It runs /run/agent-RESOURCE first, if that exists. The agents are written once: a file that is being executed can't be written.
install_agents() {
  mountpoint -q /usr/sbin/fence_legacy && return
  cat > /run/ocf <<'END'
#!/bin/sh
case $1 in
  meta-data) exec /usr/lib/ocf/resource.d/pacemaker/Dummy meta-data;;
  validate-all) env | grep '^OCF_\|^HA_debug' | sort; echo 'ocf-exit-reason:<no>' >&2; exit 6;;
esac
[ ! -e /run/agent-$OCF_RESOURCE_INSTANCE ] || . /run/agent-$OCF_RESOURCE_INSTANCE
while [ -e /run/hang-$1 ]; do sleep 0.1; done
exec /usr/lib/ocf/resource.d/pacemaker/Dummy "$@"
END
  cat > /run/fence <<'END'
#!/bin/sh
input=$(sort)
case $input in
  *action=metadata*) echo '<resource-agent name="f"><longdesc>a &amp; b</longdesc><parameters><parameter name="plug" required="1"/></parameters>
    <actions><action name="off"/><action name="on"/><action name="reboot"/><action name="list"/></actions></resource-agent>';;
  *action=list*) echo 'n8,\nn9,';;
  *action=validate-all*) echo "$input";;
  *=n9*) exit 1;;
esac
END
  chmod 755 /run/ocf /run/fence
  mount --bind /run/ocf /usr/lib/ocf/resource.d/pacemaker/SysInfo
  mount --bind /run/fence /usr/sbin/fence_legacy
}

alone() {
  install_agents
  each run <<'END'
cibadmin -Q
cibadmin -E
crm_mon -1
crm_mon --output-as=xml
crm_resource -r r -Qzg cpu
crm_ticket -l
crm_shadow -bc new
crmadmin -D
crmadmin -P
stonith_admin -L
stonith_admin -I
stonith_admin -M -a fence_legacy
stonith_admin -M -a fence_legacy --output-as=xml
stonith_admin -M -a fence_none
stonith_admin -K -a fence_legacy -o a=1 -o pcmk_host_list=n1
stonith_admin -K -a fence_legacy -o a=1 --output-as=xml
stonith_admin -K -a fence_none
crm_resource --list-standards
crm_resource --list-standards --output-as=xml
crm_resource --list-ocf-providers
crm_resource --list-agents ocf:pacemaker --output-as=xml
crm_resource --list-agents stonith
crm_resource --list-agents ocf:none
crm_resource --list-ocf-alternatives Dummy
crm_resource --show-metadata ocf:pacemaker:Stateful
crm_resource --show-metadata stonith:fence_legacy
crm_resource --show-metadata ocf:Dummy
crm_resource --validate --class ocf --provider pacemaker --agent SysInfo --option a=1
crm_resource --validate=10 --class ocf --provider pacemaker --agent SysInfo --output-as xml
crm_resource --validate --class ocf --provider pacemaker --agent None
iso8601 -d '2027-01-31 10:00:00 +02:00' -D P1MT62S -W
END
  each status <<'END'
crm_verify -L
crm_verify -x /etc/passwd
crm_rule -cr a
crmadmin -N
crmadmin -t 100ms --version
cibadmin -Q stray
crm_failcount -G
END
  for word in expired digests fence-history history broadcast cleanup; do
    for tool in crm_resource crm_mon stonith_admin; do $tool --help-all; done | grep -om1 -e --$word
  done
  cibadmin -! | sed 's/(Build: [^)]*)//'
  new_file
  cibadmin -Q | tee /run/old | CIB_file=/proc/self/fd/0 crm_mon --as-xml
  cibadmin -C -o resources -X "$(primitive e SysInfo "$(option instance i a 1)$(option meta meta a-b 2)")"
  each run <<'END'
crm_resource -r e b=2 --validate
crm_resource -r e --force-check
crm_resource -r e -B
crm_resource -r e -Q -z -g cpu
crm_diff -o /run/old -n $CIB_file --no-version
crm_diff -o /run/old -n $CIB_file --cib
cibadmin -5 -x /run/old
cibadmin -6 -x /run/old
cibadmin -Qe --xpath //node
cibadmin -Qen --xpath //node
END
  for format in text xml; do
    for options in -l -O -o -Y '-r e -Y -N n1' '-r e -g a' '-r e -W' '-r e -q' '-r e -a' '-r e -N n1 --digests' '-r none -W' \
      '--list-ocf-alternatives none' '--list-ocf-alternatives Dummy' '-r e -M -N n1' '-r e -U'; do
      run crm_resource $options --output-as=$format
    done
    for command in 'crmadmin -N all' 'crm_verify -L' 'crm_rule -cr none'; do run $command --output-as=$format; done
  done
  crm_resource -c | cut -d ' ' -f 1-10
}

resources() {
  cibadmin -C -o resources -X "<resources><group id='g'>$(primitive a Dummy)$(primitive b Dummy)</group>
    <clone id='c'>$(primitive db Stateful)$(option meta meta promotable true)</clone></resources>"
  await 'crm_resource -W -r c | grep Promoted'
  each run <<'END'
crm_resource --wait -Q
crmadmin -D
crmadmin -S n1
crmadmin -S n1 --output-as=xml
crmadmin -P
crmadmin -S n9 -t 100ms
crm_mon -bD1
crm_mon -r1 --include none,nodes --node n1
crm_mon --output-as=xml -U failcounts,operations
crm_resource -W -r db
crm_resource -r a --restart
crm_verify -L
cibadmin -Ql --xpath //none
cibadmin -C -o resources -X "$(primitive r Dummy)"
cibadmin --upgrade --force
END
  status cibadmin -C -o resources -X '<primitive id="x"/>'
  idle
  unreplied crm_resource -r r -F -N n1
  await 'crm_failcount -Gqr r | grep -vx 0'
  idle
  # the failure is counted once or twice
  { run crm_failcount -G -r r; run crm_mon -1fD; } | sed -E 's/(value|fail-count)=[12]/\1=N/'
  unreplied crm_failcount -D -r r
  await 'crm_failcount -Gqr r | grep 0 && ! crm_mon -1 | grep Failed'
  for options in -C '-R -r g' '-R -N n1'; do unreplied crm_resource $options; done
  await 'crm_resource -W -r r | grep n1'
  cibadmin -Q > /run/old
  sed 's|<constraints/>|<constraints><rsc_location id="l" rsc="a" node="n1" score="-5"/></constraints>|' /run/old > /run/new
  crm_diff -u -o /run/old -n /run/new | run cibadmin --patch --xml-pipe
  crm_mon --as-xml | grep '<ban \|crm_mon'
  run crm_shadow -bc s
  CIB_shadow=s run crm_resource -r r -B
  run crm_shadow -fC s
  run crm_resource -r r -U
  crm_attribute -Dq -n last-lrm-refresh > /dev/null
}

tickets() {
  status crm_ticket -t T -g
  each run crm_ticket -t T <<'END'
-q
-g --force -S owner -v1 -S term -v2
-q
-G owner
-l
-s
-L
-D term
-G term
-r --force
-C
END
}

fencing() {
  install_agents
  each run stonith_admin <<'END'
-R d -a fence_legacy -o pcmk_off_retries=1
-L
-l n8 --output-as=xml
-s d
-s d --output-as=xml
-Q d
-Q none
-r n8 -i 1 -v d
-r n8 -i 10 -v d
-h n8
--fence n8
-B n8 --tolerance 0
-F n9
-F n7
-C n9
-h n8
-H n9
-H '*' -V
-H n9 -V --output-as=xml
END
  run crm_mon -1 -I none,fencing
  run crm_mon -1 -I none,fencing-failed -R
  run crm_mon --output-as=xml -I none,fencing
  each run stonith_admin <<'END'
-H '*' --cleanup --broadcast
-d n8 -i 1
-D d
-L
END
}

first_fault() { "$@" < /run/bad 2>&1 | grep -m 1 -o '^.*: element primitive'; }

# what the same words and files mean, without a cluster
meanings() {
  crm_mon --as-xml 2> /dev/null | grep -o '^<crm_mon '
  crm_mon -1 --output-as=html 2> /dev/null | grep -o '</html>'
  new_file
  crm_attribute -n stonith-enabled -v false
  cibadmin -C -o resources -X "<resources>$(for id in web1 webd webweb; do primitive $id Dummy; done)</resources>"
  for pattern in 'web\d' '^(web)\1$' 'web[\w]' '!web[[:digit:]]' '(?i)WEB'; do
    cibadmin -Mc -o constraints -X "<rsc_location id='ban' rsc-pattern='$pattern' node='n1' score='-INFINITY'/>"
    printf '%s bans %s\n' "$pattern" "$(crm_simulate -Ls | grep 'on n1: -INF' | grep -o 'web[a-z0-9]*' | xargs)"
    crm_verify -LV 2>&1 | grep -o "Ignoring constraint.*"
  done
  cibadmin -D -X '<rsc_location id="ban"/>'
  for name in a1 ad; do crm_attribute -N n1 -l reboot -n $name -v 1; done
  run crm_attribute -N n1 -l reboot -P 'a\d'
  run crm_attribute -N n1 -l reboot -n ad --delete-attr=ad
  crm_master -r db -N n1 -v 5
  status crm_master -r db -N n1 -v ''
  run crm_master -r db -N n1 -G
  each status <<'END'
crm_mon -1mr
crm_mon -1m4
crm_mon --help-display
crm_resource --help-queries
crm_attribute --help-selections
stonith_admin --help-fence
iso8601 -D PT
iso8601 -D PT0S
iso8601 -p 2027-01-01/PT
END
  crm_resource -Qr web1 -B -N n1
  sed -i 's/rsc="web1"/rsc="webd"/' $CIB_file
  run crm_resource -r web1 -U
  sed '/id="webd"/s/provider=/provder=/' $CIB_file > /run/bad
  first_fault crm_simulate -x /run/bad
  for mask in 0 077; do (
    umask $mask; rm -rf /run/made /var/lib/pacemaker/cib/shadow.made; mkdir /run/made; cd /run/made
    crm_verify -L -S verified
    crm_simulate -LS -I input -O output -G graph -D drawing
    crm_resource -r webd -q --output-to resource
    crm_mon -1 --output-to text
    crm_mon -1 --output-as=html --output-to page
    crm_shadow -bc made
  ) > /dev/null 2>&1; stat -c '%a %n' /run/made/* /var/lib/pacemaker/cib/shadow.made; done
}

# what 3.0 no longer does
older_meanings() {
  crm_mon --output-as=XML | grep -o '^<pacemaker-result'
  first_fault crm_verify -x /run/bad
  first_fault crm_verify -p
}
