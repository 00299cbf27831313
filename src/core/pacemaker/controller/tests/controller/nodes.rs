//! Nodes whose ids and names are not one fixed pair, and wrong entries of nodes in the CIB.

use crate::{
    cluster::{ALL, Cluster, hosts},
    fencing::without_node_3,
};
use core_controller::State;
use core_peers::Host;

fn host(node: u32, name: &str) -> Host {
    Host { node, name: name.into() }
}

/// Reports to the DC that corosync has this node beside nodes 1 and 2. No controller runs there.
fn report_third(cluster: &mut Cluster, third: Host) {
    let members = [hosts(&[1, 2]), vec![third]].concat();
    cluster.with(1, |controller, now| controller.handle_node_list(&members, now));
    cluster.with(1, |controller, now| controller.handle_quorum(&members, true, now));
    cluster.run_until_idle();
    cluster.set_option("third", "there");
}

#[test]
fn an_entry_with_the_name_of_a_node_and_another_id_is_deleted() {
    for entry in ["<node id='7' uname='N3'/>", "<node id='n3' uname='n3' type='remote'/>"] {
        let mut cluster = Cluster::new();
        cluster.configure("nodes", entry);
        cluster.configure("status", "<node_state id='8' uname='n3' in_ccm='false' expected='member'/>");
        let cluster = cluster.with_nodes(&ALL);
        assert_eq!(cluster.planned().nodes.ids().count(), 3, "{entry}");
        assert!(cluster.planned_node(3).online && !cluster.is_unclean(3), "{entry}");
    }
}

#[test]
fn a_node_that_returns_under_a_new_id_is_not_fenced_for_the_old_one() {
    let mut cluster = without_node_3();
    report_third(&mut cluster, host(7, "n3"));
    assert_eq!(cluster.planned().nodes.ids().count(), 3);
    assert_eq!(cluster.planned_node(3).id, "7");
    assert!(!cluster.is_unclean(3));
}

#[test]
fn an_id_that_is_used_again_gets_the_new_name() {
    let mut cluster = without_node_3();
    cluster.report_fencing("n3", "user", true, false);
    report_third(&mut cluster, host(3, "n4"));
    assert_eq!(cluster.planned_node(4).id, "3");
    assert!(!cluster.is_unclean(4));
    // a late confirmation for the former node says nothing about this one
    cluster.report_fencing("n3", "user", true, false);
    assert_eq!(cluster.read("//node_state[@id='3']", "in_ccm").as_deref(), Some("true"));
}

#[test]
fn a_new_node_list_does_not_take_the_name_of_a_running_node() {
    let mut cluster = Cluster::of(&ALL);
    let list = [hosts(&[1, 2]), vec![host(3, "n4"), host(7, "n3")]].concat();
    cluster.with(1, |controller, now| controller.handle_node_list(&list, now));
    cluster.start(2, true);
    assert_eq!(cluster.planned_node(3).id, "3");
    assert!(cluster.planned_node(3).online);
}

#[test]
fn a_node_that_was_removed_from_the_list_and_the_cib_stays_away() {
    let mut cluster = Cluster::of(&[1, 2]);
    cluster.with(1, |controller, now| controller.handle_node_list(&hosts(&[1, 2]), now));
    cluster.settings.nodes = hosts(&[1, 2]);
    cluster.delete("//node[@id='3']");
    cluster.start(2, true);
    assert_eq!(cluster.planned().nodes.ids().count(), 2);
}

#[test]
fn fencing_counts_for_a_node_whose_name_only_the_cib_knows() {
    for (third, id) in [(vec![host(3, "")], "3"), (vec![], "3"), (vec![], "f81d4fae")] {
        let mut cluster = Cluster::new();
        cluster.settings.nodes = [hosts(&[1, 2]), third].concat();
        cluster.configure("nodes", &format!("<node id='{id}' uname='n3'/>"));
        let mut cluster = cluster.with_nodes(&[1, 2]);
        assert!(cluster.is_unclean(3));
        cluster.report_fencing("n3", "user", true, false);
        assert!(!cluster.is_unclean(3), "id {id}");
    }
}

#[test]
fn a_member_whose_name_only_the_cib_knows_is_not_fenced() {
    let mut cluster = Cluster::new();
    cluster.settings.nodes[2].name = "".into();
    let mut cluster = cluster.with_nodes(&[1, 2]);
    report_third(&mut cluster, host(3, ""));
    cluster.configure("nodes", "<node id='3' uname='n3'/>");
    assert!(!cluster.is_unclean(3));
}

#[test]
fn a_confirmation_counts_with_another_case_or_the_id() {
    for target in ["N3", "3"] {
        let mut cluster = Cluster::with_agents();
        cluster.start_db(3);
        cluster.isolated.insert(3);
        cluster.report_controllers(&[1, 2]);
        cluster.report_members(&[1, 2]);
        cluster.report_fencing(target, "user", true, false);
        assert!(!cluster.is_unclean(3), "{target}");
    }
}

#[test]
fn a_running_node_whose_entry_or_state_is_deleted_joins_again() {
    for path in ["//node[@id='2']", "//node_state[@id='2']"] {
        let mut cluster = Cluster::with_agents();
        cluster.start_db(2);
        cluster.delete(path);
        assert!(cluster.planned_node(2).online && !cluster.is_unclean(2), "{path}");
        assert!(cluster.read("//lrm_resource[@id='db']", "id").is_some(), "{path}");
    }
}

#[test]
fn the_start_state_changes_the_pair_that_a_user_has_made() {
    let mut cluster = Cluster::new();
    let pair = "<instance_attributes id='mine'><nvpair id='own' name='standby' value='off'/></instance_attributes>";
    cluster.configure("nodes", &format!("<node id='2' uname='n2'>{pair}</node>"));
    cluster.settings.start_state = Some("Standby".to_owned());
    let cluster = cluster.with_nodes(&ALL);
    assert_eq!(cluster.read("//node[@id='2']//nvpair", "id").as_deref(), Some("own"));
    assert!(ALL.into_iter().all(|node| cluster.planned_node(node).is_standby()));
}

#[test]
fn a_restarted_controller_sets_the_start_state_only_if_its_node_has_not_joined_yet() {
    let mut cluster = Cluster::of(&[1, 2]);
    cluster.settings.start_state = Some("standby".to_owned());
    for node in [2, 3] {
        cluster.start(node, true);
    }
    cluster.report_members(&ALL);
    cluster.report_controllers(&ALL);
    assert_eq!(cluster.state(3), State::Member);
    assert!(!cluster.planned_node(2).is_standby() && cluster.planned_node(3).is_standby());
}

#[test]
fn a_node_that_only_the_cib_counts_as_a_member_is_fenced() {
    let mut cluster = Cluster::of(&[1, 2]);
    cluster.configure(
        "status",
        "<node_state id='3' uname='n3' in_ccm='true' crmd='online' join='member' expected='member'/>",
    );
    cluster.change_configuration();
    assert!(cluster.is_unclean(3));
}

#[test]
fn the_nodes_are_in_the_cib_before_there_is_a_dc() {
    let mut cluster = Cluster::new();
    cluster.start(2, false);
    assert_eq!(cluster.state(2), State::Pending);
    assert_eq!(cluster.read("//nodes/node[@id='3']", "uname").as_deref(), Some("n3"));
}

#[test]
fn the_executor_learns_of_a_shutdown_without_waiting_for_the_dc() {
    let mut cluster = Cluster::new().with_nodes(&ALL);
    assert_eq!(cluster.executors.stopping, [0; 0]);

    cluster.with(2, core_controller::Controller::handle_stop);
    cluster.run_until_idle();
    assert_eq!(cluster.executors.stopping, [2]);
}
