//! What a new controller learns from its executor about the resources that run there.

use crate::{
    cluster::{ALL, Cluster, first_dc, operation, parse},
    remote::{in_maintenance, on_connection, on_remote_node},
    safety::PROBE,
};
use core_controller::Controller;
use core_messages::executor::Activation;
use core_status::Doubt;

/// Returns a cluster in which `db` now has port 8080, and the executor of node 2 knows of its start with port 80.
fn reconfigured(mut cluster: Cluster) -> Cluster {
    let port = "<instance_attributes id='i'><nvpair id='port' name='port' value='8080'/></instance_attributes>";
    cluster.configure(
        "resources",
        &format!("<primitive id='db' class='ocf' provider='test' type='Test'>{port}</primitive>"),
    );
    cluster.set_option("stonith-enabled", "false");
    cluster.executors.activations.push(start_with_port_80());
    cluster
}

fn start_with_port_80() -> Activation {
    Activation {
        resource: "db".to_owned(),
        action: "start".to_owned(),
        user_data: format!("1:0:0:{}", first_dc().replace('1', "7")),
        class: Some("ocf".to_owned()),
        provider: Some("test".to_owned()),
        kind: Some("Test".to_owned()),
        parameters: [("port".to_owned(), "80".to_owned())].into(),
    }
}

/// Returns that cluster after the controller of node 2 has crashed.
fn crashed() -> Cluster {
    let mut cluster = reconfigured(Cluster::with_agents());
    cluster.restart(2);
    cluster
}

/// Has `db` probed on node 2, with one exit code for each run of its agent. Returns the ports that the agent got.
fn probe(cluster: &mut Cluster, codes: &[i32]) -> Vec<String> {
    probe_with(cluster, operation("db_monitor_0", 2, &format!("{PROBE} port='8080'")), codes)
}

fn probe_with(cluster: &mut Cluster, action: String, codes: &[i32]) -> Vec<String> {
    cluster.run(&[action]);
    codes.iter().for_each(|code| cluster.finish("db_monitor_0", *code));
    cluster.change_configuration();
    cluster.executors.runs.iter().map(|run| run.parameters["port"].clone()).collect()
}

fn would_restart(cluster: &Cluster) -> bool {
    let mut plan = core_scheduler::schedule(cluster.planned(), core_scheduler::Settings::default());
    drop(plan.write_graph(0));
    plan.pending_actions().iter().any(|action| action.contains("db_stop_0"))
}

#[test]
fn a_change_is_still_applied_after_a_crash() {
    let mut cluster = crashed();
    assert_eq!(probe(&mut cluster, &[0]), ["80"]);
    assert!(would_restart(&cluster));

    cluster.run(&[operation("db_stop_0", 2, "port='8080'")]);
    assert_eq!(cluster.executors.runs.last().unwrap().parameters["port"], "80");
}

#[test]
fn a_resource_that_was_restarted_by_hand_is_found_by_a_second_probe() {
    let mut cluster = crashed();
    assert_eq!(probe(&mut cluster, &[7, 0]), ["80", "8080"]);
    assert_eq!(cluster.read("//lrm_rsc_op[@id='db_last_0']", "rc-code").as_deref(), Some("0"));
}

/// Returns that cluster after Pacemaker has been stopped and started on all nodes.
fn restarted() -> Cluster {
    let mut cluster = reconfigured(Cluster::new());
    cluster.settings.has_run_since_boot = true;
    let mut cluster = cluster.with_nodes(&ALL);
    cluster.metadata = Some("<resource-agent/>");
    cluster
}

#[test]
fn a_restart_of_pacemaker_accepts_a_change_if_the_resource_is_found_with_it() {
    let mut cluster = restarted();
    assert_eq!(probe(&mut cluster, &[0]), ["8080"]);
    assert!(!would_restart(&cluster));
}

#[test]
fn a_failed_probe_with_the_configured_parameters_is_not_repeated() {
    let mut cluster = restarted();
    assert_eq!(probe(&mut cluster, &[1]), ["8080"]);
    assert!(cluster.has_db_failed());
}

#[test]
fn a_restart_of_pacemaker_does_not_overlook_the_old_instance() {
    let mut cluster = restarted();
    assert_eq!(probe(&mut cluster, &[7, 0]), ["8080", "80"]);
    assert!(would_restart(&cluster));

    let mut cluster = restarted();
    assert_eq!(probe(&mut cluster, &[7, 5, 7]), ["8080", "80", "8080"]);
    assert_eq!(cluster.read("//lrm_rsc_op[@id='db_last_0']", "rc-code").as_deref(), Some("7"));
}

/// Ends the connection to the remote node, after that node's request if `is_on_request`.
fn lose_connection(cluster: &mut Cluster, is_on_request: bool) {
    if is_on_request {
        let request = parse("<notify lrmd_ipc_op='shutdown_req' lrmd_ipc_session='0'/>");
        cluster.with(2, |controller, now| controller.handle_executor_event(Some("far"), &request, now));
    }
    cluster.with(2, |controller, now| controller.handle_remote_lost("far", now));
    cluster.run_until_idle();
}

fn connect(cluster: &mut Cluster) {
    cluster.run(&[on_connection("far_start_0", "")]);
    cluster.with(2, |controller, now| controller.handle_remote_connected("far", Ok(()), now));
    cluster.run_until_idle();
}

/// Connects to the remote node, where `db` was started with port 80, and has it probed. Returns the ports that the agent got.
fn probe_remote_node(cluster: &mut Cluster) -> Vec<String> {
    cluster.executors.activations.push(start_with_port_80());
    connect(cluster);
    probe_with(cluster, on_remote_node("db_monitor_0", &format!("{PROBE} port='8080'")), &[0])
}

#[test]
fn a_remote_node_keeps_a_change_pending_after_a_crash_and_not_after_a_restart() {
    for (is_on_request, port) in [(false, "80"), (true, "8080")] {
        let mut cluster = in_maintenance();
        lose_connection(&mut cluster, is_on_request);
        assert_eq!(probe_remote_node(&mut cluster), [port]);
    }
}

#[test]
fn a_crash_of_the_controller_does_not_count_for_a_later_restart_of_its_remote_node() {
    for (is_restarted_later, port) in [(false, "80"), (true, "8080")] {
        let mut cluster = in_maintenance();
        cluster.restart(2);
        if is_restarted_later {
            connect(&mut cluster);
            lose_connection(&mut cluster, true);
        }
        assert_eq!(probe_remote_node(&mut cluster), [port]);
    }
}

#[test]
fn a_refresh_or_the_switch_lets_a_probe_adopt_a_change() {
    let mut cluster = crashed();
    cluster.request(2, "probe_again", "db");
    cluster.pass_seconds(1);
    assert_eq!(probe(&mut cluster, &[0]), ["8080"]);

    let mut cluster = crashed();
    cluster.set_option("disabled-safeguards", "EvidenceOutlivesHistory");
    assert_eq!(probe(&mut cluster, &[0]), ["8080"]);
}

#[test]
fn what_outlives_a_cluster_restart_is_probed_before_the_unfencing() {
    let may_have_survived = |cluster: &Cluster| {
        let (_, input) = cluster.plan_request.as_ref().unwrap();
        Doubt::read_all(input).unwrap().iter().any(|doubt| doubt.was_fenced && doubt.node == "n2")
    };

    let mut cluster = restarted();
    assert!(may_have_survived(&cluster));
    probe(&mut cluster, &[7, 7, 7]);
    assert!(cluster.doubts().is_empty());

    assert!(!may_have_survived(&crashed()));

    let mut detached = reconfigured(Cluster::new());
    detached.settings.has_run_since_boot = true;
    detached.settings.has_stopped_cleanly = true;
    let detached = detached.with_nodes(&ALL);
    assert!(!may_have_survived(&detached));
    assert!(detached.doubts().contains(&"db@n2".to_owned()));
}

#[test]
fn only_a_stop_that_the_dc_has_granted_is_clean() {
    for is_granted in [true, false] {
        let mut cluster = Cluster::with_agents();
        cluster.set_option("shutdown-escalation", "10s");
        cluster.with(2, Controller::handle_stop);
        cluster.run_until_idle();
        if is_granted {
            cluster.run(&["<crm_event id='ID' operation='do_shutdown' on_node='n2' on_node_uuid='2'/>".to_owned()]);
        } else {
            cluster.pass_seconds(11);
        }

        assert_eq!(cluster.stops, [(2, 0)]);
        assert_eq!(cluster.clean_stops == [2], is_granted);
    }
}

#[test]
fn the_last_node_stops_cleanly_without_quorum_unless_it_was_cut_off() {
    let stop = |cluster: &mut Cluster, node: u32| {
        cluster.with(node, Controller::handle_stop);
        cluster.run_until_idle();
        cluster.run(&[format!("<crm_event id='ID' operation='do_shutdown' on_node='n{node}' on_node_uuid='{node}'/>")]);
    };

    for is_cut_off in [false, true] {
        let mut cluster = Cluster::with_agents();
        for node in [3, 2] {
            if !is_cut_off {
                stop(&mut cluster, node);
            }
            cluster.power_off(node);
        }
        cluster.pass_seconds(5);

        stop(&mut cluster, 1);
        assert_eq!(cluster.stops.last(), Some(&(1, 0)));
        assert_eq!(cluster.clean_stops.contains(&1), !is_cut_off);
    }
}
