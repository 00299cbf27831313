# Advice about resources, constraints and options.

on_n2_configure() {
  configure 'primitive fs NOTED op monitor interval=2' 'primitive db NOTED op monitor interval=2' 'group shop fs db' \
    'primitive cache NOTED op monitor interval=2' 'clone caches cache' "$(only_on_n2 shop)" "$(only_on_n2 caches)"
}

on_n2_resources_have_failed() {
  for id in db cache; do
    touch /run/sick-$id
    eventually says "$id has a fail count" cluster-status
    settle
    follow 'When the cause is gone, run: ' 'crm_resource --cleanup --resource *' cluster-status
    eventually not says 'fail' cluster-status

    touch /run/broken-$id /run/sick-$id
    eventually says "fail-count-$id.*INFINITY" cibadmin --query
    settle
    rm /run/broken-$id
    follow 'For the reasons, run: ' 'cluster-status' cluster-status check | grep "$id.* does not run, because"
    follow 'Repair * on *, then run: ' 'crm_resource --cleanup --resource *' cluster-status
    eventually runs_here $id
    settle
  done
}

ban() {
  crm_resource --quiet --ban --resource "$1" --node "$2"
  settle
}

on_n2_bans_are_left() {
  for pair in shop:db db:db caches:cache; do
    ban "${pair%:*}" n2
    not runs_here "${pair#*:}"
    follow 'is no longer needed, run: ' 'crm_resource --clear --resource *' cluster-status
    eventually runs_here "${pair#*:}"
  done

  # Only the ban that is named may go.
  ban shop n2
  ban shop n3
  follow 'n2 is no longer needed, run: ' 'cibadmin --delete --xml-text *' cluster-status
  eventually runs_here db
  follow 'is no longer needed, run: ' 'crm_resource --clear --resource *' cluster-status check

  configure 'location cli-standby-shop shop -inf: n1'
  follow 'is no longer needed, run: ' 'cibadmin --delete --xml-text *' cluster-status check
  not says cli- cibadmin --query
}

# Only the DC has the scheduler's inputs.
share_inputs() {
  mkdir -p "${shared:?}/saved inputs"
  find /var/lib/pacemaker/pengine -name '*.bz2' -exec cp -p {} "$shared/saved inputs" \;
}

on_n1_share_inputs() {
  share_inputs
}

on_n3_share_inputs() {
  share_inputs
}

on_n2_scores_are_asked_for() {
  share_inputs
  follow 'For the scores, run: ' 'cluster-status explain * *' cluster-status why fs --inputs "$shared/saved inputs" | grep cli-ban-shop

  configure 'primitive store NOTED' 'clone stores store meta promotable=true'
  follow 'For the promotion scores, run: ' 'cluster-status explain *' cluster-status | grep -i promotion

  configure 'primitive spare NOTED' 'clone spares spare meta clone-node-max=0'
  follow 'For its scores, run: ' 'cluster-status explain *' cluster-status | grep spare
}

on_n2_the_configuration_has_typos() {
  configure 'property batch-limit=7' 'property other: batch-limit=9'
  crm_attribute --set-name cib-bootstrap-options --name batch-limit --update many
  follow 'To remove it instead, run: ' 'cibadmin --delete --xml-text *' cluster-status check
  not says 'invalid value' cluster-status check

  for id in db power; do
    crm_resource --resource $id --set-parameter prot --parameter-value 1
    follow 'For its parameters, run: ' 'crm_resource --show-metadata *' cluster-status check | grep 'name=".*port"'
    crm_resource --resource $id --delete-parameter prot
  done
  settle
}

on_n2_files_are_wrong() {
  echo '<resources/>' > part.xml
  for question in check preview; do
    follow 'Save one with: ' 'cibadmin --query > FILE' cluster-status $question part.xml
    cluster-status $question FILE || [ $? -lt 3 ]
    rm FILE
  done

  serve
  export CIB_shadow_dir=/var/lib/pacemaker/cib SHELL=/bin/sh
  page /preview | sed 's/<[^>]*>//g' > hint
  follow 'on this node with ' 'crm_shadow --batch --create NAME' cat hint
  says 'no changed element' page /preview/NAME

  cp part.xml $CIB_shadow_dir/shadow.NAME
  page /preview/NAME | sed 's/</\n/g' > refusal
  follow 'For the reason, run: ' 'cluster-status preview *' cat refusal 2>&1 | grep 'has no configuration'
}

# Runs crm_resource as a user who loses the right to write as soon as the change is made, and so cannot undo it.
lose_rights_during() {
  crm_attribute --name transition-delay --update 8s
  CIB_user=nobody crm_resource "$@" &
  eventually says 'cli-\|"stopped"' cibadmin --query --scope configuration
  crm_attribute --name enable-acl --update true
  wait
  crm_attribute --name enable-acl --delete
  crm_attribute --name transition-delay --delete
}

on_n2_a_restart_is_cut_short() {
  ${is_systole:?} || return 0
  configure 'role viewer read xpath:/cib' 'acl_target nobody viewer'
  follow 'Run: ' 'crm_resource --resource * --meta --delete-parameter target-role' lose_rights_during --restart --resource shop
  not says '"stopped"' cibadmin --query --scope configuration
  eventually runs_here db
  crm_resource --wait

  follow 'Run: ' 'crm_resource --clear --resource * --node *' lose_rights_during --restart --resource caches --node n2
  not says cli- cibadmin --query
  eventually runs_here cache
}
