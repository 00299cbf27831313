//! Controllers that behave as later releases of pacemaker, also beside older ones.

use crate::{
    cluster::{ALL, Cluster, attribute_of, parse},
    remote::on_connection,
};
use core_controller::{Action, Greeting, State};
use core_messages::{
    controller::{Request, add_data, task},
    nodes,
};
use core_types::Release;
use core_xml::Document;
use std::time::Duration;

/// Returns a cluster whose nodes have these releases. Node 1 must have the oldest one.
fn with_releases(releases: &[&str]) -> Cluster {
    let mut cluster = Cluster::new();
    cluster.metadata = Some("<resource-agent/>");
    let nodes = &ALL[..releases.len()];
    for (node, release) in nodes.iter().zip(releases) {
        cluster.settings.release = release.parse().unwrap();
        cluster.start(*node, false);
    }
    cluster.report_members(nodes);
    cluster.report_controllers(nodes);
    cluster.pass_seconds(21);
    assert_eq!(cluster.state(1), State::Planning);
    cluster
}

/// Returns `in_ccm` and `crmd` of a node.
fn presence(cluster: &Cluster, node: u32) -> [String; 2] {
    ["in_ccm", "crmd"].map(|name| cluster.read(&format!("//node_state[@id='{node}']"), name).unwrap())
}

#[test]
fn nodes_announce_their_releases_and_the_dc_decides_the_form_of_states() {
    for (dc, feature_set, expected) in [("2.1.6", "3.17.4", ["true", "online"]), ("2.1.7", "3.19.0", ["10100"; 2])] {
        let cluster = with_releases(&[dc, "3.0.0"]);
        assert!(cluster.has_logged(&format!("Set DC to n1 ({feature_set})")));
        assert!(cluster.read("//nvpair[@name='dc-version']", "value").unwrap().starts_with(dc));
        assert_eq!(cluster.read("//nvpair[@id='status-2-#feature-set']", "value").unwrap(), "3.20.0");
        assert_eq!(presence(&cluster, 2), expected);
    }
}

#[test]
fn a_member_without_a_controller_is_unclean_after_the_pending_timeout() {
    let mut cluster = with_releases(&["3.0.0"; 2]);
    cluster.set_option("node-pending-timeout", "10s");
    cluster.run(&[]);
    cluster.report_members(&ALL);
    cluster.pass_seconds(9);
    assert_eq!(cluster.state(1), State::Idle);
    cluster.pass_seconds(1);
    assert!(cluster.state(1) == State::Planning && cluster.is_unclean(3));
}

#[test]
fn the_pending_timeout_does_not_count_for_a_node_whose_controller_has_left() {
    let mut cluster = with_releases(&["3.0.0"; 3]);
    cluster.isolated.insert(3);
    cluster.report_controllers(&[1, 2]);
    cluster.pass_seconds(4);
    assert_eq!(presence(&cluster, 3), ["1", "0"]);
}

#[test]
fn all_nodes_join_again_after_an_unknown_client_has_changed_the_status() {
    for (release, client, joins) in [("3.0.0", "cibadmin", 2), ("3.0.0", "crm_node", 0), ("2.1.6", "cibadmin", 0)] {
        let mut cluster = with_releases(&[release; 2]);
        cluster.joins.clear();
        cluster.report_deletion_by(client);
        assert_eq!(cluster.joins.len(), joins, "{client} with {release}");
    }
}

#[test]
fn the_fencing_timeout_of_a_graph_has_two_names() {
    for name in ["stonith-timeout", "fencing-timeout"] {
        let mut cluster = crate::fencing::without_node_3();
        let graph = parse(&format!(
            "<transition_graph {name}='777s'><synapse><action_set>\
             <crm_event id='1' operation='stonith' on_node='n3' on_node_uuid='3'>\
             <attributes CRM_meta_stonith_action='off'/></crm_event></action_set></synapse></transition_graph>"
        ));
        let (reference, _) = cluster.plan_request.take().unwrap();
        cluster.with(1, |controller, now| controller.handle_graph(&reference, graph, "a file", now));
        cluster.run_until_idle();
        assert!(cluster.has_logged("timeout=777"), "{name}");
    }
}

/// Has a node connect to the remote node `far`.
fn connect(cluster: &mut Cluster, node: u32, greeting: Greeting) {
    let action = on_connection("far_start_0", "");
    cluster.run(&[action.replace("'n2' on_node_uuid='2'", &format!("'n{node}' on_node_uuid='{node}'"))]);
    cluster.with(node, |controller, now| controller.handle_remote_greeting("far", greeting, now));
    cluster.with(node, |controller, now| controller.handle_remote_connected("far", Ok(()), now));
    cluster.run_until_idle();
}

#[test]
fn the_start_state_of_a_remote_node_replaces_its_standby() {
    for (release, expected) in [("2.1.6", "off"), ("2.1.7", "on")] {
        let mut cluster = with_releases(&[release; 2]);
        let pair = "<instance_attributes id='s'><nvpair id='p' name='standby' value='off'/></instance_attributes>";
        cluster.configure("nodes", &format!("<node id='far' uname='far' type='remote'>{pair}</node>"));
        connect(&mut cluster, 2, Greeting { uptime: None, start_state: Some("standby".to_owned()) });
        assert_eq!(cluster.read("//nvpair[@name='standby']", "value").unwrap(), expected, "{release}");
    }
}

/// Gives the remote node an attribute and lets its host fail. Returns whether it still has that when node 2 connects 10 s later.
fn keeps_attribute(mut cluster: Cluster, uptime: u64) -> bool {
    let attribute = attribute_of(9, "color", "red");
    cluster.configure("status", &format!("<node_state id='far'>{attribute}</node_state>"));

    cluster.isolated.insert(3);
    cluster.report_controllers(&[1, 2]);
    cluster.report_members(&[1, 2]);
    cluster.pass_seconds(10);

    connect(&mut cluster, 2, Greeting { uptime: Some(Duration::from_secs(uptime)), start_state: None });
    cluster.read("//nvpair[@name='color']", "value").is_some()
}

#[test]
fn a_remote_node_that_has_rebooted_before_its_host_was_missed_loses_its_attributes() {
    for (uptime, is_kept) in [(15, false), (40, true)] {
        let mut cluster = with_releases(&["2.1.6"; 3]);
        connect(&mut cluster, 3, Greeting::default());
        cluster.pass_seconds(30);
        assert_eq!(keeps_attribute(cluster, uptime), is_kept, "{uptime} s");
    }
}

#[test]
fn a_remote_node_keeps_its_attributes_if_it_has_outlived_the_host_of_its_connection() {
    for (release, uptime, joins_late, is_kept) in
        [("2.1.6", 60, false, true), ("2.1.6", 60, true, true), ("2.1.6", 5, false, false), ("2.1.5", 60, false, false)]
    {
        let mut cluster = with_releases(&[release; 3]);
        connect(&mut cluster, 3, Greeting::default());
        if joins_late {
            cluster.restart(2);
            cluster.pass_seconds(21);
        }
        assert_eq!(keeps_attribute(cluster, uptime), is_kept, "{release}, {uptime} s");
    }
}

/// Returns the sender of each answer that node 1 gives to a client at once.
fn answering_hosts(cluster: &mut Cluster, request: Document) -> Vec<Option<String>> {
    let mut hosts = Vec::new();
    cluster.with(1, |controller, now| {
        controller.handle_client("tool", "root", request, now);
        for action in controller.take_actions() {
            if let Action::Respond(_, answer) = action {
                hosts.push(answer.attribute(answer.root(), "src").map(str::to_owned));
            }
        }
    });
    hosts
}

#[test]
fn answers_name_their_node_unless_they_stand_for_a_missing_dc() {
    for (version, without_dc) in [("2.1.8", vec![]), ("2.1.9", vec![None])] {
        let release: Release = version.parse().unwrap();
        let mut cluster = Cluster::new();
        cluster.settings.release = release;
        cluster.start(1, false);
        assert_eq!(answering_hosts(&mut cluster, nodes::ping(None, release)), without_dc);

        let mut cluster = with_releases(&[version]);
        let mut failure = Request { task: task::FAIL, to: "crmd", from: "tool", host: Some("n1"), reference: "1" }
            .document("tool", release);
        let data = parse("<rsc_op><primitive id='unknown'/></rsc_op>");
        add_data(&mut failure, &data, data.root());
        for request in [nodes::ping(None, release), nodes::describe(None, release), failure] {
            assert_eq!(answering_hosts(&mut cluster, request), [Some("n1".to_owned())]);
        }
    }
}
