//! Each safeguard of the controller prevents a harm, and changes nothing in the nearest situation without that harm.

use crate::{
    cluster::{ALL, Cluster, operation},
    fencing::fencing,
};
use core_agents::{ExecStatus, Outcome};
use core_controller::{Controller, State};
use core_messages::{
    departure::{Departure, Safeguards},
    fencer::{FenceResult, Request},
};
use std::time::Duration;

/// Returns what a scenario gives with a safeguard, and then without. `db` runs on node 3 at its begin.
fn on_and_off<T>(departure: Departure, scenario: impl Fn(&mut Cluster) -> T) -> [T; 2] {
    ["none", departure.name()].map(|disabled| {
        let mut cluster = Cluster::with_agents();
        cluster.start_db(3);
        cluster.set_option(Safeguards::PROPERTY, disabled);
        scenario(&mut cluster)
    })
}

fn is_fencing_planned(cluster: &Cluster) -> bool {
    cluster.plan_request.is_some() && cluster.is_unclean(3)
}

/// Restarts the controller of node 3 some seconds after its crash. Returns whether the node is fenced.
fn restart_after(seconds: u64, cluster: &mut Cluster) -> bool {
    cluster.run(&[]);
    cluster.report_controllers(&[1, 2]);
    cluster.pass_seconds(seconds);
    let was_planned = is_fencing_planned(cluster);

    cluster.restart(3);
    was_planned || is_fencing_planned(cluster)
}

#[test]
fn controllers_may_return_prevents_the_fencing_of_a_node_whose_controller_restarts() {
    assert_eq!(on_and_off(Departure::ControllersMayReturn, |cluster| restart_after(1, cluster)), [false, true]);
}

#[test]
fn a_controller_that_restarts_at_once_needs_no_safeguard_as_with_upstream() {
    assert_eq!(on_and_off(Departure::ControllersMayReturn, |cluster| restart_after(0, cluster)), [false, false]);
}

#[test]
fn controllers_may_return_leaves_the_fencing_after_a_power_loss_immediate() {
    let is_fenced = on_and_off(Departure::ControllersMayReturn, |cluster| {
        cluster.power_off(3);
        is_fencing_planned(cluster)
    });
    assert_eq!(is_fenced, [true, true]);
}

/// Lets node 3 lose its network while it shuts down, after a refresh of `db`. Returns whether it is fenced.
fn cut_off_during_shutdown(cluster: &mut Cluster) -> bool {
    cluster.with(3, Controller::handle_stop);
    cluster.request(3, "lrm_delete", "db");
    cluster.run_until_idle();
    cluster.power_off(3);
    is_fencing_planned(cluster)
}

#[test]
fn unaccounted_nodes_are_lost_prevents_a_second_copy_beside_a_node_that_has_not_finished_stopping() {
    assert_eq!(on_and_off(Departure::UnaccountedNodesAreLost, cut_off_during_shutdown), [true, false]);
}

#[test]
fn unaccounted_nodes_are_lost_shows_any_dc_a_stop_that_has_outlasted_the_shutdown() {
    let statuses = on_and_off(Departure::UnaccountedNodesAreLost, |cluster| {
        cluster.set_option("shutdown-escalation", "5s");
        cluster.with(3, Controller::handle_stop);
        cluster.run_until_idle();
        cluster.run(&[operation("db_stop_0", 3, "")]);
        cluster.pass_seconds(5);

        assert_eq!(cluster.stops, [(3, 0)]);
        cluster.read("//lrm_rsc_op[@id='db_last_0']", "op-status").and_then(|status| status.parse().ok())
    });
    assert_eq!(statuses, [ExecStatus::Timeout, ExecStatus::Pending].map(|status| Some(status as i32)));
}

#[test]
fn a_stop_request_tells_controllers_that_have_not_joined_what_runs_on_its_node() {
    let mut cluster = Cluster::with_agents();
    cluster.start_db(3);
    cluster.replace_without("//lrm");
    cluster.end(1);
    cluster.end(2);
    cluster.start_unready(1, false);
    cluster.with(3, Controller::handle_stop);
    cluster.run_until_idle();
    cluster.with(1, |controller, _| assert_eq!(controller.possible_role("n3", "db"), core_status::Role::Started));
}

#[test]
fn unaccounted_nodes_are_lost_leaves_a_node_alone_whose_resources_have_stopped() {
    let is_fenced = on_and_off(Departure::UnaccountedNodesAreLost, |cluster| {
        cluster.run(&[operation("db_stop_0", 3, "")]);
        cluster.finish("db_stop_0", 0);
        cut_off_during_shutdown(cluster)
    });
    assert_eq!(is_fenced, [false, false]);
}

#[test]
fn deleted_nodes_rejoin_prevents_the_fencing_of_a_running_node() {
    let is_fenced = on_and_off(Departure::DeletedNodesRejoin, |cluster| {
        cluster.delete("//node_state[@id='3']");
        is_fencing_planned(cluster)
    });
    assert_eq!(is_fenced, [false, true]);
}

#[test]
fn deleted_nodes_rejoin_leaves_an_absent_node_deleted() {
    let nodes = on_and_off(Departure::DeletedNodesRejoin, |cluster| {
        cluster.power_off(3);
        cluster.delete("//node[@id='3']|//node_state[@id='3']");
        cluster.planned().nodes.ids().count()
    });
    assert_eq!(nodes, [2, 2]);
}

/// Reloads `db` after another operation, and returns the operation in its history.
fn reload_after(key: &str) -> [String; 2] {
    on_and_off(Departure::ReloadKeepsPromotion, |cluster| {
        for key in [key, "db_reload-agent_0"] {
            cluster.run(&[operation(key, 3, "")]);
            cluster.finish(key, 0);
            cluster.change_configuration();
        }
        cluster.read("//lrm_rsc_op[@id='db_last_0']", "operation").unwrap()
    })
}

#[test]
fn reload_keeps_promotion_prevents_a_primary_that_looks_unpromoted() {
    assert_eq!(reload_after("db_promote_0"), ["promote", "start"]);
}

#[test]
fn reload_keeps_promotion_leaves_a_demoted_instance_unpromoted() {
    assert_eq!(reload_after("db_demote_0"), ["start", "start"]);
}

/// Returns whether node 3 runs an operation that it gets while it joins again.
fn runs_during_join(key: &str) -> [bool; 2] {
    on_and_off(Departure::NotificationsOutlastElections, |cluster| {
        cluster.run_graph(&format!(
            "<synapse><action_set>{}</action_set></synapse>\
             <synapse priority='1000000'><action_set>{}</action_set><inputs><trigger><rsc_op id='0'/></trigger></inputs></synapse>",
            operation("db_promote_0", 2, "").replace("ID", "0"),
            operation(key, 3, "").replace("ID", "1"),
        ));

        // Only node 3 loses the DC for a moment, and calls an election.
        cluster.report_group_to(3, &[2, 3]);
        cluster.report_group_to(3, &ALL);
        cluster.run_until_idle();
        cluster.finish("db_promote_0", 0);
        cluster.executors.runs.iter().any(|run| run.key == key)
    })
}

#[test]
fn notifications_outlast_elections_prevents_a_replica_that_misses_its_new_primary() {
    assert_eq!(runs_during_join("db_notify_0"), [true, false]);
}

#[test]
fn notifications_outlast_elections_leaves_an_unknown_resource_unnotified() {
    assert_eq!(runs_during_join("web_notify_0"), [false, false]);
}

/// Returns whether node 2 shuts down although a probe there ends with this code.
fn stops_despite_probe(code: i32) -> [bool; 2] {
    on_and_off(Departure::ShutdownAwaitsProbes, |cluster| {
        cluster.with(2, Controller::handle_stop);
        cluster.run_until_idle();

        let shutdown = "<crm_event id='ID' operation='do_shutdown' on_node='n2' on_node_uuid='2'/>".to_owned();
        cluster.run(&[operation("db_monitor_0", 2, "CRM_meta_op_target_rc='7'"), shutdown]);
        if cluster.stops.is_empty() {
            cluster.finish("db_monitor_0", code);
        }
        cluster.stops == [(2, 0)]
    })
}

#[test]
fn shutdown_awaits_probes_prevents_a_node_from_leaving_a_resource_behind() {
    assert_eq!(stops_despite_probe(0), [false, true]);
}

#[test]
fn shutdown_awaits_probes_leaves_an_idle_node_free_to_stop() {
    assert_eq!(stops_despite_probe(7), [true, true]);
}

fn is_unfenced(cluster: &mut Cluster) -> bool {
    cluster.run(&[fencing("on")]);
    cluster.fencing_requests() == ["n3"]
}

#[test]
fn a_fenced_node_is_not_unfenced_before_it_joins_even_without_safeguards() {
    for was_fenced in [true, false] {
        let mut cluster = Cluster::with_agents();
        cluster.start_db(3);
        cluster.set_option(Safeguards::PROPERTY, "all");
        if was_fenced {
            cluster.report_fencing("n3", "user", true, false);
        }
        assert_eq!(is_unfenced(&mut cluster), !was_fenced);
    }
}

/// What a node did while it was away.
#[derive(Clone, Copy, PartialEq)]
enum Absence {
    Rebooted,
    RestartedStack,
    RanOn,
}

/// Lets node 3 return before the result of its fencing. Returns whether its controller exits.
fn exits_after_return(absence: Absence) -> [bool; 2] {
    on_and_off(Departure::EarlierBootWasFenced, |cluster| {
        cluster.isolated.insert(3);
        for side in [&[1, 2][..], &[3]] {
            cluster.report_controllers(side);
            cluster.report_members(side);
        }
        if absence != Absence::RanOn {
            cluster.settings.has_run_since_boot = absence == Absence::RestartedStack;
            cluster.start(3, false);
        }

        cluster.isolated.clear();
        cluster.report_members(&ALL);
        cluster.report_controllers(&ALL);
        cluster.report_fencing("n3", "user", true, true);
        cluster.exits == [3]
    })
}

#[test]
fn earlier_boot_was_fenced_prevents_the_exit_of_a_node_that_has_rebooted() {
    assert_eq!(exits_after_return(Absence::Rebooted), [false, true]);
}

#[test]
fn earlier_boot_was_fenced_leaves_a_node_that_was_only_cut_off_to_exit() {
    assert_eq!(exits_after_return(Absence::RanOn), [true, true]);
    assert_eq!(exits_after_return(Absence::RestartedStack), [true, true]);
}

#[test]
fn earlier_boot_was_fenced_leaves_a_node_whose_fencer_has_restarted_to_exit() {
    let exits = on_and_off(Departure::EarlierBootWasFenced, |cluster| {
        cluster.with(3, Controller::handle_fencer_lost);
        cluster.with(3, Controller::handle_fencer_connected);
        cluster.report_fencing("n3", "user", true, true);
        cluster.exits == [3]
    });
    assert_eq!(exits, [true, true]);
}

/// Restarts the controller of node 3 a minute after its boot, and reports a fencing of this duration 5 s later. Returns whether
/// the controller exits.
fn exits_after_fencing_of(seconds: u64) -> [bool; 2] {
    on_and_off(Departure::EarlierBootWasFenced, |cluster| {
        cluster.settings.uptime = Duration::from_secs(60);
        cluster.restart(3);
        cluster.pass_seconds(5);

        cluster.fencing_duration = Some(Duration::from_secs(seconds));
        cluster.report_fencing("n3", "user", true, true);
        cluster.exits == [3]
    })
}

#[test]
fn earlier_boot_was_fenced_prevents_the_exit_of_a_restarted_controller_after_a_reboot() {
    assert_eq!(exits_after_fencing_of(66), [false, true]);
}

#[test]
fn earlier_boot_was_fenced_leaves_a_node_that_is_older_than_its_fencing_to_exit() {
    assert_eq!(exits_after_fencing_of(64), [true, true]);
}

/// Lets node 3 join during its fencing, and reports its loss some seconds after the result. Returns whether it is fenced again.
fn is_fenced_again_after(seconds: u64) -> [bool; 2] {
    on_and_off(Departure::EarlierBootWasFenced, |cluster| {
        cluster.isolated.insert(3);
        cluster.report_fencing("n3", "user", true, true);
        cluster.pass_seconds(seconds);
        cluster.power_off(3);
        is_fencing_planned(cluster)
    })
}

#[test]
fn earlier_boot_was_fenced_prevents_trust_in_a_node_that_is_lost_after_its_return() {
    assert_eq!(is_fenced_again_after(1), [true, false]);
}

#[test]
fn earlier_boot_was_fenced_leaves_a_node_that_joined_before_it_lost_its_power_alone() {
    assert_eq!(is_fenced_again_after(0), [false, false]);
}

/// Lets these nodes find that they lack their watchdogs. Returns whether node 3 exits without stopping `db`.
fn abandons_resource(unguarded: &[u32]) -> [bool; 2] {
    on_and_off(Departure::UnguardedNodesStopCleanly, |cluster| {
        cluster.set_option("stonith-watchdog-timeout", "10s");
        for node in unguarded {
            cluster.answer_fencer_call(*node, &FenceResult::success());
        }
        cluster.pass_seconds(2);

        let has_exited = cluster.exits.contains(&3);
        assert_eq!(cluster.planned_node(3).is_leaving(), !has_exited);
        has_exited
    })
}

#[test]
fn unguarded_nodes_stop_cleanly_prevents_a_second_copy_on_the_other_nodes() {
    assert_eq!(abandons_resource(&[3]), [false, true]);
}

#[test]
fn unguarded_nodes_stop_cleanly_leaves_resources_running_if_no_node_has_a_watchdog() {
    assert_eq!(abandons_resource(&ALL), [true, true]);
}

/// Lets node 2 become the DC while node 1 fences node 3, which may return at that moment.
fn change_dc_during_fencing(has_returned: bool, cluster: &mut Cluster) {
    cluster.isolated.insert(3);
    cluster.report_controllers(&[1, 2]);
    cluster.report_members(&[1, 2]);
    cluster.run(&[fencing("reboot")]);

    let nodes = if has_returned { &ALL[..] } else { &[1, 2] };
    cluster.isolated.retain(|_| !has_returned);
    cluster.report_members(nodes);
    cluster.report_controllers(nodes);
    cluster.elect(2);
}

#[test]
fn operations_are_awaited_prevents_starts_on_a_node_that_a_former_dc_is_fencing() {
    let may_start = on_and_off(Departure::OperationsAreAwaited, |cluster| {
        change_dc_during_fencing(true, cluster);
        cluster.pass_seconds(30);
        let may_start = cluster.state(2) == State::Planning;

        cluster.fencer_calls.retain(|(.., call)| matches!(call.request, Request::Fence { .. }));
        cluster.answer_fencer_call(1, &Outcome::new(1, ExecStatus::Done).into());
        assert_eq!(cluster.state(2), State::Planning);
        may_start
    });
    assert_eq!(may_start, [false, true]);
}

#[test]
fn operations_are_awaited_leaves_a_new_dc_to_fence_a_node_that_has_not_returned() {
    let is_fenced = on_and_off(Departure::OperationsAreAwaited, |cluster| {
        change_dc_during_fencing(false, cluster);
        is_fencing_planned(cluster)
    });
    assert_eq!(is_fenced, [true, true]);
}
