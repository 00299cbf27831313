//! Every wait has an end, and none ends early.

use crate::{
    cluster::{ALL, Cluster, hosts, operation},
    races::with_open_offer,
};
use core_controller::{Action, Controller, Now, Settings, State};

#[test]
fn restarts_of_a_controller_that_never_gets_ready_do_not_stop_the_cluster() {
    let mut cluster = Cluster::of(&ALL);
    cluster.run(&[]);
    cluster.isolated.insert(3);
    let crash_for = |cluster: &mut Cluster, rounds| {
        for _ in 0..rounds {
            cluster.report_controllers(&[1, 2]);
            cluster.report_controllers(&ALL);
            cluster.pass_seconds(2);
        }
    };
    crash_for(&mut cluster, 7);
    assert!(cluster.plan_request.is_none());
    crash_for(&mut cluster, 3);
    assert!(cluster.is_unclean(3));
    cluster.isolated.clear();
    cluster.start(3, true);
    cluster.report_members(&ALL);
    cluster.report_controllers(&ALL);
    assert!(cluster.planned_node(3).online && !cluster.is_unclean(3));
}

#[test]
fn a_restarted_controller_that_has_joined_is_not_given_up_later() {
    let mut cluster = Cluster::of(&ALL);
    cluster.report_controllers(&[1, 2]);
    cluster.start(3, true);
    cluster.report_members(&ALL);
    cluster.report_controllers(&ALL);
    cluster.pass_seconds(60);
    assert!(!cluster.is_unclean(3));
}

#[test]
fn a_node_that_stays_silent_until_the_timeout_of_a_join_stays_pending() {
    let mut cluster = with_open_offer();
    cluster.configure("status", "<node_state id='3' expected='down'/>");
    cluster.pass_seconds(179);
    assert_eq!(cluster.state(1), State::Integrating);
    cluster.pass_seconds(1);
    assert!(cluster.planned_node(3).pending);
    assert!(!cluster.is_unclean(3));
}

#[test]
fn a_join_that_is_not_completed_ends_in_an_election() {
    let mut cluster = Cluster::of(&ALL);
    cluster.set_option("join-finalization-timeout", "10s");
    cluster.loses_synchronization = true;
    cluster.start(2, true);
    cluster.report_group_to(2, &ALL);
    cluster.loses_synchronization = false;
    cluster.pass_seconds(10);
    assert!(cluster.has_logged("did not complete their join") && cluster.state(1) == State::Planning);
}

#[test]
fn an_election_ends_without_a_missing_vote_after_its_timeout() {
    let mut cluster = Cluster::of(&ALL);
    cluster.set_option("election-timeout", "7s");
    cluster.isolated.extend([1, 3]);
    cluster.report_group_to(2, &[2, 3]);
    cluster.pass_seconds(6);
    assert_eq!(cluster.state(2), State::Electing);
    cluster.pass_seconds(1);
    assert_eq!(cluster.state(2), State::Integrating);
}

#[test]
fn a_lone_node_waits_for_a_dc_also_with_a_dead_time_of_0() {
    for (time, seconds) in [("5s", 5), ("0", 20)] {
        let mut cluster = Cluster::new();
        cluster.set_option("dc-deadtime", time);
        cluster.start(1, false);
        cluster.report_members(&[1]);
        cluster.pass_seconds(seconds - 1);
        assert_eq!(cluster.state(1), State::Pending);
        cluster.pass_seconds(1);
        assert_ne!(cluster.state(1), State::Pending);
    }
}

#[test]
fn a_node_waits_for_its_resources_to_stop_also_with_an_escalation_of_0() {
    for (time, seconds) in [("30s", 30), ("0", 1200)] {
        let mut cluster = Cluster::of(&ALL);
        cluster.set_option("shutdown-escalation", time);
        cluster.with(2, Controller::handle_stop);
        cluster.run_until_idle();
        cluster.run(&[]);
        cluster.pass_seconds(seconds - 1);
        assert_eq!(cluster.stops, []);
        cluster.pass_seconds(1);
        assert_eq!(cluster.stops, [(2, 0)]);
    }
}

#[test]
fn a_change_that_the_cib_manager_loses_is_repeated_after_the_timeout() {
    for (setting, seconds) in [(None, 30), (Some("5"), 30), (Some("90"), 90)] {
        let mut cluster = Cluster::new();
        cluster.settings.cib_timeout = setting.map(str::to_owned);
        let mut cluster = cluster.with_nodes(&ALL);
        cluster.run(&[]);
        cluster.loses_changes = true;
        cluster.isolated.insert(3);
        cluster.report_members(&[1, 2]);
        cluster.report_controllers(&[1, 2]);
        cluster.loses_changes = false;
        cluster.pass_seconds(seconds - 1);
        assert!(cluster.plan_request.is_none());
        cluster.pass_seconds(1);
        assert!(cluster.is_unclean(3), "{setting:?}");
    }
}

#[test]
fn a_controller_that_cannot_read_its_options_does_not_start() {
    let mut now = Now::default();
    let mut controller = Controller::new(hosts(&[2]).remove(0), Settings::default(), now);
    controller.handle_start(now);
    now.monotonic = controller.deadline().unwrap();
    controller.tick(now);
    assert!(matches!(controller.take_actions().last(), Some(Action::Exit(1))));
}

#[test]
fn a_dc_without_a_scheduler_or_an_attribute_daemon_makes_way_if_there_are_other_nodes() {
    for (nodes, exits) in [(&ALL[..], &[1][..]), (&[1], &[])] {
        let mut cluster = Cluster::of(nodes);
        for second in 0..=10 {
            assert_eq!(cluster.exits, [], "second {second}");
            cluster.with(1, Controller::handle_scheduler_lost);
            cluster.pass_seconds(1);
        }
        assert_eq!(cluster.exits, exits);
        let mut cluster = Cluster::of(nodes);
        ALL.into_iter().for_each(|node| cluster.with(node, Controller::handle_attributes_unreachable));
        cluster.run_until_idle();
        assert_eq!(cluster.exits, exits);
    }
}

#[test]
fn a_dc_whose_scheduler_does_not_answer_exits() {
    let mut cluster = Cluster::of(&ALL);
    cluster.change_configuration();
    cluster.pass_seconds(119);
    assert_eq!(cluster.exits, []);
    cluster.pass_seconds(1);
    assert_eq!(cluster.exits, [1]);
}

#[test]
fn a_node_gives_an_operation_without_a_timeout_as_long_as_the_dc_does() {
    let mut cluster = Cluster::with_agents();
    cluster.run(&[operation("db_start_0", 2, "").replace("600000", "0")]);
    cluster.pass_seconds(118);
    cluster.finish("db_start_0", 0);
    assert_eq!(cluster.complaints(), [""; 0]);
}

#[test]
fn a_healthy_cluster_does_not_complain() {
    let mut cluster = Cluster::with_agents();
    cluster.start_db(2);
    assert_eq!(cluster.complaints(), [""; 0]);
    assert_eq!(cluster.refused_changes, [""; 0]);
}

#[test]
fn a_complete_cluster_also_waits_for_the_dead_time() {
    let mut cluster = Cluster::new();
    cluster.set_option("dc-deadtime", "60s");
    ALL.into_iter().for_each(|node| cluster.start(node, false));
    cluster.report_members(&ALL);
    cluster.report_controllers(&ALL);

    cluster.pass_seconds(59);
    assert_eq!(cluster.state(1), State::Pending);
    cluster.pass_seconds(1);
    assert_eq!(cluster.state(1), State::Planning);
}
