# Runs Debian's tools on CIB files in the empty folder $1. The caller selects the libcib.
D=$1
cd "$D" || exit 1
export CIB_file=$D/c.xml
# replaces what differs between runs: the folder and times
normal() { sed "s#$D#DIR#g; s#\b20[0-9][0-9]\b#Y#g; s#[A-Z][a-z][a-z] [A-Z][a-z][a-z] [ 0-9][0-9] [0-9:]*#T#g; s#[0-9][0-9]:[0-9][0-9]:[0-9][0-9]#T#g; s#\"1[0-9]\{9\}\"#E#g; s#^(\([a-z_]*\)@[^)]*)#(\1)#"; }
run() {
  echo "\$ $*" | normal
  timeout 60 "$@" 2>&1 | normal
  echo "= ${PIPESTATUS[0]}"
}
cibadmin --empty > c.xml 2>/dev/null
run cat c.xml
tools
run cibadmin --md5-sum -x c.xml
run cibadmin --md5-sum-versioned -x c.xml
run cibadmin --upgrade --force
run cibadmin --ping
run cibadmin -N --set-master
run cibadmin -S
run cibadmin -s
run crm_attribute -N n1 -n standby -G -l forever
run crm_verify -x c.xml
run crm_verify -x c.xml -V
run crm_node -l
run crm_simulate -Lsx c.xml
run crm_simulate -x c.xml -S
run crm_diff -o c.xml -n c.xml
cp c.xml d.xml
run cibadmin -M -o resources -X '<primitive id="c" description="zz"/>'
run crm_diff -o d.xml -n c.xml
run crm_diff -u -o d.xml -n c.xml
crm_diff -o d.xml -n c.xml > p.xml 2>/dev/null
cp c.xml keep.xml; cp d.xml c.xml
run cibadmin -P -x p.xml
run cmp c.xml keep.xml
run cibadmin -P -x p.xml
run cibadmin -Q --xpath '/cib/configuration/resources/primitive | //node'
run cibadmin -E --force
run cibadmin -Q
run cat c.xml
cp c.xml e.xml.1; bzip2 -c c.xml > b.xml.bz2
run env CIB_file=$D/b.xml.bz2 cibadmin -Q
run env CIB_file=$D/b.xml.bz2 cibadmin -M -o crm_config -c -X '<cluster_property_set id="x"/>'
run bzcat b.xml.bz2
run env CIB_file=$D/nosuch.xml cibadmin -Q
: > empty.xml; run env CIB_file=$D/empty.xml cibadmin -Q
echo '<cib validate-with="pacemaker-3.9" epoch="1"><bogus/></cib>' > inv.xml; run env CIB_file=$D/inv.xml cibadmin -Q
run env CIB_file=$D/inv.xml crm_verify -L -V
run env CIB_file=$D/inv.xml crm_mon -1
echo '<cib admin_epoch="0" epoch="1" num_updates="0"><configuration><crm_config/><nodes/><resources/><constraints/></configuration></cib>' > noval.xml; run env CIB_file=$D/noval.xml cibadmin -Q
run env CIB_file=$D/noval.xml cibadmin -B
run cat noval.xml
# roots that are not <cib>, one of them with a <cib> inside
other() { for file in foo nested; do cp $file.xml w.xml; run env CIB_file=$D/w.xml "$@"; run cat w.xml; done; }
echo '<foo id="x" validate-with="none"><bar id="1" a="b"/><configuration><resources/></configuration></foo>' > foo.xml
echo '<foo validate-with="none"><cib epoch="1"><configuration><resources/></configuration><status/></cib></foo>' > nested.xml
other cibadmin -Q
other cibadmin -Q -o resources
other cibadmin -Q --xpath //bar
other cibadmin -C -o resources -X '<primitive id="e"/>'
other cibadmin -M -X '<bar id="1" a="c"/>'
other cibadmin -M -c -X '<baz id="1" a="c"/>'
other cibadmin -D -X '<bar id="1"/>'
other cibadmin -D --xpath //bar
other cibadmin -R -X '<bar id="1" a="d"/>'
other cibadmin -B
# a CIB that names no schema is accepted, and the errors of all schemas are printed
sed 's#<resources/>#<resources><primitive id="p" class="ocf" provider="pacemaker" tpe="Dummy"/></resources>#' noval.xml | sed 's/ validate-with="[^"]*"//' > unfit.xml
run env CIB_file=$D/unfit.xml cibadmin -Q
run env CIB_file=$D/unfit.xml cibadmin -B
run cat unfit.xml
# new elements without attributes do not change the version
cp c.xml plain.xml
run env CIB_file=$D/plain.xml cibadmin -C -o configuration -X '<tags/>'
run env CIB_file=$D/plain.xml cibadmin -M -c -o configuration -X '<alerts/>'
run env CIB_file=$D/plain.xml cibadmin -C -o configuration -X '<fencing-topology><fencing-level id="f" target="a" index="1" devices="d"/></fencing-topology>'
run cat plain.xml
# a patch that moves an element behind the last one
cat > order.xml <<'END'
<cib crm_feature_set="3.16.1" validate-with="none" admin_epoch="0" epoch="1" num_updates="0"><configuration><resources><a id="1"/><a id="2"/><a id="3"/></resources></configuration><status/></cib>
END
for place in 0 1 2 3 9; do
  cp order.xml moved.xml
  run env CIB_file=$D/moved.xml cibadmin -P -X '<diff format="2"><version><source admin_epoch="0" epoch="1" num_updates="0"/><target admin_epoch="0" epoch="2" num_updates="0"/></version><change operation="move" path="/cib/configuration/resources/a[@id='"'1'"']" position="'$place'"/><change operation="modify" path="/cib"><change-list><change-attr name="epoch" operation="set" value="2"/></change-list><change-result><cib crm_feature_set="3.16.1" validate-with="none" admin_epoch="0" epoch="2" num_updates="0"/></change-result></change></diff>'
  run cat moved.xml
done
# decisions of access control
cat > acl.xml <<'END'
<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration><crm_config><cluster_property_set id="s"><nvpair id="s-1" name="enable-acl" value="true"/><nvpair id="s-2" name="foo" value="1"/></cluster_property_set></crm_config><nodes/><resources><primitive id="a" class="ocf" provider="pacemaker" type="Dummy" description="d"/></resources><constraints/><acls><acl_target id="daemon"><role id="r"/></acl_target><acl_target id="bin"><role id="w"/></acl_target><acl_role id="r"><acl_permission id="r-1" kind="read" xpath="/cib"/><acl_permission id="r-2" kind="write" xpath="//meta_attributes"/></acl_role><acl_role id="w"><acl_permission id="w-1" kind="write" xpath="/cib"/><acl_permission id="w-2" kind="deny" xpath="//resources"/></acl_role></acls></configuration><status/></cib>
END
export PCMK_stderr=1 PCMK_trace_functions=pcmk__check_acl,pcmk__apply_creation_acl CIB_file=$D/rules.xml
for user in nobody daemon bin; do
  export CIB_user=$user
  for change in \
    '-C -o resources -X <primitive_id="b"_class="ocf"_provider="pacemaker"_type="Dummy"/>' \
    '-C -o resources -X <primitive_id="b"_class="ocf"_type="Dummy"><meta_attributes_id="m"/></primitive>' \
    '-M -X <nvpair_id="s-2"_value="2"/>' '-D -X <nvpair_id="s-2"/>' '-D -X <primitive_id="a"/>' \
    '-M -o resources -X <primitive_id="a"><meta_attributes_id="m"><nvpair_id="n"_name="x"_value="y"/></meta_attributes></primitive>'; do
    cp acl.xml rules.xml
    words=(); for word in $change; do words+=("${word//_/ }"); done
    words=("${words[@]//meta attributes/meta_attributes}")
    run cibadmin "${words[@]}"
    run cmp acl.xml rules.xml
  done
done
unset CIB_user
# an upgrade step by step
export PCMK_trace_functions=apply_upgrade,update_validation CIB_file=$D/old.xml
sed 's/pacemaker-3.9/pacemaker-2.10/' acl.xml > old.xml
run cibadmin --upgrade --force -V -V
run cat old.xml
export -n PCMK_stderr PCMK_trace_functions
# log lines about changes
logged() { run "$@" | grep -e '^[$=]' -e '(cib_perform_op)'; }
PRIMITIVE='<primitive id="o" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="o-m" name="monitor" interval="10s"/></operations></primitive>'
export PCMK_stderr=yes CIB_file=$D/new.xml
cp c.xml new.xml
logged cibadmin -V -V -V -V -C -o resources -X "$PRIMITIVE"
logged cibadmin -V -V -V -V -M -o resources -X '<primitive id="o" type="Stateful"/>'
logged cibadmin -V -V -V -V -C -o resources -X '<primitive id="o2" class="ocf" provider="pacemaker" type="Dummy"/>'
logged cibadmin -V -V -V -V -D -X '<primitive id="o"/>'
# a CIB of pacemaker before 1.1.12 with format 1 patches: log lines and results
export CIB_file=$D/old.xml
sed 's/crm_feature_set="[^"]*"/crm_feature_set="3.0.7"/' c.xml > old.xml; cp old.xml older.xml
logged cibadmin -V -V -V -V -C -o resources -X "$PRIMITIVE"
logged cibadmin -V -V -V -V -M -o resources -X '<primitive id="o" type="Stateful"/>'
logged cibadmin -V -V -V -V -M -o status -X '<node_state id="1" uname="one"/>'
logged cibadmin -V -V -V -V -C -o status -X '<node_state id="1" uname="one"/>'
logged cibadmin -V -V -V -V -B
crm_diff -o older.xml -n old.xml > p1.xml 2>/dev/null
export -n PCMK_stderr; export CIB_file=$D/older.xml
run cat p1.xml
sed 's/ digest="/&0/' p1.xml > wrong.xml; run cibadmin -P -x wrong.xml
run cibadmin -P -x p1.xml
run cibadmin -P -x p1.xml
run cat older.xml
export CIB_file=$D/c.xml
# shadow
export CIB_shadow_dir=$D; 
run crm_shadow -b -e one --force
run crm_shadow -b -w
run env CIB_shadow=one cibadmin -Q
run env CIB_shadow=one cibadmin -C -o nodes -X '<node id="7" uname="s"/>'
run env CIB_shadow=one crm_shadow -b -p
run env CIB_shadow=one crm_shadow -b -F
run env CIB_shadow=one crm_shadow -w
run env CIB_shadow=one crm_shadow -d
run crm_shadow -b -D one --force
run ls
