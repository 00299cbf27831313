#!/bin/bash
# Runs the tools in PATH on copies of cib.xml, and prints what they say. The commands are those whose results depend on the release.
# shellcheck disable=SC2016 # the commands expand their own variables
original=$(dirname "$(realpath "$0")")/cib.xml
directory=$(mktemp -d) && cd "$directory" || exit
trap 'rm -r "$directory"' EXIT
export CIB_file=cib.xml CIB_shadow_dir=. LC_ALL=C TZ=UTC

# Leaves out times, the causes and warnings that Systole adds, and the lines of upstream's log.
comparable() {
  sed -E 's/ (cib-last-written|update-[a-z]+|request)="[^"]*"//g
    s/^(.*parse input from (input string|absent)).*/\1/; s/(No such device or address): absent.*/\1/
    /^(Cause:|warning: op .daily|Couldn.t parse input|\(.*\)\s+(error|warning):|$)/d'
}

show() {
  cp "$original" cib.xml
  echo "\$ $1"
  bash -c "$1" > out 2> err < /dev/null
  echo "status $?" >> err
  cat out err | comparable
  echo
}

is_from() { # release
  printf '%s\n' "$1" "$(cibadmin --version | sed -n '1s/^Pacemaker \([0-9.]*\).*/\1/p')" | sort -C -V
}

db='//primitive[@id="db"]'
show "cibadmin -Q -n -A '$db/@description'"
show "cibadmin -Q -n -A '//node/@*'"
show "cibadmin -Q -n -A '//comment() | //node[1] | /cib/@epoch'"
show "cibadmin -Q -e -A '//node/@id'"
show "cibadmin -M -A '$db/@description' -X '<primitive id=\"db\" description=\"new\"/>' && cibadmin -Q -n -A '$db'"
show "cibadmin -P -X '<diff format=\"2\"><version><source admin_epoch=\"0\" epoch=\"9\" num_updates=\"0\"/></version></diff>'"
show "crm_resource -r db --element -d description && cibadmin -Q -n -A '$db'"
show "cibadmin -M -c -o nodes -X '<node id=\"3\" uname=\"three\"/>' && cibadmin -Q -n"
show "cibadmin -C -o configuration -X '<acls/>' && cibadmin -M -c -o tags -X '<tags/>' && cibadmin -Q -n"
show "cibadmin -C -o nodes -X '<node id=\"1\"/>'"
show 'crm_resource --locate'
show 'crm_resource -r db --digests'
show 'crm_resource --validate -r db --class ocf'
show 'crm_resource --validate --class stonith --agent absent'
show 'crmadmin -N cluster,guest; crmadmin -N clusters'
show 'crm_simulate -L -S | grep "action: db"'
show 'sed -i "s/replicas=/replicas-per-host=\"2\" &/" cib.xml && crm_simulate -L 2>&1 | grep "bundle set"'
show 'crm_simulate -L -U | grep capacity'
show 'crm_mon --output-as xml --exclude all --include options | grep cluster_options'
show 'crm_attribute --list-options cluster --all --output-as xml | grep -o "<parameter name=\"[a-z-]*\"" | cut -d \" -f 2 | sort | xargs'
show 'for kind in primitive fencing; do crm_resource --list-options $kind --all --output-as xml | grep -o "<parameter name=\"[a-z_-]*\"" | cut -d \" -f 2 | sort | xargs; done'
show 'for date in 2027 "2027 10:00Z" 0000-01-01 2027-01-01T10:00-0230; do iso8601 -d "$date"; done'

# Earlier releases would remove the element, which Systole refuses.
is_from 3.0.2 || exit 0

show "cibadmin -D -A '$db/@description' && cibadmin -Q -n -A '/cib | $db'"
show "cibadmin -D -A '$db/@type'"
show "cibadmin -D -A /cib/@epoch"
show "cibadmin -d -f -A '//comment() | //@description' && cibadmin -Q -n -A '/cib | //comment() | $db'"
show "cibadmin -R -A '$db/@description' -X '<utilization id=\"u\"/>' && cibadmin -Q -A '$db'"
show "cibadmin --update-status -M -o status -X '<node_state id=\"1\" join=\"down\"/>' && cibadmin -n -A '//node_state[1]'"
show 'cibadmin -M'
show 'cibadmin -D'
show 'cibadmin -C -x absent'
show "cibadmin -Q -n -X '<broken'"
show 'cibadmin -e -o nodes'
show 'cibadmin -e -A //node --output-as xml'
show 'cibadmin -B -S text && cibadmin -S text'
show 'CIB_file=absent cibadmin'
show 'crm_diff; crm_diff -o cib.xml; crm_diff -o cib.xml -n cib.xml -u -c; crm_diff -o cib.xml -p absent'
show "echo '<diff format=\"2\"/>' > patch && crm_diff -O '<a/>' -p patch -u"
show 'crm_shadow -b -c s > /dev/null && export CIB_shadow=s && CIB_file= crm_attribute -n a -v b && crm_shadow -d | grep Diff:'
show 'crm_resource -r db --fail -N one'
show 'for options in "--class ocf" "--class lsb" "--agent a" "--class lsb --provider p"; do crm_resource --validate $options; done'
show 'stonith_admin -t -1 -L'
show 'crm_attribute -n stonith-enabled -v true && crm_verify -L; crm_verify -L -V'
show 'crm_attribute -n stonith-timeout -v soon && crm_verify -L -V'
show 'crm_attribute -n fencing-enabled -v false && crm_attribute -n no-quorum-policy -v fence && crm_verify -L -V'
show "cibadmin -D -X '<primitive id=\"power\"/>' && crm_verify -L -V"
show 'sed -i "s/replicas=/replicas-per-host=\"2\" &/" cib.xml && crm_verify -L -V'
show "crm_simulate -L -S -O run > /dev/null && cibadmin -R -x run && cibadmin -D -X '<primitive id=\"power\"/>' && crm_verify -L -V"
show 'sed -i "s/ validate-with=.[^ ]*//" cib.xml && crm_simulate -x cib.xml 2> /dev/null'
for option in enable-startup-probes concurrent-fencing stop-orphan-resources cancel-removed-actions; do
  show "crm_attribute -n $option -v false && crm_verify -L -V"
done

# Earlier releases crash or fail.
is_from 3.0.4 || exit 0

show "sed 's/ epoch=\"5\"/ epoch=\"8\"/' cib.xml > new && cibadmin -R -A /cib -x new && cibadmin -Q -n"
show "sed 's/ epoch=\"5\"/ epoch=\"4\"/' cib.xml > new && cibadmin -R -A /cib -x new"
