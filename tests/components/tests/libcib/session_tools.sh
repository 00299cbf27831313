# Runs Debian's tools on the CIB that the caller selects. Sessions with CIB files and with a CIB manager begin like this.
tools() {
  run cibadmin -Q
  run cibadmin -Q -o nodes
  run cibadmin -Q -o nosuch
  run cibadmin -Q -n
  run cibadmin -Q -l
  run cibadmin -Q -A //nodes
  run cibadmin -Q -A //none
  run cibadmin -Q -e -A '//crm_config'
  run cibadmin -C -o resources -X '<primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/>'
  run cibadmin -C -o resources -X '<primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/>'
  run cibadmin -C -o resources -X '<primitive id="b" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="b-m"><nvpair id="b-m-1" name="target-role" value="Stopped"/></meta_attributes></primitive>'
  run cibadmin -M -o resources -X '<primitive id="a" description="x"/>'
  run cibadmin -M -o resources -X '<primitive id="zz" description="x"/>'
  run cibadmin -M -c -o resources -X '<primitive id="zz" class="ocf" provider="pacemaker" type="Dummy"/>'
  # only Systole's manager has raised the epoch for that addition
  run cibadmin -M -X '<cib epoch="20"/>'
  run cibadmin -C -o resources -X '<bogus id="q"/>'
  run cibadmin -M -A '//primitive[@id="a"]' -X '<primitive id="a" description="y"/>'
  run cibadmin -D -A '//primitive[@id="zz"]'
  run cibadmin -D -o resources -X '<primitive id="nosuch"/>'
  run cibadmin --delete-all -A '//primitive[@id="b"]' --force
  run cibadmin -R -o resources -X '<resources><primitive id="c" class="ocf" provider="pacemaker" type="Dummy"/></resources>'
  run cibadmin -B
  run cibadmin -Q -A '//primitive'
  run cibadmin -P -X '<diff format="2"/>'
  run cibadmin -M -X '<cib epoch="999"/>'
  run cibadmin -Q -A '//cib' -n
  run crm_attribute -n foo -v bar
  run crm_attribute -n foo -G
  run crm_attribute -n foo -G -q
  run crm_attribute -n nofoo -G
  run crm_attribute -n nofoo -G -d dflt
  run crm_attribute -n foo -v baz -t rsc_defaults
  run crm_attribute -n foo -G -t rsc_defaults
  run crm_attribute -n foo -G -t op_defaults
  run crm_attribute --type op_defaults --name timeout --update 20s
  run cibadmin -C -o nodes -X '<node id="1" uname="n1"/>'
  run cibadmin -C -o nodes -X '<node id="2" uname="n2"/>'
  run crm_attribute -N n1 -n standby -v on -l forever
  run crm_attribute -N n2 -n standby -G -l forever
  run crm_attribute -N nope -n standby -G -l forever
  run crm_attribute -N n1 -n standby -D -l forever
  run crm_attribute -n foo -D
  run crm_attribute -n foo -D
  run crm_attribute --pattern foo -N n1 -v x
  run crm_standby -N n2 -v on
  run crm_standby -N n2 -G
  run crm_standby -N n2 -D
  run crm_attribute -n enable-acl -v true
  run cibadmin -C -o acls --allow-create -X '<acl_role id="r"><acl_permission id="r-1" kind="read" xpath="/cib"/></acl_role>'
  run cibadmin -M -c -o acls -X '<acls><acl_role id="r"><acl_permission id="r-1" kind="read" xpath="//nodes"/></acl_role><acl_target id="nobody"><role id="r"/></acl_target></acls>'
  run env CIB_user=nobody cibadmin -Q
  run env CIB_user=nobody cibadmin -M -o nodes -X '<node id="1" description="d"/>'
  run env CIB_user=daemon cibadmin -Q
  run crm_attribute -n enable-acl -D
  run crm_resource -L
  run crm_resource -r c -p par -v val
  run crm_resource -r c -g par
  run crm_resource -r c -p target-role -m -v Stopped
  run crm_resource -r c -d par
  run crm_resource -r c --locate
  run crm_resource -q -l
  run crm_resource -r c -q -W
  run crm_resource -r c --query-xml
  run crm_resource -r c -M -N n1
  run crm_resource -r c -U
  run crm_resource -O
  run crm_resource --constraints -r c
  run crm_ticket -t T --grant --force
  run crm_ticket -l
  run crm_ticket -t T -s
  run crm_ticket -t T -q
  run crm_ticket -t T -S foo -v 1
  run crm_ticket -t T -G foo
  run crm_ticket -t T -D foo
  run crm_ticket -t T --cleanup --force
  run crm_ticket -t T -g
  run crm_ticket -t T --revoke --force
  run crm_verify -L
  run crm_verify -L -V
  run crm_verify -p
  run crm_mon -1 -r
  run crm_mon -1 --output-as xml
  run crm_mon -1 --output-as html
  run crm_simulate -L
}

