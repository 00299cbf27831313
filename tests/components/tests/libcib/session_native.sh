# Runs Debian's tools on a CIB manager, in the empty folder $1. The caller selects the libcib.
D=$1
cd "$D" || exit 1
# replaces what differs between runs: the folder and times
normal() { sed "s#$D#DIR#g; s#cib-last-written=\"[^\"]*\"##g; s#update-origin=\"[^\"]*\"##g; s#\b20[0-9][0-9]\b#Y#g; s#[A-Z][a-z][a-z] [A-Z][a-z][a-z] [ 0-9][0-9] [0-9:]*#T#g; s#[0-9][0-9]:[0-9][0-9]:[0-9][0-9]#T#g; s#\"1[0-9]\{9\}\"#E#g"; }
run() {
  echo "\$ $*" | normal
  timeout 60 "$@" 2>&1 | normal
  echo "= ${PIPESTATUS[0]}"
}
tools
run cibadmin -M -o resources -X '<primitive id="c" description="zz"/>'
run cibadmin -Q --xpath '/cib/configuration/resources/primitive | //node'
run cibadmin -E --force
run cibadmin -Q
# shadow
export CIB_shadow_dir=$D; 

# removes the time of the last change, which may or may not differ between two CIBs
timeless() { sed 's# cib-last-written="[^"]*"##'; }
cibadmin -Q | timeless > d.xml
run cibadmin -C -o nodes -X '<node id="9" uname="n9"/>'
cibadmin -Q | timeless > c.xml
run crm_diff -o d.xml -n c.xml
crm_diff -o d.xml -n c.xml > p.xml 2>/dev/null
run cibadmin -P -x p.xml
run cibadmin -R -x c.xml
run cibadmin -R -x d.xml
run crm_shadow -b -c one --force
run env CIB_shadow=one cibadmin -C -o nodes -X '<node id="7" uname="s"/>'
run env CIB_shadow=one crm_shadow -b -p
run env CIB_shadow=one crm_shadow -b -d
run env CIB_shadow=one crm_shadow -b -C one --force
run cibadmin -Q
run crm_shadow -b -D one --force
run env CIB_user=nobody cibadmin -Q
run crm_resource -L
