//! The primary of a clone runs on n1. n2 has returned, has been probed, and has the higher promotion score.

use core_cib_model::values::DateTime;
use core_scheduler::{Settings, schedule};
use core_status::{Input, Status};
use core_xml::{Document, Limits};

const AGENT: &str = "class='ocf' provider='pacemaker' type='Stateful'";

/// Returns the one-time operations of the plan, sorted, as `TASK NODE`.
fn operations(release: &str) -> Vec<String> {
    let state = |node: &str, task: &str, code: u32, score: u32| {
        format!(
            "<node_state id='{node}' uname='{node}' in_ccm='true' crmd='online' join='member' expected='member'>\
             <transient_attributes id='t'><instance_attributes id='a'><nvpair id='s' name='master-db' value='{score}'/>\
             </instance_attributes></transient_attributes><lrm><lrm_resources><lrm_resource id='db' {AGENT}>\
             <lrm_rsc_op id='db_last_0' operation='{task}' interval='0' call-id='1' rc-code='{code}' op-status='0' \
             transition-key='1:1:{code}:u' op-digest='f2317cad3d54cec5d7d7aa7d0bf35cf8'/>\
             </lrm_resource></lrm_resources></lrm></node_state>"
        )
    };
    let cib = format!(
        "<cib have-quorum='1'><configuration><crm_config><cluster_property_set id='o'>\
         <nvpair id='w' name='have-watchdog' value='true'/></cluster_property_set></crm_config>\
         <nodes><node id='n1' uname='n1'/><node id='n2' uname='n2'/></nodes><resources><clone id='dbs'>\
         <meta_attributes id='m'><nvpair id='p' name='promotable' value='true'/></meta_attributes>\
         <primitive id='db' {AGENT}/></clone></resources><constraints/></configuration><status>{}{}</status></cib>",
        state("n1", "promote", 0, 10),
        state("n2", "monitor", 7, 1000),
    );

    let cib = Document::parse(&cib, Limits::default()).unwrap();
    let input = Input::new(cib, DateTime::from_timestamp(0), release.parse().unwrap());
    let graph = schedule(Status::read(input), Settings::default()).write_graph(0);

    let describe = |synapse| {
        let action = graph.child(graph.child(synapse, Some("action_set"))?, Some("rsc_op"))?;
        Some(format!("{} {}", graph.attribute(action, "operation")?, graph.attribute(action, "on_node")?))
    };
    let mut operations: Vec<String> = graph.elements(graph.root()).filter_map(describe).collect();
    operations.sort();
    operations
}

#[test]
fn a_former_primary_is_only_demoted_when_a_returning_node_takes_over() {
    assert_eq!(operations("2.1.5-exact"), ["demote n1", "promote n2", "start n1", "start n2", "stop n1"]);
    for release in ["2.1.5", "2.1.6", "3.0.0"] {
        assert_eq!(operations(release), ["demote n1", "promote n2", "start n2"], "{release}");
    }
}
