//! aisd on real daemons and virtual hosts, with Debian's corosync and with Systole's.

mod clients;
mod failover;
mod faults;
mod session;

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use test_ais::{Build, Cluster, Corosync, can_run};
use testkit::pacemaker::shell;

/// Maximum number of clusters for one trial.
const ATTEMPTS: usize = 3;

/// Returns whether corosync on one of the last two hosts has seen the other leave.
fn has_lost_contact(cluster: &Cluster) -> bool {
    [(1, 3), (2, 2)].into_iter().any(|(host, other)| {
        let script = format!("corosync-cmapctl runtime.members.{other}. | grep -E 'status.*left|join_count.*= [2-9]'");
        shell(cluster.host(host), &script).success()
    })
}

/// Runs a trial whose faults affect only the first host. An overloaded machine can separate the others, too, and then
/// locks and handles are rightly lost. Only such a failure leads to another attempt.
fn with_stable_majority(start: &dyn Fn(usize) -> Cluster, trial: impl Fn(&mut Cluster)) {
    for attempt in 1..=ATTEMPTS {
        let mut cluster = start(3);
        let Err(failure) = catch_unwind(AssertUnwindSafe(|| trial(&mut cluster))) else { return };
        if attempt == ATTEMPTS || !has_lost_contact(&cluster) {
            resume_unwind(failure);
        }
    }
}

/// Runs a trial on both corosyncs at once, because most of its time is spent waiting. It gets a function that starts a cluster.
fn on_both_corosyncs(trial: impl Fn(&dyn Fn(usize) -> Cluster, &Build) + Copy + Send) {
    if !can_run() {
        return;
    }
    std::thread::scope(|scope| {
        for corosync in [Corosync::Debian, Corosync::Systole] {
            let build = Build::for_tests();
            let run = move || trial(&|hosts| Cluster::start(hosts, &corosync.program(), build.aisd()), &build);
            std::thread::Builder::new().name(format!("{corosync:?}")).spawn_scoped(scope, run).unwrap();
        }
    });
}

#[test]
fn three_nodes_agree_through_kills_a_split_a_power_loss_and_a_join() {
    on_both_corosyncs(|start, build| {
        with_stable_majority(start, |cluster| {
            faults::objects_are_shared(cluster);
            faults::writes_precede_later_cpg_messages(cluster, build);
            faults::killed_holders_cause_no_double_grant(cluster, build);
            faults::the_majority_wins(cluster);
            faults::a_power_loss_closes_handles(cluster);
            faults::a_joiner_gets_16_mb_while_writers_go_on(cluster);
        });
    });
}

#[test]
fn a_standby_becomes_active_after_a_power_loss() {
    if testkit::needs::has_files(&[failover::PACEMAKER, "/usr/sbin/crm_attribute"], "pacemaker pacemaker-cli-utils") {
        on_both_corosyncs(|start, build| failover::trial(&mut start(3), build));
    }
}

#[test]
fn only_permitted_and_orderly_clients_are_served() {
    on_both_corosyncs(|start, build| {
        let cluster = &start(1);
        clients::only_root_and_listed_users_get_in(cluster, build);
        clients::bad_clients_lose_only_their_own_session(cluster);
        clients::the_daemon_runs_once_and_ends_with_corosync(cluster, build);
    });
}
