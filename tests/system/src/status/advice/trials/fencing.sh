# Advice about fencing, and about nodes that have left. A node without power boots again before the next function.

# Loses n1 with db, and repairs the device once the cluster has given up.
give_up() {
  eventually says 'running on: n1' crm_resource --locate --resource db
  settle
  touch "${shared:?}/broken"
  cut_power n1
  eventually says 'Fencing of n1 .* failed:' cluster-status
  sleep 5
  settle

  rm "$shared/broken"
  sleep 3
  not runs_here db
}

# Runs a program for which only Pacemaker's settings tell where the log is.
with_moved_log() {
  mkdir -p default
  cp /var/log/pacemaker/pacemaker.log moved.log
  echo "PCMK_logfile=$PWD/moved.log" > default/pacemaker
  unshare --mount sh -ec 'mount --bind default /etc/default; mount -t tmpfs tmpfs /var/log; exec "$@"' sh "$@"
}

on_n2_the_cluster_has_given_up() {
  configure 'primitive db NOTED' 'location db-n1 db 100: n1' 'location db-n2 db 50: n2' "$(only_on_n2 power)"
  serve
  give_up
  says 'Device power reported .ERROR: the account is read-only' cluster-status
  says 'Device power reported' with_moved_log cluster-status
  eventually says 'title="[^"]*the account is read-only[^>]*>.\{0,250\}Not ready' page /

  follow 'Repair the fence device. Then, to *, run: ' 'stonith_admin --reboot *' cluster-status
  eventually runs_here db
  not says '^! Fencing' cluster-status
}

on_n2_the_history_was_cleaned_up() {
  configure 'property stonith-action=off stonith-timeout=150s'
  give_up
  stonith_admin --cleanup --history n1

  says 'n1 --timeout 150' cluster-status
  follow 'repair the device. Then, to *, run: ' 'stonith_admin --fence *' cluster-status
  eventually runs_here db
  configure 'property stonith-action=reboot'
}

fail_by_hand() {
  touch "$shared/broken"
  not stonith_admin --fence n1
  rm "$shared/broken"
}

on_n2_a_test_has_failed() {
  fail_by_hand
  follow 'To dismiss this warning, run: ' 'stonith_admin --cleanup --history *' cluster-status
  not says 'Fencing of' cluster-status

  fail_by_hand
  follow 'When that is acceptable, run: ' 'stonith_admin --reboot *' cluster-status check
  not says '^! Fencing.*failed' cluster-status
  not says 'last fencing failed' cluster-status check
  eventually runs_here db
}

on_n1_shut_down() {
  configure 'property shutdown-lock=true'
  eventually runs_here db
  pacemakerd --shutdown
}

on_n2_a_resource_is_locked() {
  eventually says 'n1 is \(pending\|OFFLINE\)' cluster-status
  cut_power n1
  eventually says 'n1 is OFFLINE' cluster-status
  settle
  not runs_here db
  follow 'Start the node, or run: ' 'crm_resource --refresh --resource * --node *' cluster-status
  eventually runs_here db
}

on_n2_unfencing_has_failed() {
  crm_attribute --name shutdown-lock --delete
  cibadmin --delete --xml-text '<rsc_location id="power-home"/>'
  settle
  touch "$shared/broken"
  crm_resource --resource power --meta --set-parameter provides --parameter-value unfencing
  configure 'primitive disk NOTED' "$(only_on_n2 disk)"
  # The cluster gives up after the first failure, and may begin with any node.
  eventually says 'Fencing of n. (on) failed' cluster-status
  settle
  rm "$shared/broken"
  sleep 3
  not runs_here disk

  follow 'Repair the fence device, then run: ' 'crm_resource --refresh --node *' cluster-status
  eventually runs_here disk
}
