//! Target for the requests that the scheduler reads. A CIB with `validate-with="none"` reaches it unchecked, and no schema checks
//! the status section.

use crate::{
    edit::{self, check, parse},
    exchange::kind,
    records::{self, Writer},
};
use core_cib_model::values::DateTime;
use core_messages::scheduler::{self, Request};
use core_scheduler::{Settings, schedule};
use core_status::{Input, Status};
use core_xml::Document;

/// CIBs with all kinds of resources, constraints and histories. Each also lends its parts to the others.
const CIBS: [&str; 4] = [
    include_str!("scheduler/clones.xml"),
    include_str!("scheduler/histories.xml"),
    include_str!("scheduler/remotes.xml"),
    include_str!("scheduler/rules.xml"),
];

/// The time of day, in seconds since 1970.
const EPOCH: i64 = 1_700_000_000;

/// Edits a request to plan a transition with the bytes of all records, and answers it as the daemon does. The first record's
/// `arg` selects the CIB.
pub fn run(input: &[u8]) {
    let Some(first) = records::read(input).next() else { return };
    let cibs = CIBS.map(parse);
    let mut request = scheduler::plan("1", &cibs[usize::from(first.arg) % cibs.len()], core_types::Release::OLDEST);
    records::read(input).for_each(|record| edit::apply(&mut request, record.bytes, &cibs));
    limit_instances(&mut request);
    if let Request::Plan(cib) = Request::of(&request) {
        check(&scheduler::reply(&request, &plan(request.extract(cib)), core_types::Release::OLDEST));
    }
}

/// Limits clones and bundles to 9 instances. The scheduler allows thousands, which take too much time and memory for one input.
fn limit_instances(request: &mut Document) {
    let nodes: Vec<_> = request.walk(request.root()).nodes().collect();
    for node in nodes {
        let is_clone_limit = request.attribute(node, "name") == Some("clone-max");
        for name in ["replicas", "promoted-max"].into_iter().chain(is_clone_limit.then_some("value")) {
            if request.attribute(node, name).is_some_and(|count| count.len() > 1) {
                request.set_attribute(node, name, "9");
            }
        }
    }
}

/// Returns the transition graph for a CIB. Also creates the daemon's log lines.
fn plan(cib: Document) -> Document {
    let mut plan = schedule(
        Status::read(Input::new(cib, DateTime::from_timestamp(EPOCH), core_types::Release::OLDEST)),
        Settings::default(),
    );
    let graph = plan.write_graph(0);
    let remarks = plan.audit();
    let _lines = plan.log(&remarks);
    graph
}

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    (0..).take(CIBS.len()).map(|cib| Writer::new().and(kind::EDIT, 0, cib, b"").0).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::Form;

    #[test]
    fn the_seeds_have_transitions_with_their_special_actions() {
        for (cib, expected) in CIBS.into_iter().zip(["promote", "stonith", "box-podman-0_start_0", "migrate_to"]) {
            let graph = plan(parse(cib));
            let text = graph.text(graph.root(), Form::Compact);
            assert!(text.contains(expected), "{expected}: {text}");
        }
    }
}
