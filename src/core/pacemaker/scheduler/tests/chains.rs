//! Long chains of constraints take a number of steps that grows with their length, and not with its square.

use core_cib_model::values::DateTime;
use core_scheduler::{Settings, schedule};
use core_status::{Input, Status};
use core_types::Release;
use core_xml::{Document, Limits};

const LENGTH: usize = 1000;

/// Following the rest of the chain from each resource would take more than twice as many.
const STEPS_PER_RESOURCE: u64 = 20_000;

fn primitives() -> String {
    let primitive = |index| format!("<primitive id='r{index}' class='ocf' provider='pacemaker' type='Dummy'/>");
    (0..LENGTH).map(primitive).collect::<Vec<_>>().concat()
}

/// Plans a cold start in which only the last resource prefers node2, and checks that all follow it there.
fn assert_planned_with_few_steps(resources: &str, constraints: &str) {
    let last = LENGTH - 1;
    let state = "in_ccm='1' crmd='online' join='member' expected='member'";
    let text = format!(
        "<cib have-quorum='1'><configuration><crm_config/>\
         <nodes><node id='1' uname='node1'/><node id='2' uname='node2'/></nodes>\
         <resources><primitive id='fence' class='stonith' type='fence_dummy'/>{resources}</resources>\
         <constraints>{constraints}<rsc_location id='l' rsc='r{last}' node='node2' score='5'/></constraints></configuration>\
         <status><node_state id='1' uname='node1' {state}/><node_state id='2' uname='node2' {state}/></status></cib>"
    );

    for release in [Release::OLDEST, Release::KNOWN[Release::KNOWN.len() - 1]] {
        let cib = Document::parse(&text, Limits::default()).expect("XML");
        let mut input = Input::new(cib, DateTime::from_timestamp(0), release);
        input.steps_max = STEPS_PER_RESOURCE * LENGTH as u64;
        let plan = schedule(Status::read(input), Settings::default());

        let status = plan.status();
        assert!(!status.is_too_complex(), "{release:?}");
        for index in [0, last] {
            let rsc = status.resources.find(&format!("r{index}")).expect("a resource");
            assert_eq!(status[rsc].assigned, status.nodes.find("node2"), "r{index} in {release:?}");
        }
    }
}

#[test]
fn a_long_group_takes_few_steps() {
    assert_planned_with_few_steps(&format!("<group id='g'>{}</group>", primitives()), "");
}

#[test]
fn a_long_chain_takes_few_steps() {
    let constraints = (1..LENGTH).map(|index| {
        let before = index - 1;
        format!(
            "<rsc_colocation id='c{index}' rsc='r{index}' with-rsc='r{before}' score='INFINITY'/>\
             <rsc_order id='o{index}' first='r{before}' then='r{index}'/>"
        )
    });
    assert_planned_with_few_steps(&primitives(), &constraints.collect::<String>());
}
