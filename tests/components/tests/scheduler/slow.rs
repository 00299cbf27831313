//! Configurations that are as bad as the schema allows: they are planned, or refused with the name of a resource.

use core_cib_model::values::DateTime;
use core_scheduler::{Plan, Settings, schedule};
use core_status::{Input, Status};
use core_types::Level;
use core_xml::{Document, Limits};

/// Returns a CIB with three nodes on which nothing ran yet.
fn cib(resources: &str, constraints: &str) -> Document {
    let nodes = [1, 2, 3].map(|node| format!("<node id='{node}' uname='node{node}'/>")).concat();
    let state = |node| {
        format!("<node_state id='{node}' uname='node{node}' in_ccm='1' crmd='online' join='member' expected='member'/>")
    };
    let text = format!(
        "<cib have-quorum='1'><configuration><crm_config><cluster_property_set id='options'>\
         <nvpair id='fencing' name='stonith-enabled' value='false'/></cluster_property_set></crm_config>\
         <nodes>{nodes}</nodes><resources>{resources}</resources><constraints>{constraints}</constraints></configuration>\
         <status>{}</status></cib>",
        [1, 2, 3].map(state).concat()
    );
    Document::parse_owned(text, Limits::default()).expect("valid XML")
}

fn primitive(id: impl std::fmt::Display, content: &str) -> String {
    format!("<primitive id='{id}' class='ocf' provider='pacemaker' type='Dummy'>{content}</primitive>")
}

fn primitives(count: usize) -> String {
    (0..count).map(|index| primitive(format!("r{index}"), "")).collect()
}

/// Plans a transition. `steps_max` replaces the default limit.
fn plan(cib: Document, steps_max: Option<u64>) -> Plan {
    let mut input = Input::new(cib, DateTime::from_timestamp(0), core_types::Release::OLDEST);
    input.steps_max = steps_max.unwrap_or(input.steps_max);
    schedule(Status::read(input), Settings::default())
}

/// Returns the number of actions in the graph.
fn actions(plan: &mut Plan) -> usize {
    let graph = plan.write_graph(0);
    graph.elements(graph.root()).count()
}

/// Returns the errors for users.
fn errors(plan: &Plan) -> Vec<&str> {
    let lines = plan.status().log.problems().iter().filter(|line| line.level == Level::Error);
    lines.map(|line| line.text.as_str()).collect()
}

/// Plans a CIB with few steps, and checks that it is refused once with the name of a resource.
fn assert_refused(cib: Document, steps_max: u64, culprit: &str) {
    let mut plan = plan(cib, Some(steps_max));
    assert_eq!(actions(&mut plan), 0);
    assert!(plan.summary().iter().all(|line| !line.contains("Start")), "{:?}", plan.summary());
    let errors = errors(&plan);
    assert!(matches!(errors[..], [error] if error.contains(&format!("gave up at resource {culprit}"))), "{errors:?}");
}

#[test]
fn long_chains_are_planned_without_recursion() {
    const COUNT: usize = 2000;
    for last in [COUNT - 1, COUNT] {
        // with the last constraint, the chain is a loop
        let constraints = (0..last).map(|index| {
            let next = (index + 1) % COUNT;
            format!(
                "<rsc_colocation id='c{index}' rsc='r{index}' with-rsc='r{next}' score='10'/>\
                 <rsc_order id='o{index}' first='r{index}' then='r{next}' kind='Optional'/>"
            )
        });
        let mut plan = plan(cib(&primitives(COUNT), &constraints.collect::<String>()), None);
        assert_eq!(errors(&plan), [""; 0]);
        // three probes and a start for each resource
        assert_eq!(actions(&mut plan), 4 * COUNT);
    }
}

#[test]
fn dense_colocations_are_refused() {
    // there are more ways through 30 resources than anyone can follow
    let pairs = (0..30).flat_map(|one| (0..30).filter(move |other| *other != one).map(move |other| (one, other)));
    let constraints: String = pairs
        .map(|(one, other)| format!("<rsc_colocation id='c{one}-{other}' rsc='r{one}' with-rsc='r{other}' score='7'/>"))
        .collect();
    assert_refused(cib(&primitives(30), &constraints), 20_000_000, "r");
}

#[test]
fn large_sets_are_refused() {
    let members: String = (0..3000).map(|index| format!("<resource_ref id='r{index}'/>")).collect();
    for constraint in ["rsc_colocation", "rsc_order"] {
        let set = |id| format!("<resource_set id='{id}' sequential='false'>{members}</resource_set>");
        let constraint = format!("<{constraint} id='c' score='1'>{}{}</{constraint}>", set("one"), set("two"));
        assert_refused(cib(&primitives(3000), &constraint), 50_000_000, "r");
    }
}

#[test]
fn clones_with_too_many_instances_are_refused() {
    let options = |id: usize| {
        let option = |name| format!("<nvpair id='{name}{id}' name='{name}' value='2147483647'/>");
        let options = ["clone-max", "clone-node-max"].map(option).concat();
        format!(
            "<meta_attributes id='m{id}'>{options}<nvpair id='u{id}' name='globally-unique' value='true'/></meta_attributes>"
        )
    };
    let clone = |id| format!("<clone id='clone{id}'>{}{}</clone>", options(id), primitive(format!("r{id}"), ""));
    // already while the instances are created
    assert_refused(cib(&(0..20).map(clone).collect::<String>(), ""), 100_000_000, "r");
    // when their actions are linked
    assert_refused(cib(&clone(0), ""), 60_000_000, "");
}

#[test]
fn many_operations_are_planned_or_refused() {
    let operations = |count: usize| -> String {
        let operation = |index| format!("<op id='op{index}' name='monitor' interval='{}s'/>", index + 10);
        format!("<operations>{}</operations>", (0..count).map(operation).collect::<String>())
    };
    let mut complete = plan(cib(&primitive("r0", &operations(1000)), ""), None);
    assert_eq!(errors(&complete), [""; 0]);
    assert_eq!(actions(&mut complete), 1000 + 4);
    assert_refused(cib(&primitive("r0", &operations(10_000)), ""), 50_000_000, "r0");
}

#[test]
fn deep_rules_and_enormous_numbers_are_accepted() {
    let rule = |content: String, index: i32| format!("<rule id='rule{index}' score='1'>{content}</rule>");
    let rules = (0..200).fold("<expression id='e' attribute='a' operation='not_defined'/>".to_owned(), rule);
    let number = "9".repeat(10_000);
    let options = ["priority", "resource-stickiness", "migration-threshold", "failure-timeout"]
        .map(|name| format!("<nvpair id='{name}' name='{name}' value='{number}'/>"));
    let content = format!(
        "<meta_attributes id='m'>{}</meta_attributes><operations><op id='op' name='monitor' interval='{number}' \
         timeout='{number}' start-delay='{number}h'/></operations>",
        options.concat()
    );
    let constraints = format!(
        "<rsc_location id='l' rsc='r0'>{rules}</rsc_location><rsc_location id='n' rsc='r0' node='node1' score='-{number}'/>"
    );
    let mut plan = plan(cib(&primitive("r0", &content), &constraints), None);
    assert_eq!(errors(&plan), [""; 0]);
    assert!(actions(&mut plan) >= 4);
}

#[test]
fn many_references_to_one_set_take_little_work() {
    let shared = "<meta_attributes id='shared'><nvpair id='p' name='priority' value='5'/></meta_attributes>";
    let follower = |index| primitive(format!("r{index}"), "<meta_attributes id-ref='shared'/>");
    let resources = primitive("r0", shared) + &(1..2000).map(follower).collect::<String>();
    let plan = plan(cib(&resources, ""), None);
    let last = plan.status().resources.find("r1999").expect("the resource");
    assert_eq!(plan.status()[last].priority, 5);
}

#[test]
fn a_stored_cib_with_violations_is_planned_and_fails_verification() {
    let cycle = "<rsc_location id='l' rsc='r0'><rule id='loop' score='1'><rule id-ref='loop'/></rule></rsc_location>";
    let mut cib = cib(&primitives(1), cycle);
    let acls = "<acls><acl_permission id='typo' kind='deny' xpath='//a['/>\
                <acl_permission id='type' kind='deny' xpath='count(1)'/></acls>";
    let acls = Document::parse(acls, Limits::default()).unwrap();
    cib.insert_copy(cib.child(cib.root(), Some("configuration")).unwrap(), None, &acls, acls.root());

    let mut plan = plan(cib, None);
    assert!(actions(&mut plan) >= 4);
    let problems = core_scheduler::errors_and_warnings(plan.status(), true);
    let named: Vec<_> = problems.iter().filter_map(|line| line.text.split('\'').nth(1)).collect();
    assert_eq!(named, ["loop", "typo", "type"]);
}
