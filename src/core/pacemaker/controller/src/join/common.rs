//! What the DC and the members both need for a join.

use crate::{
    cib::{AS_DC, Fields, append_history, append_state, modify},
    context::Context,
    executor::Executor,
    peers::Entry,
    remote::Remotes,
    report::Report,
};
use core_cib_model::{status::names::STATUS, values::NodeName};
use core_messages::{cib::CallOptions, departure::Departure};
use core_types::leading_integer;
use core_xml::Document;

/// Returns whether a controller with the feature set `member` can join a DC with the feature set `leader`.
pub(super) fn can_join(leader: &str, member: &str) -> bool {
    let numbers = |text: &str| {
        let mut parts = text.split('.').map(|part| leading_integer(part).map_or(0, |(number, _)| number));
        (parts.next(), parts.next())
    };
    let (leader, member) = (numbers(leader), numbers(member));
    leader.0 == member.0 && leader.1 <= member.1
}

/// Creates a status section with the states and histories of this node and its remote nodes, and the reports of what is
/// under way there.
pub(super) fn own_states(executor: &Executor, remotes: &Remotes, context: &Context) -> (Document, Vec<Report>) {
    const ORIGIN: &str = "controld_query_executor_state";
    let mut status = Document::new(STATUS);
    let own = context.peers.get(context.own.node).expect("the local node is never removed");
    let (entry, fields) = (Entry::of(own), Fields::CLUSTER | Fields::PEER);
    let state = append_state(&mut status, &entry, own, fields, context.state_form(), ORIGIN);
    let resources = append_history(&mut status, state, &entry.id);
    executor.append_histories(&context.own.name, &mut status, resources, context);
    remotes.append_remote_states(&mut status, ORIGIN, executor, context);
    let nodes = [context.own.name.clone()].into_iter().chain(remotes.connected_nodes().into_iter().map(NodeName::from));
    (status, nodes.map(|node| executor.report_running(node.into(), context)).collect())
}

/// Writes the DC's histories to the CIBs of nodes that have yet to join, before it leaves without stopping its resources.
///
/// One of those nodes may be the next DC. Without startup probes, nothing else tells it what still runs here.
pub(crate) fn hand_over_histories(executor: &Executor, remotes: &Remotes, context: &mut Context) {
    let is_needed = context.leads && context.peers.awaits_join() && !context.options.has_probes;

    if is_needed && context.depart(Departure::EvidenceOutlivesHistory, &context.own.name) {
        let (status, _) = own_states(executor, remotes, context);
        context.write_cib("the histories of this node", modify(STATUS, status, AS_DC | CallOptions::CAN_CREATE));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn members_may_be_newer_than_the_dc() {
        for (leader, member, fits) in [
            ("3.16.1", "3.16.1", true),
            ("3.16.1", "3.20.0", true),
            ("3.20.0", "3.16.1", false),
            ("4.0.0", "3.16.1", false),
        ] {
            assert_eq!(can_join(leader, member), fits, "{leader} {member}");
        }
    }
}
