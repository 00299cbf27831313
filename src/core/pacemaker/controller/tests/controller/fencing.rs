//! The DC's requests to the fencer, and the check of watchdogs.

use crate::{
    cluster::{ALL, Cluster, hosts, operation},
    remote::on_connection,
};
use core_agents::{ExecStatus, Outcome};
use core_controller::{Controller, NoResult, State};
use core_messages::fencer::{FenceResult, Options};

/// Returns the action of a transition that reboots node 3, or unfences it with `on`.
pub(crate) fn fencing(action: &str) -> String {
    format!(
        "<crm_event id='ID' operation='stonith' on_node='n3' on_node_uuid='3'>\
         <attributes CRM_meta_stonith_action='{action}'/></crm_event>"
    )
}

/// Returns a cluster that has lost node 3. Its DC waits for the scheduler.
pub(crate) fn without_node_3() -> Cluster {
    let mut cluster = Cluster::of(&ALL);
    cluster.isolated.insert(3);
    cluster.report_controllers(&[1, 2]);
    cluster.report_members(&[1, 2]);
    cluster
}

fn failure(status: ExecStatus) -> FenceResult {
    Outcome::new(1, status).into()
}

/// Returns the fencer's answer that these nodes fence themselves.
fn listing(nodes: &str) -> FenceResult {
    FenceResult { output: Some(nodes.to_owned()), ..FenceResult::success() }
}

#[test]
fn a_waiting_request_is_dropped_when_the_quorum_is_lost() {
    let mut cluster = without_node_3();
    cluster.with(1, Controller::handle_fencer_lost);
    cluster.run(&[fencing("reboot")]);
    cluster.report_members(&[1]);
    cluster.with(1, Controller::handle_fencer_connected);
    cluster.pass_seconds(3);
    assert!(cluster.fencing_requests().is_empty());
    assert_eq!(cluster.state(1), State::Planning);
}

#[test]
fn a_request_that_was_sent_fails_when_the_session_gives_it_up() {
    for (reason, text) in [
        (NoResult::TimedOut, "The fencer did not answer in time"),
        (NoResult::Disconnected, "Internal communication failure"),
    ] {
        let mut cluster = without_node_3();
        cluster.run(&[fencing("reboot")]);
        cluster.pass_seconds(259);
        assert_eq!(cluster.state(1), State::Running);

        cluster.fencer_calls.retain(|(_, purpose, _)| purpose.is_some());
        cluster.end_fencer_call(1, Err(reason));
        assert!(cluster.has_logged(&format!("Fence operation 1 for n3 failed: {text}")));
        assert!(cluster.is_unclean(3));

        // the fencer may still succeed
        cluster.report_fencing("n3", "controller", true, false);
        assert!(!cluster.is_unclean(3));
    }
}

#[test]
fn the_dc_plans_again_when_its_fencing_has_erased_a_history() {
    for is_last_action in [true, false] {
        let mut cluster = Cluster::with_agents();
        cluster.start_db(3);
        cluster.power_off(3);

        let fencing = fencing("reboot").replace("</crm_event>", "<downed><node id='3'/></downed></crm_event>");
        let others = (!is_last_action).then(|| operation("web_start_0", 2, ""));
        cluster.run(&[fencing].into_iter().chain(others).collect::<Vec<_>>());
        cluster.answer_fencer_call(1, &FenceResult::success());
        if !is_last_action {
            assert_eq!(cluster.state(1), State::Running);
            cluster.finish("web_start_0", 0);
        }

        assert_eq!(cluster.state(1), State::Planning, "{is_last_action}");
    }
}

#[test]
fn the_notification_of_an_own_fencing_does_not_count_again() {
    let mut cluster = without_node_3();
    cluster.run(&[fencing("reboot")]);
    cluster.answer_fencer_call(1, &FenceResult::success());
    cluster.report_fencing("n3", "controller", true, false);
    assert!(!cluster.has_logged("External fencing"));
    assert_eq!(cluster.read("//node_state[@id='3']", "expected").as_deref(), Some("down"));
}

#[test]
fn a_request_waits_for_a_restarted_fencer_but_not_beyond_its_timeout() {
    for (seconds, expected) in [(100, &["n3"][..]), (121, &[])] {
        let mut cluster = without_node_3();
        cluster.with(1, Controller::handle_fencer_lost);
        cluster.run(&[fencing("reboot")]);
        cluster.pass_seconds(seconds);
        cluster.with(1, Controller::handle_fencer_connected);
        cluster.pass_seconds(4);
        assert_eq!(cluster.fencing_requests(), expected);
    }
}

#[test]
fn without_a_device_the_dc_waits_for_the_next_event() {
    let mut cluster = Cluster::of(&ALL);
    cluster.run(&[fencing("on")]);
    cluster.answer_fencer_call(1, &failure(ExecStatus::NoFenceDevice));
    cluster.pass_seconds(10);
    assert_eq!(cluster.state(1), State::Idle);
}

#[test]
fn the_dc_gives_up_after_the_maximum_of_attempts() {
    let mut cluster = without_node_3();
    cluster.set_option("stonith-max-attempts", "2");
    for next in [State::Planning, State::Idle] {
        cluster.run(&[fencing("reboot")]);
        cluster.answer_fencer_call(1, &failure(ExecStatus::Error));
        assert_eq!(cluster.state(1), next);
    }
}

#[test]
fn the_loss_of_the_fencer_uses_up_no_attempt() {
    for (reason, next) in [(NoResult::Disconnected, State::Planning), (NoResult::TimedOut, State::Idle)] {
        let mut cluster = without_node_3();
        cluster.set_option("stonith-max-attempts", "1");
        cluster.run(&[fencing("reboot")]);
        cluster.fencer_calls.retain(|(_, purpose, _)| purpose.is_some());
        cluster.end_fencer_call(1, Err(reason));
        assert_eq!(cluster.state(1), next);
    }
}

#[test]
fn the_next_plan_knows_that_a_node_was_unfenced() {
    let mut cluster = Cluster::of(&ALL);
    cluster.unwritten = Some(Vec::new());
    cluster.run(&[fencing("on")]);
    cluster.answer_fencer_call(1, &FenceResult::success());
    cluster.change_configuration();
    assert!(cluster.plan_request.is_none());
    cluster.write_attributes();
    assert!(cluster.planned_node(3).attributes.contains_key("#node-unfenced"));
}

#[test]
fn a_node_that_reboots_unnoticed_by_corosync_is_no_longer_unfenced() {
    for is_result_late in [false, true] {
        let mut cluster = Cluster::of(&ALL);
        cluster.run(&[fencing("on")]);
        let answer = |cluster: &mut Cluster| cluster.answer_fencer_call(1, &FenceResult::success());
        if !is_result_late {
            answer(&mut cluster);
        }
        cluster.report_controllers(&[1, 2]);
        if is_result_late {
            answer(&mut cluster);
            assert!(!cluster.attributes.contains_key("#node-unfenced"));
        }
        cluster.start(3, false);
        cluster.report_members(&ALL);
        cluster.report_controllers(&ALL);
        cluster.pass_seconds(5);
        assert!(!cluster.planned_node(3).attributes.contains_key("#node-unfenced"));
    }
}

#[test]
fn an_unfencing_that_began_before_the_controller_of_its_node_does_not_count() {
    let mut cluster = Cluster::of(&[1, 2]);
    cluster.run(&[fencing("on")]);
    cluster.start(3, false);
    cluster.report_members(&ALL);
    cluster.report_controllers(&ALL);
    cluster.answer_fencer_call(1, &FenceResult::success());
    assert!(cluster.state(1) == State::Planning && !cluster.attributes.contains_key("#node-unfenced"));
}

#[test]
fn the_histories_are_exchanged_after_a_fencer_has_restarted_or_a_node_has_appeared() {
    let mut cluster = Cluster::of(&ALL);
    cluster.pass_seconds(30);
    cluster.fencer_calls.clear();
    cluster.with(2, Controller::handle_fencer_lost);
    cluster.with(2, Controller::handle_fencer_connected);
    cluster.pass_seconds(30);
    assert!(matches!(&cluster.fencer_calls[..], [(2, _, call)] if call.options == Options::BROADCAST));
    cluster.report_controllers(&[1, 2]);
    cluster.report_controllers(&ALL);
    cluster.pass_seconds(5);
    assert!(matches!(&cluster.fencer_calls[1..], [(1, _, call)] if call.options == Options::BROADCAST));
}

#[test]
fn a_node_is_reset_if_the_options_say_so() {
    let mut cluster = Cluster::of(&ALL);
    cluster.set_option("fence-reaction", "PANIC");
    cluster.report_fencing("n3", "user", true, false);
    assert_eq!(cluster.resets, [3]);
    cluster.set_option("no-quorum-policy", "suicide");
    cluster.with(2, Controller::handle_sbd_found);
    cluster.report_members(&[1]);
    cluster.report_members(&[2]);
    assert_eq!(cluster.resets, [3, 2]);
}

#[test]
fn a_node_that_cannot_fence_itself_stops_its_resources_and_stays_down() {
    for (has_sbd, timeout, listed, must_stop) in [
        (false, "10s", "", true),
        (false, "-1", "n1\nN3\n", true),
        (false, "10s", "n1\nn2\n", false),
        (true, "4s", "", true),
    ] {
        let mut cluster = Cluster::new();
        cluster.settings.has_watchdog = has_sbd;
        cluster.settings.sbd_timeout = Some("5".to_owned());
        let mut cluster = cluster.with_nodes(&ALL);
        cluster.set_option("stonith-watchdog-timeout", timeout);
        // the fencer has not read the option yet
        cluster.answer_fencer_call(3, &failure(ExecStatus::NoFenceDevice));
        cluster.pass_seconds(1);
        cluster.answer_fencer_call(3, &listing(listed));
        cluster.pass_seconds(2);
        assert_eq!(cluster.planned_node(3).is_leaving(), must_stop, "{timeout} {listed:?}");
        assert_eq!((&cluster.exits[..], &cluster.stops[..]), (&[][..], &[][..]));
        if must_stop {
            cluster.run(&["<crm_event id='ID' operation='do_shutdown' on_node='n3' on_node_uuid='3'/>".to_owned()]);
            assert_eq!(cluster.stops, [(3, 100)]);
        }
    }
}

#[test]
fn a_node_whose_sbd_has_started_late_goes_on() {
    let mut cluster = Cluster::of(&ALL);
    cluster.with(3, Controller::handle_sbd_found);
    cluster.set_option("stonith-watchdog-timeout", "10s");
    assert!(cluster.fencer_calls.iter().all(|(node, _, call)| *node != 3 || call.options == Options::BROADCAST));
}

#[test]
fn only_a_listed_remote_node_checks_its_watchdog() {
    for (listed, expected) in [("n2\n", vec![None]), ("n2\nfar\n", vec![Some("10s".to_owned())])] {
        let mut cluster = Cluster::new();
        cluster.settings.has_watchdog = true;
        cluster.settings.remote_port = Some("3999".to_owned());
        cluster.metadata = Some("<resource-agent/>");
        let mut cluster = cluster.with_nodes(&ALL);
        cluster.set_option("stonith-watchdog-timeout", "10s");
        cluster.run(&[on_connection("far_start_0", "")]);
        assert_eq!(cluster.ports, [3999]);
        cluster.with(2, |controller, now| controller.handle_remote_connected("far", Ok(()), now));
        for _ in 0..2 {
            cluster.pass_seconds(2);
            cluster.answer_fencer_call(2, &listing(listed));
        }
        assert_eq!(cluster.executors.checks, expected);

        cluster.set_option("stonith-watchdog-timeout", "0");
        assert_eq!(cluster.executors.checks.last(), Some(&None));
    }
}

#[test]
fn the_dc_goes_on_if_the_cib_manager_refuses_the_result_of_a_fencing() {
    let mut cluster = without_node_3();
    cluster.run(&[fencing("reboot")]);
    cluster.refuses_changes = true;
    cluster.answer_fencer_call(1, &FenceResult::success());
    assert!(cluster.has_logged("Could not change the state of a fenced node in the CIB"));
    assert!(cluster.exits.is_empty() && cluster.stops.is_empty() && !cluster.has_logged("Sending shutdown request"));
    assert_eq!(cluster.state(1), State::Idle);
}

#[test]
fn a_fence_agent_that_fails_is_reported_as_an_error() {
    let mut cluster = Cluster::of(&ALL);
    cluster.report_fencing("n3", "user", false, false);
    assert!(cluster.fencing_alerts[0].starts_with("Operation reboot of n3 by the cluster for user@n1: Error"));
    assert!(cluster.has_logged("Peer n3 was not terminated (reboot) by the cluster on behalf of user@n1: Error"));
}

/// Splits a quorate pair whose DC is node 1. Only the node `side` runs on, and it has just noticed the loss.
fn split_pair(side: u32, before: impl FnOnce(&mut Cluster)) -> Cluster {
    let mut cluster = Cluster::of(&[1, 2]);
    cluster.run(&[]);
    before(&mut cluster);

    cluster.end(3 - side);
    cluster.report_group_to(side, &[side]);
    cluster.with(side, |controller, now| controller.handle_quorum(&hosts(&[side]), true, now));
    cluster.run_until_idle();
    cluster
}

#[test]
fn the_dc_of_a_split_pair_lets_the_other_node_fence_first() {
    assert!(split_pair(2, |_| {}).plan_request.is_some());

    let mut cluster = split_pair(1, |_| {});
    assert!(cluster.plan_request.is_none());
    cluster.pass_seconds(1);
    assert!(cluster.is_unclean(2));
}

#[test]
fn the_lower_id_fences_first_if_a_pair_splits_during_an_election() {
    for side in [1, 2] {
        // A user has replaced the status, and the other node's answer to the vote is lost.
        let cluster = split_pair(side, |cluster| {
            cluster.report_replacement();
            while matches!(cluster.state(side), State::Idle | State::Member) {
                cluster.run_steps(1);
            }
        });
        assert_eq!(cluster.plan_request.is_some(), side == 1, "side {side}");
    }
}

#[test]
fn a_majority_fences_without_a_head_start() {
    let mut cluster = Cluster::of(&ALL);
    cluster.run(&[]);
    cluster.power_off(3);
    assert!(cluster.is_unclean(3));
}
