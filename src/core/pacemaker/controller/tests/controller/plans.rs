//! When the DC plans, and from what.

use crate::{
    cluster::{ALL, Cluster, attribute_of, first_dc, hosts, operation, parse},
    races::{failure_on, has_counted_failure},
};
use core_controller::State;

/// Returns a cluster of nodes 1 and 2 in which `db` runs on node 2. The join of node 3 waits for a slow start.
fn with_waiting_join() -> Cluster {
    let mut cluster = Cluster::of(&[1, 2]);
    cluster.metadata = Some("<resource-agent/>");
    cluster.start_db(2);
    cluster.run(&[operation("slow_start_0", 1, "")]);
    cluster.start(3, false);
    cluster.report_members(&ALL);
    cluster.report_controllers(&ALL);
    assert!(cluster.state(1) == State::Integrating && cluster.has_logged("aborted: Node join"));
    cluster
}

#[test]
fn a_status_that_is_replaced_during_a_join_is_not_trusted() {
    let mut cluster = with_waiting_join();
    cluster.replace_without("//lrm_resource[@id='db']");
    cluster.finish("slow_start_0", 0);
    assert_eq!(cluster.state(1), State::Planning);
    assert!(cluster.read("//lrm_resource[@id='db']", "id").is_some());
}

#[test]
fn an_election_aborts_the_transition() {
    let mut cluster = Cluster::with_agents();
    cluster.set_option("node-action-limit", "1");
    cluster.run(&[operation("db_stop_0", 1, ""), operation("web_stop_0", 1, "")]);
    // only node 3 loses the DC for a moment, and votes
    cluster.report_group_to(3, &[2, 3]);
    cluster.report_group_to(3, &ALL);
    cluster.run_until_idle();
    cluster.finish("db_stop_0", 0);
    assert_eq!(cluster.executors.runs.len(), 1);
    assert_eq!(cluster.state(1), State::Planning);
}

#[test]
fn results_without_a_running_transition_start_one() {
    let key = format!("transition-key='0:0:0:{}'", first_dc());
    let resource = |id: &str| {
        format!(
            "<lrm_resource id='{id}'><lrm_rsc_op id='{id}' operation_key='{id}_start_0' on_node='n2' op-status='0' \
             rc-code='0' {key}/></lrm_resource>"
        )
    };
    for (resources, reason) in [
        (resource("a"), "Transition 0 aborted by operation a_start_0 'create' on n2: Inactive graph"),
        (resource("a") + &resource("b"), "Transition 0 aborted by lrm.2 'create': History refresh"),
    ] {
        let mut cluster = Cluster::of(&ALL);
        cluster.delete("//lrm[@id='2']");
        cluster.run(&[]);
        cluster.add_to_state(2, &format!("<lrm id='2'><lrm_resources>{resources}</lrm_resources></lrm>"));
        assert!(cluster.has_logged(reason), "{reason}");
        assert_eq!(cluster.state(1), State::Planning);
    }
}

#[test]
fn a_failure_during_the_join_of_another_node_counts() {
    let mut cluster = Cluster::of(&ALL);
    cluster.loses_synchronization = true;
    cluster.start(3, true);
    cluster.add_to_state(2, &failure_on(2));
    assert!(has_counted_failure(&cluster));
}

#[test]
fn the_plan_waits_for_the_attributes_of_a_node_that_joins_but_not_for_ever() {
    for arrives in [true, false] {
        let mut cluster = Cluster::of(&ALL);
        cluster.unwritten = Some(Vec::new());
        cluster.replace_without("//transient_attributes[@id='2']");
        cluster.plan_request = None;
        cluster.change_configuration();
        cluster.pass_seconds(4);
        assert!(cluster.plan_request.is_none());
        if arrives {
            cluster.write_attributes();
        } else {
            cluster.pass_seconds(1);
        }
        assert_eq!(cluster.planned_node(2).attributes.contains_key("#feature-set"), arrives);
    }
}

#[test]
fn the_plan_after_a_failure_knows_its_count() {
    let mut cluster = Cluster::with_agents();
    cluster.unwritten = Some(Vec::new());
    cluster.run(&[operation("db_start_0", 2, "")]);
    cluster.finish("db_start_0", 1);
    assert!(cluster.plan_request.is_none() && cluster.has_logged("on n2: Event failed"));
    cluster.write_attributes();
    assert_eq!(cluster.planned_node(2).attribute("fail-count-db#start_0"), Some("INFINITY"));
}

#[test]
fn the_loss_of_a_node_that_runs_only_corosync_starts_a_transition() {
    let mut cluster = Cluster::of(&[1, 2]);
    cluster.report_members(&ALL);
    cluster.run(&[]);
    cluster.report_members(&[1, 2]);
    assert!(!cluster.planned_node(3).pending && !cluster.is_unclean(3));
}

/// Starts a node, which joins the others.
fn let_join(cluster: &mut Cluster, node: u32, members: &[u32]) {
    cluster.start(node, false);
    cluster.report_members(members);
    cluster.report_controllers(members);
}

#[test]
fn the_join_that_restores_the_quorum_is_followed_by_a_plan_at_once() {
    let mut cluster = Cluster::of(&ALL);
    cluster.run(&[]);
    cluster.report_controllers(&[1]);
    cluster.report_members(&[1]);
    cluster.run(&[]);
    let_join(&mut cluster, 2, &[1, 2]);
    assert!(cluster.planned().options.has_quorum);
}

#[test]
fn a_node_that_was_never_seen_gets_five_seconds_to_follow_the_quorum() {
    for does_follow in [false, true] {
        let mut cluster = Cluster::of(&[1]);
        cluster.run(&[]);
        let_join(&mut cluster, 2, &[1, 2]);
        cluster.pass_seconds(4);
        assert!(cluster.plan_request.is_none());

        if does_follow {
            let_join(&mut cluster, 3, &ALL);
        } else {
            cluster.pass_seconds(1);
        }
        assert_eq!(cluster.is_unclean(3), !does_follow);
    }
}

#[test]
fn the_loss_of_quorum_starts_a_transition_and_so_does_its_return() {
    let mut cluster = Cluster::of(&ALL);
    cluster.run(&[]);
    cluster.with(1, |controller, now| controller.handle_quorum(&hosts(&ALL), false, now));
    cluster.run_until_idle();
    assert!(!cluster.planned().options.has_quorum);
    cluster.run(&[]);
    cluster.report_members(&ALL);
    cluster.pass_seconds(5);
    assert!(cluster.planned().options.has_quorum);
}

#[test]
fn each_event_starts_the_transition_delay_again_also_during_a_plan() {
    let mut cluster = Cluster::of(&ALL);
    cluster.set_option("transition-delay", "3s");
    cluster.plan_request = None;
    for value in ["a", "b"] {
        cluster.set_option("other", value);
        cluster.pass_seconds(2);
        assert!(cluster.plan_request.is_none());
    }
    cluster.pass_seconds(1);
    assert!(cluster.plan_request.is_some());
}

#[test]
fn an_idle_dc_plans_again_after_the_recheck_interval_unless_it_is_0() {
    for (interval, state) in [("1min", State::Planning), ("0", State::Idle)] {
        let mut cluster = Cluster::of(&ALL);
        cluster.set_option("cluster-recheck-interval", interval);
        cluster.run(&[]);
        cluster.pass_seconds(59);
        assert_eq!(cluster.state(1), State::Idle);
        cluster.pass_seconds(1);
        assert_eq!(cluster.state(1), state);
    }
}

#[test]
fn without_probes_a_start_is_known_even_if_pending_operations_are_not_recorded() {
    let mut cluster = Cluster::with_agents();
    cluster.configure("resources", "<primitive id='db' class='ocf' provider='test' type='Test'/>");
    cluster.set_option("enable-startup-probes", "false");
    cluster.run(&[operation("db_start_0", 2, "CRM_meta_record_pending='false'")]);
    cluster.restart(2);
    assert_eq!(cluster.doubts(), ["db@n2"]);
}

#[test]
fn a_forgotten_resource_that_was_stopped_needs_nothing() {
    let mut cluster = Cluster::with_agents();
    cluster.start_db(2);
    cluster.run(&[operation("db_stop_0", 2, "")]);
    cluster.finish("db_stop_0", 0);
    cluster.restart(2);
    assert!(cluster.doubts().is_empty());
}

#[test]
fn the_next_dc_knows_what_a_restarted_controller_has_forgotten() {
    let mut cluster = Cluster::with_agents();
    cluster.start_db(2);
    cluster.restart(2);
    cluster.restart(1);
    cluster.pass_seconds(21);
    assert_eq!(cluster.doubts(), ["db@n2"]);
}

#[test]
fn the_time_of_a_rule_counts_unless_the_recheck_interval_is_0() {
    for (interval, state) in [("15min", State::Planning), ("0", State::Idle)] {
        let mut cluster = Cluster::of(&ALL);
        cluster.set_option("cluster-recheck-interval", interval);
        let (reference, _) = cluster.plan_request.take().unwrap();
        cluster.with(1, |controller, now| {
            let graph = parse(&format!("<transition_graph transition_id='0' recheck-by='{}'/>", now.epoch + 30));
            controller.handle_graph(&reference, graph, "a file", now);
        });
        cluster.pass_seconds(29);
        assert_eq!(cluster.state(1), State::Idle);
        cluster.pass_seconds(1);
        assert_eq!(cluster.state(1), state);
    }
}

#[test]
fn an_outdated_answer_of_the_scheduler_does_not_abort_the_transition() {
    let mut cluster = Cluster::with_agents();
    let (outdated, _) = cluster.plan_request.take().unwrap();
    cluster.set_option("node-action-limit", "1");
    cluster.run(&[operation("db_stop_0", 1, ""), operation("web_stop_0", 1, "")]);
    let graph = parse("<transition_graph transition_id='9'/>");
    cluster.with(1, |controller, now| controller.handle_graph(&outdated, graph, "a file", now));
    cluster.finish("db_stop_0", 0);
    assert_eq!((cluster.state(1), cluster.executors.runs.len()), (State::Running, 2));
}

#[test]
fn a_changed_promotion_score_leaves_its_agent_time_to_report_a_failure() {
    for (name, state) in [("master-db", State::Idle), ("colour", State::Idle), ("#health", State::Planning)] {
        let mut cluster = Cluster::of(&ALL);
        cluster.add_to_state(2, &attribute_of(2, name, "10"));
        cluster.run(&[]);

        cluster.add_to_state(2, &attribute_of(2, name, "1"));
        assert_eq!(cluster.state(1), state, "{name}");
        cluster.pass_seconds(1);
        assert_eq!(cluster.state(1), State::Planning, "{name}");
    }
}

#[test]
fn a_cleared_fail_count_leaves_the_cleanup_time_to_delete_the_history() {
    for (name, state) in [("fail-count-db", State::Idle), ("last-failure-db", State::Idle), ("colour", State::Planning)]
    {
        let mut cluster = Cluster::of(&ALL);
        cluster.add_to_state(2, &attribute_of(2, name, "1"));
        cluster.run(&[]);

        cluster.delete(&format!("//nvpair[@name='{name}']"));
        assert_eq!(cluster.state(1), state, "{name}");
        cluster.pass_seconds(1);
        assert_eq!(cluster.state(1), State::Planning, "{name}");
    }
}

#[test]
fn after_a_replaced_status_members_stay_joined_until_the_transition_ends() {
    let mut cluster = Cluster::with_agents();
    cluster.start_db(2);
    cluster.run(&[operation("slow_start_0", 3, "")]);
    cluster.replace_without("//lrm_resource[@id='db']");
    assert_eq!(cluster.state(3), State::Member);

    cluster.finish("slow_start_0", 0);
    assert_eq!(cluster.state(1), State::Planning);
    assert!(cluster.read("//lrm_resource[@id='db']", "id").is_some());
}

#[test]
fn the_log_says_that_monitor_on_exit_needs_a_refresh() {
    let mut cluster = Cluster::new().with_nodes(&ALL);
    let set = |id: &str| {
        format!(
            "<meta_attributes id='{id}'><nvpair id='{id}-x' name='monitor-on-exit' value='true'/></meta_attributes>"
        )
    };
    cluster
        .configure("resources", &format!("<primitive id='unit' class='systemd' type='web'>{}</primitive>", set("own")));
    assert!(!cluster.has_logged("A change of monitor-on-exit"));

    cluster.configure("configuration", &format!("<rsc_defaults>{}</rsc_defaults>", set("defaults")));
    assert!(cluster.has_logged("A change of monitor-on-exit"));
}
