//! Faults in the middle of elections, joins and transitions, each in one exact order of events.

use crate::cluster::{ALL, Cluster, agent, attribute_of, operation, parse};
use core_controller::{Controller, State};
use core_messages::controller::{JOIN_ID, Request, add_data, part, task};

/// Notifies all controllers that a user's request has fenced node 3. With `was_absent`, it began without that node.
fn report_fencing(cluster: &mut Cluster, was_absent: bool) {
    cluster.report_fencing("n3", "user", true, was_absent);
}

/// Returns a cluster of nodes 1 and 2 whose DC has made an offer to node 3, which does not get it.
pub(crate) fn with_open_offer() -> Cluster {
    let mut cluster = Cluster::of(&[1, 2]);
    cluster.isolated.insert(3);
    cluster.start(3, false);
    cluster.report_members(&ALL);
    cluster.report_controllers(&ALL);
    assert_eq!(cluster.state(1), State::Integrating);
    cluster
}

/// Returns the XML of a history in which a monitor has failed. Node 3 ordered it as the DC.
pub(crate) fn failure_on(node: u32) -> String {
    format!(
        "<lrm id='{node}'><lrm_resources><lrm_resource id='db'>\
         <lrm_rsc_op id='db_last_failure_0' operation_key='db_monitor_5000' op-status='0' rc-code='7' call-id='9' \
         crm-debug-origin='do_update_resource' transition-key='1:1:0:{:036}'/></lrm_resource></lrm_resources></lrm>",
        3
    )
}

pub(crate) fn has_counted_failure(cluster: &Cluster) -> bool {
    cluster.attributes.keys().any(|name| name.starts_with("fail-count-db"))
}

#[test]
fn a_node_with_corosync_only_is_not_fenced() {
    let mut cluster = Cluster::of(&[1, 2]);
    for members in [&ALL[..], &[1, 2]] {
        cluster.report_members(members);
        // a join makes the DC ask the scheduler again
        cluster.start(2, true);
        assert!(!cluster.is_unclean(3), "members {members:?}");
    }
}

#[test]
fn a_node_that_is_lost_before_it_answers_the_offer_is_fenced() {
    let orders = [Cluster::report_members, Cluster::report_controllers];
    for (first, lost_first) in [(0, 0), (0, 1), (1, 0), (1, 1)] {
        let mut cluster = Cluster::of(&[1, 2]);
        cluster.isolated.insert(3);
        orders[first](&mut cluster, &ALL);
        orders[1 - first](&mut cluster, &ALL);
        orders[lost_first](&mut cluster, &[1, 2]);
        orders[1 - lost_first](&mut cluster, &[1, 2]);
        assert_eq!(cluster.state(1), State::Planning);
        assert!(cluster.is_unclean(3), "orders {first} and {lost_first}");
    }
}

#[test]
fn a_node_whose_controller_dies_before_it_answers_the_offer_is_fenced() {
    let mut cluster = with_open_offer();
    cluster.report_controllers(&[1, 2]);
    cluster.pass_seconds(4);
    assert!(cluster.is_unclean(3));
}

#[test]
fn a_node_that_returns_before_its_fencing_result_joins() {
    let mut cluster = with_open_offer();
    cluster.isolated.clear();
    report_fencing(&mut cluster, false);
    assert_eq!(cluster.state(3), State::Member);
    assert_eq!(cluster.state(1), State::Planning);
}

#[test]
fn the_dc_makes_no_new_offer_to_a_fenced_node_that_has_yet_to_hear_of_it() {
    let mut cluster = with_open_offer();
    report_fencing(&mut cluster, false);
    assert_eq!(cluster.state(1), State::Planning);

    cluster.power_off(3);
    assert!(!cluster.is_unclean(3));
}

#[test]
fn an_idle_node_joins_again_after_a_fencing_that_began_without_it() {
    let mut cluster = Cluster::of(&ALL);
    cluster.joins.clear();
    report_fencing(&mut cluster, true);
    assert_eq!(cluster.exits, []);
    assert!(cluster.joins.contains(&3));
    assert_eq!(cluster.state(3), State::Member);
}

#[test]
fn a_fenced_node_stops_if_it_saw_the_fencing_begin_or_has_a_restarted_controller() {
    let cases = [(false, false, false, true), (true, true, false, false), (true, false, true, true)];
    for (was_absent, is_starting, is_restarted, stops) in cases {
        let mut cluster = Cluster::of(&ALL);
        if is_restarted {
            cluster.start(3, true);
            cluster.report_members(&ALL);
            cluster.report_controllers(&ALL);
        }
        if is_starting {
            cluster.order_start(3);
            cluster.run_until_idle();
            cluster.with(3, |controller, now| controller.handle_metadata(&agent(), None, now));
        }
        report_fencing(&mut cluster, was_absent);
        assert_eq!(
            cluster.exits == [3],
            stops,
            "absent {was_absent}, starting {is_starting}, restarted {is_restarted}"
        );
    }
}

#[test]
fn a_late_result_of_fencing_does_not_make_the_next_dc_trust_the_node() {
    let mut cluster = with_open_offer();
    cluster.isolated.clear();
    report_fencing(&mut cluster, false);
    // node 3 has joined and may run resources. It is lost together with the DC
    cluster.isolated.extend([1, 3]);
    cluster.report_controllers(&[2]);
    cluster.report_members(&[2]);
    assert_eq!(cluster.state(2), State::Planning);
    assert!(cluster.is_unclean(3));
}

#[test]
fn the_dc_does_not_wait_for_an_order_that_arrives_during_an_election() {
    let mut cluster = Cluster::of(&ALL);
    cluster.order_start(2);
    // only node 2 loses the DC for a moment
    cluster.report_group_to(2, &[2, 3]);
    cluster.report_group_to(2, &ALL);
    cluster.run_until_idle();
    assert_eq!(cluster.state(1), State::Planning);
    assert_eq!(cluster.state(2), State::Member);
}

#[test]
fn the_dc_does_not_wait_for_a_replaced_controller() {
    let mut cluster = Cluster::of(&ALL);
    cluster.order_start(2);
    cluster.run_until_idle();
    assert_eq!(cluster.state(1), State::Running);
    cluster.start(2, true);
    assert_eq!(cluster.state(1), State::Planning);
    assert_eq!(cluster.state(2), State::Member);
}

#[test]
fn the_dc_does_not_wait_for_a_controller_that_has_not_joined_and_accepts_its_successor() {
    let mut cluster = with_open_offer();
    cluster.pass_seconds(181);
    assert_eq!(cluster.state(1), State::Planning);
    cluster.isolated.clear();
    cluster.start(3, true);
    assert_eq!(cluster.state(1), State::Planning);
    assert_eq!(cluster.state(3), State::Member);
}

#[test]
fn a_lost_node_is_fenced_at_once_whichever_report_comes_first() {
    let reports = [Cluster::report_members, Cluster::report_controllers];
    for first in [0, 1] {
        let mut cluster = Cluster::of(&ALL);
        cluster.add_to_state(3, &attribute_of(3, "colour", "1"));
        cluster.order_start(3);
        cluster.run_until_idle();
        cluster.isolated.insert(3);
        reports[first](&mut cluster, &[1, 2]);
        reports[1 - first](&mut cluster, &[1, 2]);
        assert!(cluster.is_unclean(3), "order {first}");
        assert!(!cluster.planned_node(3).attributes.contains_key("colour"), "order {first}");
    }
}

#[test]
fn a_request_to_stop_only_counts_for_the_controller_that_made_it() {
    let mut cluster = Cluster::of(&[1, 2]);
    cluster.with(2, Controller::handle_stop);
    // node 3 has stopped earlier, and no DC has removed its attributes
    for node in [2, 3] {
        cluster.add_to_state(node, &attribute_of(node, "shutdown", "1"));
    }
    cluster.start(3, false);
    cluster.report_members(&ALL);
    cluster.report_controllers(&ALL);
    // all nodes join again after an election
    cluster.report_group_to(3, &[2, 3]);
    cluster.report_group_to(3, &ALL);
    cluster.run_until_idle();
    assert!(cluster.planned_node(2).is_leaving());
    assert!(!cluster.planned_node(3).is_leaving());
}

/// Pacemaker 3.0 stores the deletion of an attribute by an older writer as an empty value, so each one makes the CIBs differ.
#[test]
fn only_a_restarted_controller_deletes_the_shutdown_attribute() {
    for is_restarted in [false, true] {
        let mut cluster = Cluster::of(&[1, 2]);
        cluster.start(3, is_restarted);
        assert_eq!(cluster.attributes.get("shutdown"), is_restarted.then_some(&None));
    }
}

/// An attribute daemon that starts after the DC has set the attribute would remove it again.
#[test]
fn a_controller_that_stops_right_after_its_start_sets_the_shutdown_attribute_itself() {
    for seconds in [0, 2] {
        let mut cluster = Cluster::of(&[1, 2]);
        cluster.start(3, false);
        cluster.report_members(&ALL);
        cluster.report_controllers(&ALL);
        cluster.run_until_idle();
        cluster.pass_seconds(seconds);

        // The DC does not get the request, so only the node can set the attribute.
        cluster.isolated.insert(3);
        cluster.with(3, Controller::handle_stop);
        cluster.run_until_idle();
        assert_eq!(cluster.attributes.contains_key("shutdown"), seconds == 0);
    }
}

#[test]
fn the_dc_withdraws_the_request_of_a_controller_that_dies_while_it_stops() {
    for is_replaced in [false, true] {
        let mut cluster = Cluster::of(&ALL);
        cluster.with(3, Controller::handle_stop);
        cluster.run_until_idle();
        assert!(cluster.attributes["shutdown"].is_some());
        cluster.report_controllers(&[1, 2]);
        if is_replaced {
            // the successor's own withdrawal may have come before the DC has set the attribute
            cluster.start_unready(3, true);
            cluster.report_controllers(&ALL);
        }
        cluster.pass_seconds(3);
        assert_eq!(cluster.attributes["shutdown"], None);
    }
}

#[test]
fn a_controller_that_dies_while_it_stops_has_time_to_return_and_its_successor_to_join() {
    let mut cluster = Cluster::with_agents();
    cluster.start_db(3);
    cluster.with(3, Controller::handle_stop);
    cluster.run_until_idle();
    cluster.plan_request = None;
    cluster.report_controllers(&[1, 2]);
    cluster.pass_seconds(2);
    assert!(cluster.plan_request.is_none());
    cluster.start_unready(3, true);
    cluster.with(3, Controller::handle_stop);
    cluster.with(3, Controller::handle_start);
    cluster.report_members(&ALL);
    cluster.report_controllers(&ALL);
    assert_eq!(cluster.stops, []);
    assert!(cluster.planned_node(3).is_leaving() && !cluster.is_unclean(3));
}

#[test]
fn a_controller_that_is_started_during_a_shutdown_asks_to_stop_before_the_next_plan() {
    for is_stopping in [false, true] {
        let mut cluster = Cluster::of(&ALL);
        cluster.with(3, Controller::handle_stop);
        cluster.run_until_idle();
        cluster.report_controllers(&[1, 2]);
        cluster.settings.is_stopping = is_stopping;
        cluster.restart(3);
        assert_eq!(cluster.planned_node(3).is_leaving(), is_stopping);

        // pacemakerd's signal is no second request, which would end the controller
        cluster.with(3, Controller::handle_stop);
        cluster.run_until_idle();
        assert!(cluster.exits.is_empty());
    }
}

#[test]
fn the_order_to_stop_does_not_end_the_next_controller() {
    let mut cluster = Cluster::of(&ALL);
    cluster.start_unready(3, false);
    cluster.run(&["<crm_event id='ID' operation='do_shutdown' on_node='n3' on_node_uuid='3'/>".to_owned()]);
    assert!(cluster.exits.is_empty() && cluster.has_logged("for an earlier controller"));
}

#[test]
fn the_successor_of_a_dc_that_has_stopped_plans_at_once() {
    let mut cluster = Cluster::of(&ALL);
    cluster.with(1, Controller::handle_stop);
    cluster.run_until_idle();
    cluster.run(&["<crm_event id='ID' operation='do_shutdown' on_node='n1' on_node_uuid='1'/>".to_owned()]);
    assert_eq!(cluster.stops, [(1, 0)]);
    cluster.report_controllers(&[2, 3]);
    assert!(cluster.state(2) == State::Planning && !cluster.is_unclean(1));
}

#[test]
fn a_join_does_not_wait_for_the_cib_of_an_earlier_one() {
    let mut cluster = Cluster::of(&ALL);
    cluster.loses_synchronization = true;
    cluster.start(2, true);
    assert_eq!(cluster.state(1), State::Finalizing);
    cluster.loses_synchronization = false;
    cluster.start(3, true);
    assert_eq!(cluster.state(1), State::Planning);
}

#[test]
fn a_new_dc_uses_its_own_cib_if_its_cib_manager_takes_no_other() {
    let mut cluster = Cluster::of(&ALL);
    cluster.refuses_other_cibs = true;
    cluster.start(1, true);
    cluster.report_members(&ALL);
    cluster.report_controllers(&ALL);
    cluster.pass_seconds(21);
    assert_eq!(cluster.state(1), State::Planning);
    assert_eq!(cluster.state(2), State::Member);
}

#[test]
fn a_restarted_dc_waits_for_a_controller_that_has_crashed_with_it() {
    // it may see that controller in the group before corosync reports its members
    for first_group in [&[1][..], &ALL] {
        let mut cluster = Cluster::of(&ALL);
        cluster.plan_request = None;
        cluster.isolated.insert(3);
        cluster.start(1, true);
        for group in [first_group, &[1]] {
            cluster.report_group_to(1, group);
        }
        cluster.report_members(&ALL);
        cluster.report_group_to(2, &[2]);
        cluster.report_controllers(&[1, 2]);
        cluster.pass_seconds(2);
        assert_eq!(cluster.state(1), State::Planning);
        assert!(cluster.plan_request.is_none(), "first group {first_group:?}");
        cluster.pass_seconds(2);
        assert!(cluster.is_unclean(3));
    }
}

#[test]
fn a_dc_only_counts_failures_on_nodes_that_have_joined_it() {
    for (node, is_counted) in [(2, true), (3, false)] {
        let mut cluster = Cluster::of(&[1, 2]);
        cluster.add_to_state(node, &failure_on(node));
        assert_eq!(has_counted_failure(&cluster), is_counted, "node {node}");
    }
}

#[test]
fn a_failure_in_the_cib_of_another_partition_does_not_count_again() {
    let mut cluster = Cluster::of(&[1, 2]);
    cluster.order_start(2);
    cluster.receive_cib(1, &failure_on(1));
    assert!(!has_counted_failure(&cluster));
}

#[test]
fn a_node_joins_again_if_its_result_overtakes_its_history() {
    for (overtaking, expected_joins) in [(None, 1), (Some((2, failure_on(2))), 2)] {
        let mut cluster = Cluster::of(&ALL);
        cluster.joins.clear();
        cluster.overtaking = overtaking;
        cluster.start(2, true);
        assert_eq!(cluster.joins.iter().filter(|node| **node == 2).count(), expected_joins);
        assert_eq!(cluster.state(1), State::Planning);
    }
}

#[test]
fn the_dc_refuses_a_node_whose_newer_cib_it_cannot_read() {
    let mut cluster = with_open_offer();
    let version = parse("<generation_tuple admin_epoch='9' epoch='1' num_updates='0' crm_feature_set='3.20.0'/>");
    let request =
        Request { task: task::JOIN, to: part::LEADER, from: part::CONTROLLER, host: Some("n1"), reference: "1" };
    let mut message = request.document("test", "3.0.0".parse().unwrap());
    message.set_attribute(message.root(), "crm_feature_set", "3.20.0");
    add_data(&mut message, &version, version.root());
    // the DC ignores all requests but the one for its current join
    for number in 1..20 {
        message.set_attribute(message.root(), JOIN_ID, &number.to_string());
        cluster.with(1, |controller, now| controller.handle_peer_message("n3", message.clone(), now));
    }
    cluster.run_until_idle();
    assert!(cluster.has_logged("from node n3: it has the newest CIB") && !cluster.has_logged("sync'ing CIB from n3"));
    assert_eq!([cluster.state(1), cluster.state(2)], [State::Planning, State::Member]);
}

#[test]
fn a_node_that_is_lost_before_its_resources_have_stopped_is_fenced() {
    let mut cluster = Cluster::with_agents();
    cluster.start_db(3);
    cluster.with(3, Controller::handle_stop);
    cluster.run_until_idle();
    cluster.isolated.insert(3);
    cluster.report_controllers(&[1, 2]);
    cluster.report_members(&[1, 2]);
    assert_eq!(cluster.read("//node_state[@id='3']", "expected").as_deref(), Some("member"));
    assert!(cluster.is_unclean(3));
}

#[test]
fn a_shutdown_that_is_aborted_does_not_take_the_last_notification_with_it() {
    let mut cluster = Cluster::with_agents();
    let after_stop = "<inputs><trigger><rsc_op id='0'/></trigger></inputs>";
    cluster.run_graph(&format!(
        "<synapse><action_set>{}</action_set></synapse>\
         <synapse priority='1000000'><action_set>{}</action_set>{after_stop}</synapse>\
         <synapse><action_set><crm_event id='2' operation='do_shutdown' on_node='n3'/></action_set>{after_stop}</synapse>",
        operation("db_stop_0", 3, "").replace("ID", "0"),
        operation("db_notify_0", 2, "").replace("ID", "1"),
    ));

    cluster.add_to_state(3, &attribute_of(3, "master-db", "0"));
    cluster.finish("db_stop_0", 0);
    assert_eq!(cluster.executors.runs.last().unwrap().key, "db_notify_0");
}

#[test]
fn an_upstream_member_that_leaves_with_the_dc_is_only_fenced_for_an_active_resource() {
    for has_stopped in [true, false] {
        let mut cluster = Cluster::with_agents();
        cluster.start_db(3);
        let request = Request {
            task: task::SHUTDOWN_REQUEST,
            to: part::CONTROLLER,
            from: part::CONTROLLER,
            host: None,
            reference: "1",
        };
        for node in [1, 2] {
            let message = request.document("test", core_types::Release::OLDEST);
            cluster.with(node, |controller, now| controller.handle_peer_message("n3", message, now));
        }
        cluster.run_until_idle();
        if has_stopped {
            cluster.run(&[operation("db_stop_0", 3, "")]);
            cluster.finish("db_stop_0", 0);
        }

        cluster.isolated.extend([1, 3]);
        cluster.report_controllers(&[2]);
        cluster.report_members(&[2]);
        assert_eq!(cluster.is_unclean(3), !has_stopped);
    }
}
