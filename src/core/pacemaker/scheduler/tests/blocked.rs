//! A clone runs on n1, and cannot start on n2 because n3 runs only Corosync and cannot be probed. `web` needs it, and prefers n2.

use core_cib_model::values::DateTime;
use core_scheduler::{Settings, schedule};
use core_status::{Input, Status};
use core_xml::{Document, Limits};

const AGENT: &str = "class='ocf' provider='pacemaker' type='Dummy'";
const RELEASES: [&str; 4] = ["2.1.5", "2.1.6", "2.1.8", "3.0.0"];
const WITH_BASE: &str = "<rsc_colocation id='c' rsc='web' with-rsc='bases' score='INFINITY'/>";

fn primitive(id: &str) -> String {
    format!("<primitive id='{id}' {AGENT}/>")
}

fn clone(id: &str, content: &str, option: &str) -> String {
    let pairs = format!("<nvpair id='a' name='{option}' value='true'/><nvpair id='b' name='interleave' value='true'/>");
    format!("<clone id='{id}'><meta_attributes id='m'>{pairs}</meta_attributes>{content}</clone>")
}

/// Returns the starts that can run, as `RESOURCE NODE`. The resources in `active` run on n1.
fn starts(release: &str, resources: &str, constraints: &str, active: &[&str]) -> Vec<String> {
    let history = |id: &&str| {
        format!(
            "<lrm_resource id='{id}' {AGENT}><lrm_rsc_op id='{id}_last_0' operation='start' interval='0' call-id='1' rc-code='0' \
             op-status='0' transition-key='1:1:0:u' op-digest='f2317cad3d54cec5d7d7aa7d0bf35cf8'/></lrm_resource>"
        )
    };
    let histories: String = active.iter().map(history).collect();
    let online = "in_ccm='true' crmd='online' join='member' expected='member'";
    let cib = format!(
        "<cib have-quorum='1'><configuration><crm_config><cluster_property_set id='o'>\
         <nvpair id='w' name='have-watchdog' value='true'/></cluster_property_set></crm_config>\
         <nodes><node id='1' uname='n1'/><node id='2' uname='n2'/><node id='3' uname='n3'/></nodes>\
         <resources>{resources}</resources><constraints>{constraints}<rsc_location id='l' rsc='web' node='n2' score='100'/>\
         <rsc_location id='k' rsc='web' node='n3' score='-INFINITY' resource-discovery='never'/></constraints></configuration>\
         <status><node_state id='1' uname='n1' {online}><lrm id='1'><lrm_resources>{histories}</lrm_resources></lrm></node_state>\
         <node_state id='2' uname='n2' {online}/>\
         <node_state id='3' uname='n3' in_ccm='true' crmd='offline' join='down' expected='down'/></status></cib>"
    );

    let cib = Document::parse(&cib, Limits::default()).unwrap();
    let input = Input::new(cib, DateTime::from_timestamp(0), release.parse().unwrap());
    let graph = schedule(Status::read(input), Settings::default()).write_graph(0);

    let triggers = graph
        .elements(graph.root())
        .filter_map(|synapse| graph.child(graph.child(synapse, Some("action_set"))?, Some("rsc_op")));
    let start = |action| {
        let id = graph.attribute(action, "operation_key")?.strip_suffix("_start_0")?;
        Some(format!("{id} {}", graph.attribute(action, "on_node")?))
    };
    triggers.filter_map(start).collect()
}

#[test]
fn a_dependent_starts_or_stays_beside_the_active_instance_of_a_unique_clone() {
    let resources = clone("bases", &primitive("base"), "globally-unique") + &primitive("web");
    let ordered = format!("{WITH_BASE}<rsc_order id='o' first='bases' then='web'/>");
    for release in RELEASES {
        for constraints in [WITH_BASE, &ordered] {
            assert_eq!(starts(release, &resources, constraints, &["base:0"]), ["web n1"], "{release}");
            assert_eq!(starts(release, &resources, constraints, &["base:0", "web"]), [""; 0], "{release}");
        }
    }
}

#[test]
fn a_dependent_does_not_start_if_it_cannot_run_beside_an_active_instance() {
    let resources = clone("bases", &primitive("base"), "globally-unique") + &primitive("web");
    let constraints = format!("{WITH_BASE}<rsc_location id='b' rsc='web' node='n1' score='-INFINITY'/>");
    for release in RELEASES {
        assert_eq!(starts(release, &resources, &constraints, &["base:0"]), [""; 0], "{release}");
    }
}

#[test]
fn a_dependent_does_not_follow_an_interleaved_instance_that_lacks_its_partner() {
    let clones = clone("locks", &primitive("lock"), "x") + &clone("bases", &primitive("base"), "x");
    let ban = |node| {
        format!("<rsc_location id='{node}' rsc='locks' node='{node}' score='-INFINITY' resource-discovery='never'/>")
    };
    let unprobed = "<rsc_location id='u' rsc='bases' node='n3' score='-INFINITY' resource-discovery='never'/>";
    let order = "<rsc_order id='o' first='locks' then='bases'/>";
    let constraints = format!("{WITH_BASE}{order}{}{}{unprobed}", ban("n2"), ban("n3"));
    for release in RELEASES {
        let found = starts(release, &(clones.clone() + &primitive("web")), &constraints, &["lock", "base"]);
        assert_eq!(found, ["web n1"], "{release}");
    }
}

#[test]
fn no_kind_of_dependent_starts_without_any_kind_of_clone() {
    let group =
        |id: &str, one: &str, other: &str| format!("<group id='{id}'>{}{}</group>", primitive(one), primitive(other));
    let chain = "<rsc_order id='o' first='locks' then='bases'/>";
    let cases = [
        (clone("bases", &primitive("base"), "x") + &primitive("web"), "", &["base"][..]),
        (clone("bases", &group("g", "base", "more"), "x") + &primitive("web"), "", &["base", "more"]),
        (clone("bases", &primitive("base"), "globally-unique") + &group("web", "ip", "app"), "", &["base:0"]),
        (
            clone("bases", &primitive("base"), "globally-unique") + &clone("web", &primitive("app"), "x"),
            "",
            &["base:0"],
        ),
        (
            clone("locks", &primitive("lock"), "globally-unique")
                + &clone("bases", &primitive("base"), "x")
                + &primitive("web"),
            chain,
            &["lock:0", "base"],
        ),
    ];
    for (resources, order, active) in cases {
        for release in RELEASES {
            let starts = starts(release, &resources, &format!("{WITH_BASE}{order}"), active);
            let on_n2: Vec<&String> = starts.iter().filter(|start| start.ends_with("n2")).collect();
            let has_base = on_n2.iter().any(|start| start.starts_with("base"));
            assert!(has_base || on_n2.is_empty(), "{release}: {starts:?} for {resources}");
        }
    }
}
