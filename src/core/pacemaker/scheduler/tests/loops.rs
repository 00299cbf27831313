//! Transitions that wait for themselves in the reference.

use core_cib_model::values::DateTime;
use core_scheduler::{Settings, schedule};
use core_status::{Input, Status};
use core_types::Release;
use core_xml::{Document, Limits};
use std::collections::BTreeSet;

/// The connection `far` moves from n1 to n2. `base` is cloned, and its instance on the remote node has failed. `app` needs `base`,
/// and prefers the remote node. The words in capitals stand for parts that differ.
const CIB: &str = "\
<cib have-quorum='1' crm_feature_set='3.16.1'>
  <configuration>
    <crm_config>
      <cluster_property_set id='options'><nvpair id='fencing' name='stonith-enabled' value='false'/></cluster_property_set>
    </crm_config>
    <nodes><node id='1' uname='n1'/><node id='2' uname='n2'/></nodes>
    <resources>
      <primitive id='far' class='ocf' provider='pacemaker' type='remote'>
        <meta_attributes id='meta'><nvpair id='migrate' name='allow-migrate' value='MIGRATES'/></meta_attributes>
      </primitive>
      <clone id='bases'><primitive id='base' class='ocf' provider='pacemaker' type='Dummy'/></clone>
      <primitive id='app' class='ocf' provider='pacemaker' type='Dummy'/>
    </resources>
    <constraints>
      <rsc_location id='move' rsc='far' node='n2' score='100'/>
      <rsc_location id='prefer' rsc='app' node='far' score='100'/>
      <rsc_order id='needs' first='bases' then='app'/>
    </constraints>
  </configuration>
  <status>
    <node_state id='1' uname='n1' in_ccm='true' crmd='online' join='member' expected='member'>ON_N1</node_state>
    <node_state id='2' uname='n2' in_ccm='true' crmd='online' join='member' expected='member'/>
    <node_state id='far' uname='far' remote_node='true' in_ccm='true'>ON_FAR</node_state>
  </status>
</cib>";

/// Returns a node's history: resources with their last operations, and the actual and the expected exit codes.
fn history(entries: &[(&str, &str, i32, i32)]) -> String {
    let resources = entries.iter().map(|(id, operation, code, expected)| {
        let agent = if *id == "far" { "remote" } else { "Dummy" };
        format!(
            "<lrm_resource id='{id}' class='ocf' provider='pacemaker' type='{agent}'>\
             <lrm_rsc_op id='{id}_last_0' operation_key='{id}_{operation}_0' operation='{operation}' call-id='1' interval='0' \
             rc-code='{code}' op-status='0' transition-key='1:1:{expected}:u' transition-magic='0:{code};1:1:{expected}:u'/>\
             </lrm_resource>"
        )
    });
    format!("<lrm id='lrm'><lrm_resources>{}</lrm_resources></lrm>", resources.collect::<Vec<_>>().concat())
}

/// Returns the CIB with these further entries in the histories of n1 and of the remote node.
fn cib(migrates: bool, on_n1: &[(&str, &str, i32, i32)], on_far: &[(&str, &str, i32, i32)]) -> String {
    CIB.replace("MIGRATES", &migrates.to_string())
        .replace("ON_N1", &history(&[&[("far", "start", 0, 0)], on_n1].concat()))
        .replace("ON_FAR", &history(&[&[("base", "monitor", 1, 7)], on_far].concat()))
}

/// Returns the CIB in which `app` runs on n1 and can migrate.
fn cib_with_migration() -> String {
    let defaults = "<rsc_defaults><meta_attributes id='all'><nvpair id='live' name='allow-migrate' value='true'/>\
                    </meta_attributes></rsc_defaults></configuration>";
    cib(true, &[("app", "start", 0, 0), ("base", "start", 0, 0)], &[("app", "monitor", 7, 7)])
        .replace("</configuration>", defaults)
}

/// Returns the actions of the transition in an order in which they can run, each with its node and the member that passes it on.
/// Returns `None` if some never can.
fn run(cib: &str, release: Release) -> Option<Vec<String>> {
    let input = Input::new(Document::parse(cib, Limits::default()).unwrap(), DateTime::from_timestamp(0), release);
    let graph = schedule(Status::read(input), Settings::default()).write_graph(0);
    // a synapse's own action comes before its inputs
    let actions = |synapse| graph.walk(synapse).nodes().filter(|node| graph.attribute(*node, "operation").is_some());
    let mut left: Vec<Vec<_>> = graph.elements(graph.root()).map(|synapse| actions(synapse).collect()).collect();
    let (mut done, mut order) = (BTreeSet::new(), Vec::new());
    while !left.is_empty() {
        let next = left.iter().position(|synapse| synapse[1..].iter().all(|input| done.contains(&graph.id(*input))))?;
        let action = left.remove(next)[0];
        done.insert(graph.id(action));
        let words =
            ["operation_key", "on_node", "router_node"].into_iter().filter_map(|name| graph.attribute(action, name));
        order.push(words.collect::<Vec<_>>().join(" "));
    }
    Some(order)
}

#[track_caller]
fn assert_in_order(order: &[String], expected: &[&str]) {
    let found: Vec<&str> = order.iter().map(String::as_str).filter(|action| expected.contains(action)).collect();
    assert_eq!(found, expected, "{order:#?}");
}

#[test]
fn a_probe_that_a_stop_waits_for_uses_the_old_connection() {
    for (migrates, end) in [(true, "far_migrate_to_0 n1"), (false, "far_stop_0 n1")] {
        for release in [Release::OLDEST, "3.0.0".parse().unwrap()] {
            assert_eq!(run(&cib(migrates, &[], &[]), release.exact()), None);
            let order = run(&cib(migrates, &[], &[]), release).expect("the transition ends");
            assert_in_order(&order, &["app_monitor_0 far n1", "base_stop_0 far n1", end, "app_start_0 far n2"]);
        }
    }
}

#[test]
fn a_probe_that_a_stop_waits_for_does_not_use_a_failed_connection() {
    let cib = CIB
        .replace("MIGRATES", "false")
        .replace("</constraints>", "<rsc_order id='late' first='far' then='app'/></constraints>")
        .replace("ON_N1", &history(&[("far", "start", 1, 0), ("app", "start", 0, 0), ("base", "start", 0, 0)]))
        .replace("ON_FAR", "");

    let order = run(&cib, Release::OLDEST).expect("the transition ends");
    assert_in_order(&order, &["app_stop_0 n1", "far_stop_0 n1", "far_start_0 n2", "base:1_monitor_0 far n2"]);
}

#[test]
fn a_resource_that_moves_to_the_remote_node_stops_early_if_a_stop_there_waits_for_it() {
    let (on_n1, on_far) = ([("app", "start", 0, 0), ("base", "start", 0, 0)], [("app", "monitor", 7, 7)]);
    for (migrates, end) in [(true, "far_migrate_to_0 n1"), (false, "far_stop_0 n1")] {
        assert_eq!(run(&cib(migrates, &on_n1, &on_far), Release::OLDEST.exact()), None);
        let order = run(&cib(migrates, &on_n1, &on_far), Release::OLDEST).expect("the transition ends");
        assert_in_order(&order, &["app_stop_0 n1", "base_stop_0 far n1", end, "app_start_0 far n2"]);
    }
}

#[test]
fn a_connection_does_not_wait_for_a_migration_that_does_not_take_place() {
    assert_eq!(run(&cib_with_migration(), Release::OLDEST.exact()), None);
    let order = run(&cib_with_migration(), Release::OLDEST).expect("the transition ends");
    assert_in_order(&order, &["app_stop_0 n1", "base_stop_0 far n1", "far_stop_0 n1", "app_start_0 far n2"]);
}

#[test]
fn a_migration_that_would_wait_for_itself_becomes_a_stop_and_a_start() {
    // the connection stays, no instance has failed, and the clone's parameters have changed
    let cib = cib_with_migration()
        .replace("rsc='far' node='n2'", "rsc='far' node='n1'")
        .replace("rsc='app' node='far'", "rsc='app' node='n2'")
        .replace(
            "rc-code='1' op-status='0' transition-key='1:1:7:u' transition-magic='0:1;",
            "rc-code='7' op-status='0' transition-key='1:1:7:u' transition-magic='0:7;",
        )
        .replace("operation_key='base_start_0'", "operation_key='base_start_0' op-digest='former'");
    assert_eq!(run(&cib, Release::OLDEST.exact()), None);
    let order = run(&cib, Release::OLDEST).expect("the transition ends");
    assert_in_order(&order, &["app_stop_0 n1", "base_stop_0 n1", "base_start_0 n1", "app_start_0 n2"]);
    assert!(!order.iter().any(|action| action.contains("migrate")), "{order:#?}");
}

#[test]
fn a_probe_that_a_stop_before_unfencing_waits_for_comes_first() {
    let device = "<primitive id='disk' class='stonith' type='fence_scsi'><meta_attributes id='unfences'>\
                  <nvpair id='provides' name='provides' value='unfencing'/></meta_attributes></primitive>";
    let group = "<group id='both'><primitive id='base' class='ocf' provider='pacemaker' type='Dummy'/>\
                 <primitive id='app' class='ocf' provider='pacemaker' type='Dummy'/></group>";
    let cib = format!(
        "<cib have-quorum='1'><configuration><nodes><node id='1' uname='n1'/></nodes><resources>{device}{group}</resources>\
         </configuration><status><node_state id='1' uname='n1' in_ccm='true' crmd='online' join='member' expected='member'>{}\
         </node_state></status></cib>",
        history(&[("base", "start", 0, 0)])
    );
    assert_eq!(run(&cib, Release::OLDEST.exact()), None);
    let order = run(&cib, Release::OLDEST).expect("the transition ends");
    assert_in_order(&order, &["app_monitor_0 n1", "base_stop_0 n1", "app_start_0 n1"]);
}
