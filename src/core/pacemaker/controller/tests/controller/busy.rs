//! A DC whose node attributes keep changing.

use crate::cluster::{Cluster, operation};
use core_controller::State;

/// Returns a cluster in which a rule reads the attribute `ping`, and node 1 runs one operation at a time. Its DC waits for the scheduler.
fn cluster() -> Cluster {
    let mut cluster = Cluster::with_agents();
    let rule = "<rule id='rule' score='1'><expression id='e' attribute='ping' operation='defined'/></rule>";
    cluster.configure("constraints", &format!("<rsc_location id='l' rsc='db'>{rule}</rsc_location>"));
    cluster.set_option("node-action-limit", "1");
    cluster
}

fn two_stops() -> [String; 2] {
    [operation("db_stop_0", 1, ""), operation("web_stop_0", 1, "")]
}

/// Changes an attribute while the scheduler works, and then gives the DC the graph that it had asked for.
fn change_during_plan(cluster: &mut Cluster, name: &str, value: usize) {
    let request = cluster.plan_request.take();
    cluster.write_attribute(name, value);
    cluster.run_until_idle();

    let newer = std::mem::replace(&mut cluster.plan_request, request);
    cluster.run(&two_stops());
    cluster.plan_request = newer;
}

#[test]
fn a_burst_of_changes_causes_one_query_whose_answer_has_them_all() {
    let mut cluster = cluster();
    cluster.whole_queries = 0;
    (0..100).for_each(|value| cluster.write_attribute("ping", value));
    cluster.run_until_idle();
    assert_eq!(cluster.whole_queries, 1);
    assert_eq!(cluster.planned_node(2).attribute("ping"), Some("99"));
}

#[test]
fn no_query_is_sent_while_an_outdated_one_is_under_way() {
    let mut cluster = cluster();
    cluster.set_option("transition-delay", "1ms");
    cluster.pass_seconds(1);
    cluster.whole_queries = 0;
    for value in 0..100 {
        cluster.write_attribute("ping", value);
        cluster.pass_without_answers(1);
    }

    cluster.run_until_idle();
    assert_eq!(cluster.whole_queries, 2);
    assert_eq!(cluster.planned_node(2).attribute("ping"), Some("99"));
}

#[test]
fn an_attribute_that_no_rule_reads_stops_nothing_but_causes_another_plan() {
    let mut cluster = cluster();
    change_during_plan(&mut cluster, "load", 1);
    cluster.write_attribute("load", 2);
    cluster.finish("db_stop_0", 0);
    cluster.finish("web_stop_0", 0);
    assert_eq!(cluster.planned_node(2).attribute("load"), Some("2"));
}

#[test]
fn an_attribute_that_matters_aborts_the_transition() {
    for name in ["ping", "standby", "master-db"] {
        let mut cluster = cluster();
        cluster.run(&two_stops());
        cluster.write_attribute(name, 1);
        cluster.finish("db_stop_0", 0);
        assert_eq!(cluster.executors.runs.len(), 1, "{name}");

        let line = format!("Transition 0 aborted by status-2-{name} doing create {name}=1: Transient attribute change");
        assert!(cluster.has_logged(&line), "{line}");
    }
}

#[test]
fn attributes_that_matter_discard_plans_for_only_a_second() {
    let mut cluster = cluster();
    change_during_plan(&mut cluster, "ping", 1);
    assert_eq!(cluster.state(1), State::Planning);

    // The outdated graph starts what is ready, and nothing after that.
    cluster.pass_seconds(1);
    change_during_plan(&mut cluster, "ping", 2);
    cluster.finish("db_stop_0", 0);
    assert_eq!(cluster.executors.runs.len(), 1);
    assert_eq!(cluster.planned_node(2).attribute("ping"), Some("2"));

    // A current plan restores the usual rule.
    cluster.run(&[]);
    cluster.change_configuration();
    change_during_plan(&mut cluster, "ping", 3);
    assert_eq!(cluster.state(1), State::Planning);
}

#[test]
fn a_probe_aborts_the_transition_unless_it_finds_what_the_plan_has_assumed() {
    for (code, runs) in [(0, 2), (7, 1), (8, 1)] {
        let mut cluster = cluster();
        let probe = operation("db_monitor_0", 1, "CRM_meta_op_target_rc='7' CRM_meta_op_assumed_rc='0'");
        cluster.run(&[probe, operation("web_stop_0", 1, "")]);
        cluster.finish("db_monitor_0", code);
        assert_eq!(cluster.executors.runs.len(), runs, "{code}");
    }
}

#[test]
fn another_plan_compares_the_parameters_that_an_assumed_probe_has_recorded() {
    let mut cluster = cluster();
    cluster.run(&[operation("db_monitor_0", 1, "CRM_meta_op_target_rc='7' CRM_meta_op_assumed_rc='0'")]);
    cluster.finish("db_monitor_0", 0);
    assert_eq!(cluster.state(1), State::Planning);
}
