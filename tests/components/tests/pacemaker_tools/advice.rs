//! Asks in golden cases how resources get to other nodes, and checks the answers with a new plan: the resource must be there, and
//! with a score that changes by one less it must not.

use core_cib_model::values::{DateTime, parse_score};
use core_scheduler::{Advice, ChangeKind, Obstacle, Plan};
use core_status::RscFlags;
use core_xml::{Document, Element, Limits};
use pacemaker_tools::crm_simulate::{Host, Reader, Request, Source};
use std::fs;
use testkit::scheduler_cases::Sources;

/// One of so many golden cases is checked.
const SHARE: usize = 6;
/// Cases with more resources take too long for this test.
const RESOURCES_MAX: usize = 40;

fn plan_at(cib: Document) -> Plan {
    let host = Host { clock: DateTime::from_timestamp(1_700_000_000), release: core_types::Release::OLDEST };
    host.plan(cib, &Request::default())
}

/// Returns whether a primitive is placed on a node.
fn is_on(plan: &Plan, id: &str, node: &str) -> bool {
    let found = plan.status().resources.ids().find(|rsc| plan.status()[*rsc].id == id);
    found.and_then(|rsc| plan.status()[rsc].assigned).is_some_and(|assigned| plan.status()[assigned].name == node)
}

/// Returns the element of a CIB with an id.
fn find(cib: &Document, id: &str) -> Option<Element> {
    cib.walk(cib.root()).nodes().find(|element| cib.id(*element) == Some(id))
}

/// Checks that a smaller change of a score does not suffice.
fn assert_minimal(advice: &Advice, id: &str) {
    let [change] = &advice.changes[..] else { return };
    let constraint = match change.kind {
        ChangeKind::AddLocation => format!("location-{}-{}-proposed", change.id, advice.node),
        ChangeKind::SetScore => change.id.clone(),
        _ => return,
    };
    let (old, new) = (change.old.unwrap_or(0), change.new.expect("a score"));
    let mut cib = advice.cib.clone();
    let element = find(&cib, &constraint).expect("the constraint exists");
    assert_eq!(cib.attribute(element, "score").map(parse_score), Some(new));
    cib.set_attribute(element, "score", &(new - (new - old).signum()).to_string());
    assert!(!is_on(&plan_at(cib), id, &advice.node), "{change:?} is larger than necessary");
}

#[test]
fn proposed_changes_place_resources_in_golden_cases() {
    let Some(sources) = Sources::find(env!("CARGO_TARGET_TMPDIR"), "2.1.5") else {
        testkit::library::skipped("there are no golden cases");
        return;
    };
    let files = fs::read_dir(sources.cases().join("xml")).expect("the folder can be read");
    let mut files: Vec<_> = files.map(|file| file.expect("the folder can be read").path()).collect();
    files.sort();
    let reader = Reader::open(&sources.schemas()).expect("the schemas are installed");
    let (mut placed, mut impossible) = (0, Vec::new());
    for file in files.into_iter().step_by(SHARE) {
        let Ok(cib) = reader.read(&Source::File(file.clone())) else { continue };
        let plan = plan_at(cib);
        if plan.status().resources.ids().count() > RESOURCES_MAX {
            continue;
        }
        let is_candidate = |rsc: &core_status::RscId| {
            let resource = &plan.status()[*rsc];
            resource.is_primitive() && resource.parent.is_none() && !resource.is(RscFlags::ORPHAN)
        };
        let Some(rsc) = plan.status().resources.ids().find(is_candidate) else { continue };
        let id = plan.status()[rsc].id.clone();
        let nodes: Vec<String> = plan.status().nodes.ids().map(|node| plan.status()[node].name.clone()).collect();
        for node in nodes {
            match plan.advise(rsc, &node) {
                // every proposal must hold in a new plan
                Ok(advice) => {
                    let text = format!("{}: {id} on {node}: {:?}", file.display(), advice.changes);
                    assert!(is_on(&plan_at(advice.cib.clone()), &id, &node), "{text}");
                    assert_eq!(advice.changes.is_empty(), is_on(&plan, &id, &node), "{text}");
                    assert_minimal(&advice, &id);
                    placed += 1;
                }
                Err(Obstacle::Nothing { .. }) => impossible.push(format!("{}: {id} on {node}", file.display())),
                Err(_) => {}
            }
        }
    }
    println!("{placed} placed; impossible: {impossible:#?}");
    assert!(placed > 100 && impossible.len() < placed / 10, "{placed} placed, but not {impossible:#?}");
}

/// Returns a primitive with meta-attributes.
fn primitive(id: &str, meta: &[(&str, &str)]) -> String {
    let pairs = pairs(id, meta);
    format!(
        "<primitive id='{id}' class='ocf' provider='pacemaker' type='Dummy'><meta_attributes id='{id}-meta'>{pairs}\
         </meta_attributes></primitive>"
    )
}

fn pairs(id: &str, pairs: &[(&str, &str)]) -> String {
    pairs.iter().map(|(name, value)| format!("<nvpair id='{id}-{name}' name='{name}' value='{value}'/>")).collect()
}

fn location(id: &str, rsc: &str, node: &str, score: &str) -> String {
    format!("<rsc_location id='{id}' rsc='{rsc}' node='{node}' score='{score}'/>")
}

/// Returns a CIB with three nodes. `failures` are attributes of node2.
fn cib(resources: &str, constraints: &str, failures: &[(&str, &str)]) -> Document {
    let nodes: String = (1..=3).map(|id| format!("<node id='{id}' uname='node{id}'/>")).collect();
    let state = |id: i32| {
        let attributes = if id == 2 { pairs("state", failures) } else { String::new() };
        format!(
            "<node_state id='{id}' uname='node{id}' in_ccm='true' crmd='online' join='member' expected='member'>\
             <transient_attributes id='{id}'><instance_attributes id='a{id}'>{attributes}</instance_attributes>\
             </transient_attributes></node_state>"
        )
    };
    let states: String = (1..=3).map(state).collect();
    let text = format!(
        "<cib crm_feature_set='3.16.1' validate-with='pacemaker-3.9' epoch='1' num_updates='0' admin_epoch='0' \
         have-quorum='1'><configuration><crm_config><cluster_property_set id='o'><nvpair id='o1' name='stonith-enabled' \
         value='false'/></cluster_property_set></crm_config><nodes>{nodes}</nodes><resources>{resources}</resources>\
         <constraints>{constraints}</constraints></configuration><status>{states}</status></cib>"
    );
    Document::parse(&text, Limits::default()).expect("a CIB")
}

#[test]
fn fewest_changes_are_proposed() {
    const FAILURES: [(&str, &str); 2] =
        [("fail-count-web#monitor_10000", "5"), ("last-failure-web#monitor_10000", "1699999000")];
    let web = primitive("web", &[]);
    let fragile = primitive("web", &[("migration-threshold", "3")]);
    let ban = location("ban", "web", "node2", "-INFINITY");
    let rule = "<rsc_location id='l' rsc='web'><rule id='only-node1' score='-INFINITY'>\
                <expression id='e' attribute='#uname' operation='ne' value='node1'/></rule></rsc_location>";
    let with_db = "<rsc_colocation id='together' rsc='web' with-rsc='db' score='100'/>".to_owned();
    let prefer = |score| location("prefer", "db", "node1", score);
    for (resources, constraints, failures, expected) in [
        (web.clone(), String::new(), &[][..], &["add a location constraint for web on node2 with score 1"][..]),
        (
            web.clone(),
            location("l1", "web", "node1", "50"),
            &[],
            &["add a location constraint for web on node2 with score 51"],
        ),
        (web.clone(), ban.clone(), &[], &["change the score of ban from -INFINITY to 1"]),
        (
            web.clone(),
            ban.clone() + &location("l3", "web", "node3", "-5"),
            &[],
            &["change the score of ban from -INFINITY to 1"],
        ),
        (
            web.clone(),
            rule.to_owned(),
            &[],
            &[
                "add a location constraint for web on node2 with score 1",
                "change the score of only-node1 from -INFINITY to 0",
            ],
        ),
        (
            fragile.clone(),
            String::new(),
            &FAILURES,
            &["clean up the failures of web on node2", "add a location constraint for web on node2 with score 1"],
        ),
        (
            fragile,
            ban,
            &FAILURES,
            &["clean up the failures of web on node2", "change the score of ban from -INFINITY to 1"],
        ),
        (
            primitive("web", &[("target-role", "Stopped")]),
            String::new(),
            &[],
            &["set target-role of web to Started", "add a location constraint for web on node2 with score 1"],
        ),
        (
            primitive("db", &[]) + &web,
            with_db + &prefer("1000"),
            &[],
            &["add a location constraint for web on node2 with score 100"],
        ),
        (
            format!(
                "<clone id='copies'><meta_attributes id='m'>{}</meta_attributes>{web}</clone>",
                pairs("m", &[("clone-max", "1")])
            ),
            String::new(),
            &[],
            &["add a location constraint for copies on node2 with score 1"],
        ),
    ] {
        let plan = plan_at(cib(&resources, &constraints, failures));
        let rsc = plan.status().resources.find_for_user("web").expect("the resource exists");
        let advice = plan.advise(rsc, "node2").expect("it is possible");
        let changes: Vec<String> = advice.changes.iter().map(|change| change.describe("node2")).collect();
        assert_eq!(changes, expected, "{resources} {constraints}");
    }
}

#[test]
fn obstacles_are_named() {
    let web = primitive("web", &[("is-managed", "false")]);
    let plan = plan_at(cib(&web, "", &[("standby", "on")]));
    let rsc = plan.status().resources.find_for_user("web").expect("the resource exists");
    for (node, text) in [
        ("node1", "web is not managed by the cluster"),
        ("node2", "node node2 is in standby"),
        ("node9", "there is no node node9"),
    ] {
        assert_eq!(plan.advise(rsc, node).expect_err("it is impossible").to_string(), text);
    }
}
