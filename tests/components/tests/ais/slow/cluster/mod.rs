//! aisd on real daemons and virtual hosts, with Debian's corosync and with Systole's.

mod clients;
mod failover;
mod faults;
mod session;

use std::path::Path;
use testkit::ais::{Ais, Build, Corosync, can_run};

/// Runs a trial on both corosyncs at once, because most of its time is spent waiting. It gets the path of corosync.
fn on_both_corosyncs(trial: impl Fn(&Path, &Build) + Copy + Send) {
    if !can_run() {
        return;
    }
    std::thread::scope(|scope| {
        for corosync in [Corosync::Debian, Corosync::Systole] {
            let build = Build::for_tests();
            let run = move || trial(&corosync.program(), &build);
            std::thread::Builder::new().name(format!("{corosync:?}")).spawn_scoped(scope, run).unwrap();
        }
    });
}

#[test]
fn three_nodes_agree_through_kills_a_split_a_power_loss_and_a_join() {
    on_both_corosyncs(|corosync, build| {
        let cluster = &mut Ais::start_patient(3, corosync, build.aisd());
        faults::objects_are_shared(cluster);
        faults::writes_precede_later_cpg_messages(cluster, build);
        faults::killed_holders_cause_no_double_grant(cluster, build);
        faults::the_majority_wins(cluster);
        faults::a_power_loss_closes_handles(cluster);
        faults::a_joiner_gets_16_mb_while_writers_go_on(cluster);
    });
}

#[test]
fn a_standby_becomes_active_after_a_power_loss() {
    if testkit::needs::has_files(&[failover::PACEMAKER, "/usr/sbin/crm_attribute"], "pacemaker pacemaker-cli-utils") {
        on_both_corosyncs(|corosync, build| failover::trial(&mut Ais::start(3, corosync, build.aisd()), build));
    }
}

#[test]
fn a_lock_waits_for_pacemakers_fencing() {
    let needed = [failover::PACEMAKER, "/usr/sbin/stonith_admin"];
    if can_run() && testkit::needs::has_files(&needed, "pacemaker pacemaker-cli-utils") {
        let build = Build::for_tests();
        let cluster = &mut Ais::start(3, &Corosync::Systole.program(), build.aisd());
        failover::a_lost_holder_keeps_its_lock_until_it_is_fenced(cluster);
    }
}

#[test]
fn a_pair_without_fencing_waits_for_its_administrator() {
    on_both_corosyncs(|corosync, build| {
        let cluster = &mut Ais::start_pair(corosync, build.aisd());
        faults::the_survivor_of_a_pair_grants_locks_after_the_advised_command(cluster);
    });
}

#[test]
fn half_of_a_pair_grants_locks_after_a_restart_only_if_its_peer_is_known_to_be_down() {
    on_both_corosyncs(|corosync, build| {
        faults::a_restarted_daemon_knows_that_its_peer_is_down(&mut Ais::start_pair(corosync, build.aisd()));
    });
}

#[test]
fn the_lease_includes_the_wait_for_a_quorum_device() {
    if can_run() {
        let build = Build::for_tests();
        let cluster = &Ais::start(1, &Corosync::Systole.program(), build.aisd());
        faults::a_lock_outlasts_the_wait_for_a_quorum_device(cluster);
    }
}

#[test]
fn only_permitted_and_orderly_clients_are_served() {
    on_both_corosyncs(|corosync, build| {
        let cluster = &Ais::start(1, corosync, build.aisd());
        clients::only_root_and_listed_users_get_in(cluster, build);
        clients::bad_clients_lose_only_their_own_session(cluster);
        clients::the_daemon_runs_once_and_ends_with_corosync(cluster, build);
    });
}
