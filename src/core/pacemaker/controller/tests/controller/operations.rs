//! Every action gets a result, and every result its consequence.

use crate::{
    cluster::{Cluster, agent, first_dc, operation},
    races::has_counted_failure,
};
use core_agents::ExecStatus;
use core_controller::{Load, State};

const MONITOR: &str = "db_monitor_5000";

/// Runs the transition that clears the failures of `db` on node 2.
fn clear_failures(cluster: &mut Cluster) {
    let action = "<crm_event id='ID' operation='clear_failcount' on_node='n2' on_node_uuid='2'>\
                  <primitive id='db'/><attributes CRM_meta_op_no_wait='true'/></crm_event>";
    cluster.run(&[action.to_owned()]);
}

/// Returns a cluster in which `db` runs on node 2. The DC waits for the scheduler.
fn with_db() -> Cluster {
    let mut cluster = Cluster::with_agents();
    cluster.start_db(2);
    cluster
}

/// Returns the action that cancels the monitor of `db`.
fn cancel() -> String {
    operation(MONITOR, 2, "CRM_meta_operation='monitor'").replace(" operation='monitor'", " operation='cancel'")
}

#[test]
fn a_stop_gets_its_result_wherever_a_refresh_meets_it() {
    for steps in 0..3 {
        let mut cluster = with_db();
        cluster.request(2, "lrm_delete", "db");
        cluster.run_steps(steps);
        cluster.run(&[operation("db_stop_0", 2, "")]);
        cluster.finish("db_stop_0", 0);
        assert_ne!(cluster.state(1), State::Running, "after {steps} steps");
        assert_eq!(cluster.complaints(), [""; 0], "after {steps} steps");
    }
}

#[test]
fn a_refresh_waits_for_the_running_operation_and_later_ones_wait_for_the_refresh() {
    let mut cluster = with_db();
    cluster.run(&[operation("db_stop_0", 2, "")]);
    cluster.request(2, "lrm_delete", "db");
    cluster.run_until_idle();
    assert!(cluster.read("//lrm_resource[@id='db']", "id").is_some());
    cluster.finish("db_stop_0", 0);
    assert_eq!(cluster.read("//lrm_resource[@id='db']", "id"), None);
    cluster.run(&[operation("db_monitor_0", 2, "")]);
    assert_eq!(cluster.executors.runs.last().unwrap().key, "db_monitor_0");
}

#[test]
fn a_deletion_that_the_dc_has_ordered_ends_only_when_the_cib_manager_has_answered() {
    for (loses_changes, state) in [(true, State::Running), (false, State::Planning)] {
        let mut cluster = with_db();
        cluster.order(&[operation("db_delete_0", 2, "")]);
        // The dry run must still get its answer.
        while cluster.executors.registered.contains(&(2, "db".to_owned())) {
            cluster.run_steps(1);
        }
        cluster.loses_changes = loses_changes;
        cluster.run_until_idle();
        assert_eq!(cluster.state(1), state);
    }
}

#[test]
fn each_of_two_refreshes_in_one_second_starts_a_transition() {
    let mut cluster = with_db();
    cluster.run(&[operation("web_start_0", 2, "")]);
    cluster.finish("web_start_0", 0);
    for resource in ["db", "web"] {
        assert_eq!(cluster.state(1), State::Idle);
        cluster.request(2, "lrm_delete", resource);
        cluster.run_until_idle();
        cluster.run(&[]);
    }
}

#[test]
fn a_resource_that_a_user_has_failed_before_its_probe_can_be_stopped() {
    let mut cluster = Cluster::with_agents();
    cluster.request(2, "lrm_fail", "db");
    cluster.run_until_idle();
    cluster.run(&[operation("db_stop_0", 2, "")]);
    assert_eq!(cluster.executors.runs.last().unwrap().key, "db_stop_0");
}

#[test]
fn the_former_agent_stops_a_resource_and_the_new_one_starts_it() {
    let mut cluster = with_db();
    for (key, agents) in [("db_stop_0", &["Test"][..]), ("db_start_0", &["Test", "New"])] {
        cluster.run(&[operation(key, 2, "").replace("Test", "New")]);
        cluster.finish(key, 0);
        assert_eq!(cluster.executors.agents, agents);
        assert_eq!(cluster.read("//lrm_resource[@id='db']", "type").as_deref(), agents.last().copied());
        cluster.change_configuration();
    }
}

#[test]
fn a_monitor_can_be_cancelled_during_its_start_delay() {
    for pending in ["true", "false"] {
        let mut cluster = with_db();
        cluster.run(&[operation(
            MONITOR,
            2,
            &format!("CRM_meta_start_delay='600000' CRM_meta_record_pending='{pending}'"),
        )]);
        cluster.change_configuration();
        cluster.run(&[cancel()]);
        assert_eq!(cluster.state(1), State::Idle, "record-pending={pending}");
        assert_eq!(cluster.read(&format!("//lrm_rsc_op[@id='{MONITOR}']"), "id"), None);
    }
}

#[test]
fn a_monitor_that_a_refresh_cancels_before_its_first_result_ends_its_action() {
    for task in ["lrm_delete", "probe_again"] {
        let mut cluster = with_db();
        cluster.run(&[operation(MONITOR, 2, "")]);
        cluster.request(2, task, "db");
        cluster.run_until_idle();
        assert_eq!(cluster.state(1), State::Planning, "{task}");
        assert!(!has_counted_failure(&cluster), "{task}");
    }
}

#[test]
fn a_monitor_that_fails_during_its_own_transition_counts_once_and_starts_another() {
    let mut cluster = with_db();
    cluster.run(&[operation(MONITOR, 2, ""), operation("slow_start_0", 3, "")]);
    cluster.finish(MONITOR, 0);
    cluster.finish(MONITOR, 7);
    assert!(has_counted_failure(&cluster));
    cluster.attributes.clear();
    cluster.finish(MONITOR, 7);
    assert!(!has_counted_failure(&cluster));
    cluster.finish("slow_start_0", 0);
    assert!(cluster.has_db_failed());
}

#[test]
fn a_failure_after_a_step_back_of_the_clock_is_later_than_the_success() {
    let mut cluster = with_db();
    cluster.run(&[operation(MONITOR, 2, "")]);
    cluster.finish(MONITOR, 0);
    cluster.clock_offset -= 3600;
    cluster.finish(MONITOR, 7);
    let time = |id: &str| -> i64 {
        cluster.read(&format!("//lrm_rsc_op[@id='{id}']"), "last-rc-change").unwrap().parse().unwrap()
    };
    assert!(time("db_last_failure_0") > time(MONITOR));
    assert!(cluster.has_db_failed());
}

#[test]
fn a_start_is_recorded_with_the_meta_data_of_the_agent_that_ran() {
    let mut cluster = with_db();
    cluster.metadata = None;
    cluster.run(&[operation("db_start_0", 2, "")]);
    cluster.finish("db_start_0", 0);
    assert_eq!(cluster.state(1), State::Running);
    let reloading =
        "<resource-agent><version>1.1</version><actions><action name='reload-agent'/></actions></resource-agent>";
    cluster.with(2, |controller, now| controller.handle_metadata(&agent(), Some(reloading), now));
    cluster.run_until_idle();
    assert!(cluster.read("//lrm_rsc_op[@id='db_last_0']", "op-restart-digest").is_some());
}

#[test]
fn a_shutdown_lock_is_recorded_and_survives_a_join_only_with_the_option() {
    for (option, lock) in [("true", Some("77")), ("false", None)] {
        let mut cluster = with_db();
        cluster.set_option("shutdown-lock", option);
        cluster.run(&[operation("db_stop_0", 2, "").replace("<rsc_op", "<rsc_op shutdown-lock='77'")]);
        cluster.finish("db_stop_0", 0);
        cluster.start(2, true);
        assert_eq!(cluster.read("//lrm_resource[@id='db']", "shutdown-lock").as_deref(), lock);

        cluster.report_fencing("n2", "user", true, false);
        assert_eq!(cluster.read("//lrm_resource[@id='db']", "shutdown-lock"), None, "a fencing ends the lock");
    }
}

#[test]
fn a_changed_job_limit_counts_at_once() {
    let mut cluster = Cluster::with_agents();
    cluster.with(2, |controller, now| controller.handle_load(Load::default(), now));
    cluster.set_option("node-action-limit", "6");
    let starts: Vec<String> = (0..8).map(|number| operation(&format!("r{number}_start_0"), 2, "")).collect();
    cluster.run(&starts);
    assert_eq!(cluster.executors.runs.len(), 6);
}

#[test]
fn a_busy_node_gets_its_actions_in_the_order_of_the_graph() {
    let mut cluster = Cluster::with_agents();
    cluster.set_option("node-action-limit", "1");
    let actions = [("b_stop_0", 3), ("a_stop_0", 2), ("b_start_0", 2), ("c_start_0", 2), ("d_promote_0", 2)];
    cluster.run(&actions.map(|(key, node)| operation(key, node, "")));
    cluster.executors.runs.retain(|run| run.key != "b_stop_0");

    for key in ["a_stop_0", "b_start_0", "c_start_0", "d_promote_0"] {
        assert_eq!(cluster.executors.runs.last().map(|run| run.key.as_str()), Some(key));
        cluster.finish(key, 0);
    }
}

#[test]
fn an_action_without_a_result_fails_after_its_timeout_and_the_cluster_delay() {
    let mut cluster = with_db();
    cluster.run(&[operation("db_stop_0", 2, "")]);
    cluster.pass_seconds(658);
    assert_eq!(cluster.state(1), State::Running);
    cluster.pass_seconds(1);
    assert!(cluster.has_logged("The executor did not end it") && cluster.is_unclean(2));
}

#[test]
fn the_dc_gives_an_action_up_whose_node_does_not() {
    let mut cluster = with_db();
    cluster.isolated.insert(2);
    cluster.run(&[operation("db_stop_0", 2, "")]);
    cluster.pass_seconds(659);
    assert_eq!(cluster.state(1), State::Running);
    cluster.pass_seconds(1);
    assert!(cluster.has_logged("aborted: Action lost") && cluster.is_unclean(2));
}

#[test]
fn results_that_the_transition_does_not_expect_start_another() {
    let own = first_dc();
    for (key, interval, reason) in [
        ("nonsense".to_owned(), 0, "Bad event"),
        (format!("0:-1:0:{own}"), 0, "Unexpected event"),
        (format!("0:1:0:{:036}", 3), 0, "Foreign event"),
        (format!("0:0:0:{own}"), 0, "Old event"),
        (format!("0:0:0:{own}"), 5000, "Change in recurring result"),
        (format!("9:1:0:{own}"), 0, "Unknown event"),
    ] {
        let mut cluster = with_db();
        cluster.run(&[operation("slow_start_0", 3, "")]);
        let entry = format!(
            "<lrm_rsc_op id='other' operation_key='db_monitor_{interval}' on_node='n2' op-status='0' rc-code='0' \
             transition-key='{key}'/>"
        );
        let history =
            format!("<lrm id='2'><lrm_resources><lrm_resource id='db'>{entry}</lrm_resource></lrm_resources></lrm>");
        cluster.add_to_state(2, &history);
        assert!(
            cluster.has_logged(&format!(
                "Transition 1 aborted by operation db_monitor_{interval} 'create' on n2: {reason}"
            )),
            "{reason}"
        );
    }
}

#[test]
fn the_controller_stays_down_if_nobody_waits_for_the_start_of_a_lost_executor() {
    for (key, has_inheritance, expected) in
        [("db_start_0", false, 100), ("db_start_0", true, 1), ("db_stop_0", false, 1)]
    {
        let mut cluster = Cluster::with_agents();
        cluster.run(&[operation(key, 2, "")]);
        cluster
            .with(2, |controller, _| assert_eq!(controller.handle_executor_lost(has_inheritance), expected, "{key}"));
    }
}

#[test]
fn a_reload_keeps_the_role_in_the_history() {
    for (first, code, recorded) in
        [("db_start_0", 0, "start"), ("db_promote_0", 0, "promote"), ("db_monitor_0", 8, "promote")]
    {
        let mut cluster = with_db();
        cluster.run(&[operation(first, 2, "")]);
        cluster.finish(first, code);
        for _ in 0..2 {
            let read = |cluster: &Cluster, name| cluster.read("//lrm_rsc_op[@id='db_last_0']", name).unwrap();
            cluster.change_configuration();
            cluster.run(&[operation("db_reload-agent_0", 2, "")]);
            assert_ne!(read(&cluster, "call-id"), "-1");
            cluster.finish("db_reload-agent_0", 0);
            assert_eq!(read(&cluster, "operation"), recorded, "after {first}");
        }
    }
}

#[test]
fn a_probe_that_finds_its_resource_active_leaves_no_failure() {
    for (code, is_failure) in [(0, false), (8, false), (1, true)] {
        let mut cluster = Cluster::with_agents();
        cluster.run(&[operation("db_monitor_0", 2, "CRM_meta_op_target_rc='7'")]);
        cluster.finish("db_monitor_0", code);
        assert_eq!(cluster.read("//lrm_rsc_op[@id='db_last_failure_0']", "id").is_some(), is_failure, "{code}");
        assert_eq!(cluster.state(1), State::Planning);
    }
}

#[test]
fn a_monitor_that_still_fails_when_its_failure_expires_is_ordered_again() {
    for (code, is_kept) in [(0, true), (7, false)] {
        let mut cluster = with_db();
        cluster.run(&[operation(MONITOR, 2, "")]);
        [0, 7, code].into_iter().for_each(|code| cluster.finish(MONITOR, code));
        clear_failures(&mut cluster);
        assert!(!cluster.has_db_failed());
        assert_eq!(cluster.read(&format!("//lrm_rsc_op[@id='{MONITOR}']"), "id").is_some(), is_kept);
        assert_eq!(cluster.has_logged("on n2: Cancelled"), !is_kept);
    }
}

#[test]
fn a_monitor_that_leaves_the_cib_after_the_answer_to_its_cancellation_starts_a_transition() {
    let mut cluster = with_db();
    cluster.run(&[operation(MONITOR, 2, "")]);
    cluster.finish(MONITOR, 0);
    cluster.change_configuration();
    cluster.loses_changes = true;
    cluster.run(&[cancel()]);
    assert_eq!(cluster.state(1), State::Idle);
    cluster.delete(&format!("//lrm_rsc_op[@id='{MONITOR}']"));
    assert_eq!(cluster.state(1), State::Planning);
}

#[test]
fn the_late_result_of_a_monitor_that_a_refresh_has_cancelled_is_not_recorded() {
    let mut cluster = with_db();
    cluster.run(&[operation(MONITOR, 2, "")]);
    cluster.request(2, "probe_again", "db");
    cluster.notify_result(MONITOR, 0, ExecStatus::Done);
    cluster.run_until_idle();
    assert_eq!(cluster.read(&format!("//lrm_rsc_op[@id='{MONITOR}']"), "id"), None);
    assert_eq!(cluster.state(1), State::Planning);
}

#[test]
fn a_failure_that_no_dc_has_counted_does_not_expire() {
    let mut cluster = with_db();
    let timeout = "<meta_attributes id='m'><nvpair id='t' name='failure-timeout' value='60s'/></meta_attributes>";
    cluster.configure("resources", &format!("<primitive id='db'>{timeout}</primitive>"));
    cluster.run(&[operation(MONITOR, 2, "")]);
    [0, 7].into_iter().for_each(|code| cluster.finish(MONITOR, code));

    cluster.delete("//nvpair[@name='fail-count-db#monitor_5000']");
    cluster.clock_offset += 3600;
    cluster.change_configuration();
    assert!(cluster.has_db_failed());
}

#[test]
fn a_degraded_result_is_removed_with_its_monitor_but_a_failure_stays() {
    const FAILURE: &str = "//lrm_rsc_op[@id='db_last_failure_0']";
    for (code, is_kept) in [(190, false), (1, true)] {
        let mut cluster = with_db();
        cluster.run(&[operation(MONITOR, 2, "")]);
        cluster.finish(MONITOR, code);
        assert!(cluster.read(FAILURE, "id").is_some(), "{code}");
        cluster.change_configuration();
        cluster.run(&[cancel()]);
        assert_eq!(cluster.read(FAILURE, "id").is_some(), is_kept, "{code}");
    }
}

#[test]
fn only_an_overloaded_node_slows_other_nodes_down() {
    for (load, running) in [
        (Load { average: 3.0, cib: 0.0 }, 4),
        (Load { average: 100.0, cib: 0.0 }, 1),
        (Load { average: 0.0, cib: 2.0 }, 1),
    ] {
        let mut cluster = Cluster::with_agents();
        cluster.with(2, |controller, now| controller.handle_load(Load::default(), now));
        cluster.with(3, |controller, now| controller.handle_load(load, now));
        cluster.run_until_idle();
        let starts: Vec<String> = (0..4).map(|number| operation(&format!("r{number}_start_0"), 2, "")).collect();
        cluster.run(&starts);
        assert_eq!(cluster.executors.runs.len(), running, "{load:?}");
    }
}

#[test]
fn a_failure_that_is_cleared_before_its_recovery_takes_the_history_with_it() {
    for is_recovered in [false, true] {
        let mut cluster = with_db();
        cluster.run(&[operation("db_promote_0", 2, "")]);
        cluster.finish("db_promote_0", 1);
        if is_recovered {
            cluster.run(&[operation("db_stop_0", 2, "")]);
            cluster.finish("db_stop_0", 0);
            cluster.change_configuration();
        }
        clear_failures(&mut cluster);
        assert_eq!(cluster.read("//lrm_rsc_op[@id='db_last_failure_0']", "id"), None);
        assert_eq!(cluster.read("//lrm_rsc_op[@id='db_last_0']", "id").is_some(), is_recovered);
    }
}

#[test]
fn a_node_gets_half_of_its_jobs_until_it_has_measured_its_load() {
    for (load, running) in [(None, 2), (Some(Load::default()), 4)] {
        let mut cluster = Cluster::with_agents();
        cluster.set_option("node-action-limit", "4");
        if let Some(load) = load {
            cluster.with(2, |controller, now| controller.handle_load(load, now));
        }
        cluster.run_until_idle();

        cluster.run(&["a", "b", "c", "d"].map(|resource| operation(&format!("{resource}_start_0"), 2, "")));
        assert_eq!(cluster.executors.runs.len(), running, "{load:?}");
    }
}

#[test]
fn a_join_keeps_a_digest_that_a_client_has_patched() {
    let mut cluster = with_db();
    cluster.add_to_state(
        2,
        "<lrm id='2'><lrm_resources><lrm_resource id='db'>\
         <lrm_rsc_op id='db_last_0' op-digest='patched'/></lrm_resource></lrm_resources></lrm>",
    );
    cluster.power_off(1);
    cluster.pass_seconds(5);

    let entry = "//lrm_rsc_op[@id='db_last_0']";
    assert_eq!(cluster.read(entry, "crm-debug-origin").as_deref(), Some(core_scheduler_base::history::REPEATED));
    assert_eq!(cluster.read(entry, "op-digest").as_deref(), Some("patched"));
}
