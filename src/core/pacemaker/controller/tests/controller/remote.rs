//! A connection to a remote node, and the operations there. Node 2 connects to the node `far`.

use crate::cluster::{Cluster, attribute_of, operation, parse};
use core_controller::{Action, ConnectFailure, RemoteAction, State};
use core_status::Doubt;

/// Returns the action for an operation on the connection. Its timeout is 0, which means 20 s.
pub(crate) fn on_connection(key: &str, more: &str) -> String {
    let action = operation(key, 2, more).replace("'600000'", "'0'");
    action.replace("provider='test' type='Test'", "provider='pacemaker' type='remote'")
}

/// Returns a cluster with an open connection. Its DC waits for the scheduler.
fn connected() -> Cluster {
    let mut cluster = Cluster::with_agents();
    cluster.configure("resources", "<primitive id='db' class='ocf' provider='test' type='Test'/>");
    cluster.configure("resources", "<primitive id='far' class='ocf' provider='pacemaker' type='remote'/>");
    cluster.run(&[on_connection("far_start_0", "")]);
    cluster.with(2, |controller, now| controller.handle_remote_connected("far", Ok(()), now));
    cluster.run_until_idle();
    assert!(cluster.has_logged("aborted: Pacemaker Remote node integrated"));
    cluster
}

#[test]
fn attempts_to_connect_repeat_each_second_within_the_timeout() {
    let mut cluster = Cluster::with_agents();
    cluster.run(&[on_connection("far_start_0", "CRM_meta_start_delay='2000'")]);
    assert_eq!(cluster.ports, []);
    cluster.pass_seconds(2);
    while cluster.state(1) == State::Running {
        let failure = ConnectFailure { reason: "refused".to_owned(), is_final: false };
        cluster.with(2, |controller, now| controller.handle_remote_connected("far", Err(failure), now));
        cluster.pass_seconds(1);
    }
    assert_eq!(cluster.ports, [3121; 18]);
}

#[test]
fn a_slow_name_server_or_handshake_has_the_whole_timeout_of_the_start() {
    let mut cluster = Cluster::with_agents();
    cluster.run(&[on_connection("far_start_0", "")]);
    assert_eq!(cluster.connect_timeout.as_secs(), 20);
}

#[test]
fn a_monitor_repeats_and_fails_without_an_answer() {
    let mut cluster = connected();
    cluster.run(&[on_connection("far_monitor_5000", "")]);
    cluster.pass_seconds(10);
    assert_eq!(cluster.executors.pokes, 3);
    cluster.executors.is_silent = true;
    // without a timeout of its own, it has its interval
    cluster.pass_seconds(9);
    assert_eq!(cluster.state(1), State::Idle);
    cluster.pass_seconds(1);
    assert!(cluster.has_logged("Remote executor did not respond") && cluster.state(1) == State::Planning);
}

#[test]
fn a_stop_after_a_migration_waits_half_its_timeout_for_the_other_node() {
    let mut cluster = connected();
    cluster.run(&[on_connection("far_migrate_to_0", "")]);
    cluster.change_configuration();
    cluster.run(&[on_connection("far_stop_0", "")]);
    cluster.pass_seconds(9);
    assert_eq!(cluster.state(1), State::Running);
    cluster.pass_seconds(1);
    assert_ne!(cluster.state(1), State::Running);
}

/// Returns an idle cluster that has stopped the connection, as it had planned.
fn disconnected(is_on_request: bool) -> Cluster {
    disconnect(connected(), is_on_request)
}

fn disconnect(mut cluster: Cluster, is_on_request: bool) -> Cluster {
    if is_on_request {
        let request = parse("<notify lrmd_ipc_op='shutdown_req' lrmd_ipc_session='0'/>");
        cluster.with(2, |controller, now| controller.handle_executor_event(Some("far"), &request, now));
        cluster.run_until_idle();
    }
    let stop = on_connection("far_stop_0", "");
    cluster.run(&[stop.replace("</rsc_op>", "<downed><node id='far'/></downed></rsc_op>")]);
    assert_eq!(cluster.state(1), State::Idle);
    cluster.ports.clear();
    cluster
}

/// Lets two seconds pass, and answers a try of the port. Returns whether there was one.
fn answer_try(cluster: &mut Cluster, is_open: bool) -> bool {
    cluster.pass_seconds(2);
    let is_tried = cluster.ports.pop().is_some();
    if is_tried {
        cluster.with(2, |controller, now| controller.handle_remote_port("far", is_open, now));
        cluster.run_until_idle();
    }
    is_tried
}

#[test]
fn the_dc_plans_when_a_node_is_back_from_an_orderly_reboot_and_not_before() {
    let mut cluster = disconnected(true);
    for _ in 0..100 {
        assert!(answer_try(&mut cluster, false));
        assert_eq!(cluster.state(1), State::Idle);
    }

    assert!(answer_try(&mut cluster, true));
    assert_eq!(cluster.state(1), State::Planning);
    assert!(!answer_try(&mut cluster, true));
}

#[test]
fn a_node_is_awaited_only_after_its_own_request_and_not_forever() {
    assert!(!answer_try(&mut disconnected(false), true));

    let mut cluster = disconnected(true);
    let tries = (0..1000).take_while(|_| answer_try(&mut cluster, false)).count();
    assert_eq!(tries, 15 * 60 / 2);
}

/// Returns whether the DC's plan starts the connection.
fn would_connect(cluster: &Cluster) -> bool {
    let plan = core_scheduler::schedule(cluster.planned(), core_scheduler::Settings::default());
    plan.pending_actions().iter().any(|action| action.contains("far_start_0"))
}

/// Returns a cluster whose remote node reboots, and whose DC plans for another reason.
fn rebooting() -> Cluster {
    let mut cluster = disconnected(true);
    cluster.set_option("stonith-enabled", "false");
    cluster
}

#[test]
fn reconnect_comes_first_prevents_a_connection_to_a_node_that_still_reboots() {
    let mut cluster = rebooting();
    assert!(answer_try(&mut cluster, false));
    assert!(!would_connect(&cluster));

    assert!(answer_try(&mut cluster, true));
    assert!(would_connect(&cluster));

    let mut cluster = rebooting();
    cluster.set_option("disabled-safeguards", "ReconnectComesFirst");
    assert!(would_connect(&cluster));
}

#[test]
fn the_return_of_another_node_does_not_end_a_wait() {
    let mut cluster = rebooting();
    cluster.plan_request = None;
    let notice = "<m t='crmd' subt='request' crm_task='noop' crm_sys_to='crmd' crm_sys_from='crmd' reference='1' \
                  returned_remote_node='near'/>";
    cluster.with(1, |controller, now| controller.handle_peer_message("n3", parse(notice), now));
    cluster.run_until_idle();
    assert!(!would_connect(&cluster));
}

#[test]
fn an_edit_of_another_resource_does_not_end_a_wait() {
    let mut cluster = rebooting();
    cluster.configure("resources", "<primitive id='db' description='patched'/>");
    cluster.configure("resources", "<primitive id='farm' class='ocf' provider='test' type='Test'/>");
    cluster.pass_seconds(1);
    assert!(!would_connect(&cluster));
}

#[test]
fn a_new_dc_goes_on_waiting_for_a_node() {
    let mut cluster = rebooting();
    cluster.elect(3);
    assert!(!would_connect(&cluster));
}

#[test]
fn a_wait_ends_with_its_watcher_a_fencing_or_an_edit_of_the_connection() {
    let ends: [fn(&mut Cluster); 3] = [
        |cluster| cluster.power_off(2),
        |cluster| cluster.report_fencing("far", "user", true, false),
        |cluster| cluster.configure("resources", "<primitive id='far' description='moved'/>"),
    ];
    for (index, end) in ends.into_iter().enumerate() {
        let mut cluster = rebooting();
        end(&mut cluster);
        cluster.pass_seconds(20);
        assert!(would_connect(&cluster), "{index}");
    }
}

#[test]
fn a_request_to_shut_down_ends_with_the_controller_that_had_the_connection() {
    let mut cluster = connected();
    let request = parse("<notify lrmd_ipc_op='shutdown_req' lrmd_ipc_session='0'/>");
    cluster.with(2, |controller, now| controller.handle_executor_event(Some("far"), &request, now));
    cluster.run_until_idle();
    assert!(cluster.attributes["shutdown"].is_some());

    cluster.power_off(2);
    assert_eq!(cluster.attributes["shutdown"], None);
}

#[test]
fn a_wait_ends_with_the_recheck_interval() {
    let mut cluster = connected();
    cluster.set_option("cluster-recheck-interval", "60s");
    let mut cluster = disconnect(cluster, true);
    cluster.set_option("stonith-enabled", "false");

    let tries = (0..1000).take_while(|_| answer_try(&mut cluster, false)).count();
    assert_eq!(tries, 60 / 2);
    assert!(would_connect(&cluster));
}

/// Returns a cluster that connects to a fenced remote node, whose unfencing waits for its silence.
fn connecting_to_fenced_node() -> Cluster {
    let mut cluster = Cluster::with_agents();
    let start = on_connection("far_start_0", "").replace("'0'", "'20000'").replace("ID", "1");
    let start = start.replace("CRM_meta_interval='20000'", "CRM_meta_interval='0'");
    let unfence = "<crm_event id='2' operation='stonith' operation_key='stonith-far-on' on_node='far' on_node_uuid='far'>\
                   <attributes CRM_meta_stonith_action='on' CRM_meta_if_unreachable='true'/></crm_event>";
    cluster.fencer_calls.clear();
    cluster.run_graph(&format!(
        "<synapse><action_set>{start}</action_set><inputs/></synapse>\
         <synapse priority='1000000'><action_set>{unfence}</action_set><inputs/></synapse>"
    ));
    cluster
}

#[test]
fn a_remote_node_that_does_not_answer_is_unfenced_while_its_connection_starts() {
    let mut cluster = connecting_to_fenced_node();
    cluster.change_configuration();
    cluster.pass_seconds(4);
    assert!(!cluster.has_logged("Requesting fencing (on)"));
    cluster.pass_seconds(2);
    assert!(cluster.has_logged("Requesting fencing (on)"));
}

#[test]
fn a_remote_node_that_answers_gets_a_new_plan_before_its_unfencing() {
    let mut cluster = connecting_to_fenced_node();
    cluster.with(2, |controller, now| controller.handle_remote_connected("far", Ok(()), now));
    cluster.pass_seconds(10);
    assert_eq!(cluster.state(1), State::Planning);
    assert!(!cluster.has_logged("Requesting fencing (on)"));
}

#[test]
fn the_scheduler_hears_of_a_connections_cleanup_until_its_node_is_fenced_again() {
    let is_cleaned_up = |cluster: &mut Cluster| {
        cluster.pass_seconds(1);
        cluster.change_configuration();
        let (_, input) = cluster.plan_request.as_ref().unwrap();
        Doubt::read_all(input).unwrap().iter().find(|doubt| doubt.was_fenced).unwrap().is_cleaned_up
    };
    let clean_up = |cluster: &mut Cluster, resource: &str| {
        let name = format!("fail-count-{resource}.start_0");
        cluster.add_to_state(2, &attribute_of(2, &name, "1"));
        cluster.delete(&format!("//nvpair[@name='{name}']"));
    };

    let mut cluster = connected();
    cluster.run(&[on_remote_node("db_start_0", "")]);
    cluster.finish("db_start_0", 0);
    cluster.report_fencing("far", "user", true, false);
    clean_up(&mut cluster, "db");
    assert!(!is_cleaned_up(&mut cluster));

    clean_up(&mut cluster, "far");
    assert!(is_cleaned_up(&mut cluster));

    cluster.report_fencing("far", "user", true, false);
    assert!(!is_cleaned_up(&mut cluster));
}

#[test]
fn a_join_restores_the_state_of_a_remote_node() {
    let mut cluster = connected();
    cluster.replace_without("//node_state[@id='far']");
    assert_eq!(cluster.read("//node_state[@id='far']", "in_ccm").as_deref(), Some("true"));
}

#[test]
fn a_new_connection_does_not_forget_the_active_resources_of_its_node() {
    let mut cluster = connected();
    cluster.run(&[on_remote_node("db_start_0", "")]);
    cluster.finish("db_start_0", 0);
    cluster.restart(2);

    cluster.run(&[on_connection("far_start_0", "")]);
    cluster.with(2, |controller, now| controller.handle_remote_connected("far", Ok(()), now));
    cluster.run_until_idle();
    assert_eq!(cluster.doubts(), ["db@far"]);
}

#[test]
fn the_loss_of_a_connection_is_only_a_failure_of_its_monitor() {
    for (before, failed) in [("far_monitor_5000", Some("monitor")), ("far_monitor_0", None), ("far_migrate_to_0", None)]
    {
        let mut cluster = connected();
        cluster.run(&[on_connection(before, "")]);
        cluster.with(2, |controller, now| controller.handle_remote_lost("far", now));
        cluster.run_until_idle();
        assert_eq!(cluster.read("//lrm_rsc_op[@id='far_last_failure_0']", "operation").as_deref(), failed);
    }
}

#[test]
fn a_refresh_of_all_nodes_deletes_the_history_of_a_disconnected_one() {
    let mut cluster = connected();
    cluster.run(&[on_remote_node("db_start_0", "")]);
    cluster.finish("db_start_0", 0);
    cluster.change_configuration();
    cluster.run(&[on_connection("far_stop_0", "")]);
    assert!(cluster.read("//lrm_resource[@id='db']", "id").is_some());

    cluster.request(2, "probe_again", "far");
    cluster.run_until_idle();
    assert_eq!(cluster.read("//lrm_resource[@id='db']", "id"), None);
}

/// Returns a cluster that has closed the connection while `db` ran on its node, and has been refreshed since.
fn abandoned(is_deleted: bool) -> Cluster {
    let mut cluster = connected();
    cluster.run(&[on_remote_node("db_start_0", "")]);
    cluster.finish("db_start_0", 0);
    let disabled = "<meta_attributes id='m'><nvpair id='role' name='target-role' value='Stopped'/></meta_attributes>";
    cluster.configure("resources", &format!("<primitive id='far'>{disabled}</primitive>"));
    cluster.run(&[on_connection("far_stop_0", "")]);
    if is_deleted {
        cluster.delete("//primitive[@id='far']");
    }
    cluster.request(2, "probe_again", "far");
    cluster.pass_seconds(1);
    cluster
}

#[test]
fn the_doubt_behind_a_disabled_or_deleted_connection_lasts_until_its_resource_is_found_elsewhere() {
    for is_deleted in [false, true] {
        let mut cluster = abandoned(is_deleted);
        assert_eq!(cluster.doubts(), ["db@far"], "{is_deleted}");

        cluster.run(&[operation("db_monitor_0", 1, "CRM_meta_op_target_rc='7'")]);
        cluster.finish("db_monitor_0", 0);
        cluster.change_configuration();
        assert!(cluster.doubts().is_empty(), "{is_deleted}");
    }
}

#[test]
fn the_doubt_behind_a_deleted_connection_ends_with_the_state_of_its_node() {
    let mut cluster = abandoned(true);
    cluster.delete("//node_state[@id='far']");
    assert!(cluster.doubts().is_empty());
}

#[test]
fn a_connection_is_still_monitored_after_a_refresh() {
    let mut cluster = connected();
    cluster.run(&[on_connection("far_monitor_5000", "")]);
    cluster.request(2, "probe_again", "far");
    cluster.run_until_idle();

    cluster.executors.is_silent = true;
    cluster.pass_seconds(10);
    assert_eq!(cluster.read("//lrm_rsc_op[@id='far_last_failure_0']", "operation").as_deref(), Some("monitor"));
}

#[test]
fn the_fencing_of_a_remote_node_leaves_its_values_in_the_attribute_daemons() {
    let mut cluster = connected();
    cluster.purged.clear();
    cluster.report_fencing("far", "user", true, false);
    assert!(cluster.has_logged("External fencing"));
    assert!(cluster.purged.is_empty());
    assert_eq!(cluster.attributes["#node-unfenced"], None);
}

#[test]
fn a_connection_that_is_lost_after_a_refresh_leaves_its_resources_in_doubt() {
    let mut cluster = connected();
    cluster.run(&[on_remote_node("db_start_0", "")]);
    cluster.finish("db_start_0", 0);
    cluster.request(2, "probe_again", "far");
    cluster.run_until_idle();

    cluster.order(&[on_connection("far_monitor_0", "CRM_meta_op_target_rc='7'")]);
    cluster.with(2, |controller, now| controller.handle_remote_lost("far", now));
    cluster.run_until_idle();
    cluster.change_configuration();
    assert_eq!(cluster.doubts(), ["db@far"]);
}

#[test]
fn a_stop_waits_for_a_start_that_has_not_ended() {
    let mut cluster = Cluster::with_agents();
    cluster.run(&[on_connection("far_start_0", ""), on_connection("far_stop_0", "")]);
    assert!(!cluster.has_logged("Result of stop"));
    cluster.with(2, |controller, now| controller.handle_remote_connected("far", Ok(()), now));
    cluster.run_until_idle();
    assert!(cluster.has_logged("Result of start") && cluster.has_logged("Result of stop"));
}

/// Returns the action for an operation on the remote node.
pub(crate) fn on_remote_node(key: &str, more: &str) -> String {
    operation(key, 2, more).replace("'n2' on_node_uuid='2'", "'far' on_node_uuid='far' router_node='n2'")
}

#[test]
fn nothing_is_activated_on_another_node_unless_the_cib_has_its_entry() {
    let migration = operation("db_migrate_to_0", 2, "CRM_meta_migrate_source='n2' CRM_meta_migrate_target='n3'");
    for action in [on_remote_node("db_start_0", ""), on_remote_node("db_promote_0", ""), migration] {
        for (loses_changes, refuses_changes) in [(false, false), (true, false), (false, true)] {
            let mut cluster = connected();
            (cluster.loses_changes, cluster.refuses_changes) = (loses_changes, refuses_changes);
            cluster.order(std::slice::from_ref(&action));
            cluster.run_steps(200);
            assert_eq!(cluster.executors.runs.is_empty(), loses_changes || refuses_changes, "{action}");
            (cluster.loses_changes, cluster.refuses_changes) = (false, false);
            cluster.pass_seconds(60);
            assert_eq!(cluster.has_logged("Discarding attempt"), loses_changes || refuses_changes, "{action}");
        }
    }
}

#[test]
fn a_dc_that_is_cut_off_activates_nothing_on_a_remote_node() {
    let on_dc = |action: String| action.replace("'n2'", "'n1'").replace("uuid='2'", "uuid='1'");
    let mut cluster = Cluster::with_agents();
    cluster.run(&[on_dc(on_connection("far_start_0", ""))]);
    cluster.with(1, |controller, now| controller.handle_remote_connected("far", Ok(()), now));
    cluster.run_until_idle();
    // its own CIB manager answers, but the group has not delivered anything yet
    cluster.isolated.insert(1);
    cluster.run(&[on_dc(on_remote_node("db_start_0", ""))]);
    cluster.report_controllers(&[1]);
    assert!(cluster.executors.runs.is_empty() && cluster.has_logged("Discarding attempt"));
}

#[test]
fn a_join_restores_the_history_of_a_remote_node() {
    let mut cluster = connected();
    cluster.run(&[on_remote_node("db_start_0", "")]);
    cluster.finish("db_start_0", 0);
    cluster.replace_without("//node_state[@id='far']");
    let code = cluster.read("//node_state[@id='far']//lrm_rsc_op[@id='db_last_0']", "rc-code");
    assert_eq!(code.as_deref(), Some("0"));
}

#[test]
fn operations_on_a_remote_node_fail_as_soon_as_its_connection_is_lost() {
    let mut cluster = connected();
    cluster.run(&[on_remote_node("db_start_0", "")]);
    assert_eq!(cluster.state(1), State::Running);
    cluster.with(2, |controller, now| controller.handle_remote_lost("far", now));
    cluster.run_until_idle();
    assert_eq!(cluster.state(1), State::Planning);
    let failed = cluster.read("//node_state[@id='far']//lrm_rsc_op[@id='db_last_failure_0']", "operation");
    assert_eq!(failed.as_deref(), Some("start"));
}

#[test]
fn a_refused_key_ends_the_attempts_to_connect() {
    let mut cluster = Cluster::with_agents();
    cluster.run(&[on_connection("far_start_0", "")]);
    let failure = ConnectFailure { reason: "wrong key".to_owned(), is_final: true };
    cluster.with(2, |controller, now| controller.handle_remote_connected("far", Err(failure), now));
    cluster.pass_seconds(2);
    assert_eq!(cluster.ports.len(), 1);
    assert_eq!(cluster.read("//lrm_rsc_op[@id='far_last_failure_0']", "rc-code").as_deref(), Some("2"));
}

#[test]
fn clients_on_a_remote_node_reach_only_the_daemons_that_they_need() {
    let allowed = ["cib_rw", "cib_ro", "attrd", "stonith-ng"];
    for socket in allowed.into_iter().chain(["lrmd", "pengine", "pacemakerd", "cpg"]) {
        let notice = parse(&format!("<m lrmd_ipc_op='new' lrmd_ipc_session='s' lrmd_ipc_server='{socket}'/>"));
        connected().with(2, |controller, now| {
            controller.handle_executor_event(Some("far"), &notice, now);
            let opens = |action: &Action| matches!(action, Action::Remote(_, RemoteAction::OpenSession { .. }));
            assert_eq!(controller.take_actions().iter().any(opens), allowed.contains(&socket), "{socket}");
        });
    }
}

#[test]
fn a_remote_target_of_a_migration_is_probed_again_if_the_source_has_its_connection_and_is_fenced() {
    let mut cluster = connected();
    cluster
        .run(&[on_remote_node("db_monitor_0", "").replace("<attributes ", "<attributes CRM_meta_op_target_rc='7' ")]);
    cluster.finish("db_monitor_0", 7);
    cluster.change_configuration();
    cluster.run(&[operation("db_migrate_to_0", 2, "CRM_meta_migrate_source='n2' CRM_meta_migrate_target='far'")]);
    cluster.isolated.insert(2);
    cluster.report_controllers(&[1, 3]);
    cluster.report_members(&[1, 3]);

    cluster.report_fencing("n2", "user", true, false);
    assert_eq!(cluster.doubts(), ["db@far"]);
}

#[test]
fn a_remote_target_of_a_migration_is_probed_again_if_the_source_reboots_unfenced() {
    for has_migrated in [false, true] {
        let mut cluster = connected();
        cluster.run(&[
            on_remote_node("db_monitor_0", "").replace("<attributes ", "<attributes CRM_meta_op_target_rc='7' ")
        ]);
        cluster.finish("db_monitor_0", 7);
        cluster.change_configuration();
        let (key, route) = if has_migrated {
            ("db_migrate_to_0", "CRM_meta_migrate_source='n2' CRM_meta_migrate_target='far'")
        } else {
            ("db_start_0", "")
        };
        cluster.run(&[operation(key, 2, route)]);
        cluster.finish(key, 0);
        cluster.report_controllers(&[1, 3]);
        cluster.start(2, false);
        cluster.report_controllers(&[1, 2, 3]);
        assert_eq!(cluster.doubts().contains(&"db@far".to_owned()), has_migrated);
    }
}

#[test]
fn clients_on_a_remote_node_beyond_the_limit_are_refused() {
    connected().with(2, |controller, now| {
        for session in 0..1001 {
            let notice = parse(&format!("<m lrmd_ipc_op='new' lrmd_ipc_session='{session}' lrmd_ipc_server='attrd'/>"));
            controller.handle_executor_event(Some("far"), &notice, now);
        }
        let opens = |action: &Action| matches!(action, Action::Remote(_, RemoteAction::OpenSession { .. }));
        assert_eq!(controller.take_actions().into_iter().filter(opens).count(), 1000);
    });
}

/// Returns a cluster whose remote node is connected, and in maintenance mode.
pub(crate) fn in_maintenance() -> Cluster {
    let mut cluster = connected();
    let change = "<maintenance><node id='far' node_in_maintenance='1'/></maintenance>";
    let task = "operation='maintenance_nodes' operation_key='maintenance_nodes'";
    cluster.run(&[format!("<pseudo_event id='ID' {task}><attributes/>{change}</pseudo_event>")]);
    cluster.change_configuration();
    cluster
}

/// Starts the connection's monitor and cuts the connection. Returns whether that counts as a failure.
fn does_loss_fail(cluster: &mut Cluster) -> bool {
    cluster.run(&[on_connection("far_monitor_5000", "")]);
    cluster.with(2, |controller, now| controller.handle_remote_lost("far", now));
    cluster.run_until_idle();
    cluster.read("//lrm_rsc_op[@id='far_last_failure_0']", "id").is_some()
}

#[test]
fn maintenance_mode_outlives_connections_and_controllers() {
    let mut cluster = in_maintenance();
    assert!(!does_loss_fail(&mut cluster));

    for restarts in [false, true] {
        if restarts {
            cluster.restart(2);
        }
        cluster.run(&[on_connection("far_start_0", "")]);
        cluster.with(2, |controller, now| controller.handle_remote_connected("far", Ok(()), now));
        cluster.run_until_idle();
        assert!(!does_loss_fail(&mut cluster), "restarts: {restarts}");
    }
}

#[test]
fn maintenance_mode_ends_when_the_cib_loses_it() {
    let mut cluster = in_maintenance();
    cluster.replace_without("//node_state[@id='far']");
    assert!(does_loss_fail(&mut cluster));
}
