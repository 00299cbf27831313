//! How nodes join the DC's cluster (`controld_join_{dc,client}.c`, 2.1.5).
//!
//! The DC offers all nodes to join. They answer with the versions of their CIBs. The newest CIB becomes that of all nodes. Then the
//! DC accepts the nodes, and each sends the history of its executor, which replaces the one in the CIB. The states of
//! its remote nodes follow its own, and then the operations under way; the reference ignores both.

mod leader;
mod member;
mod messages;
mod replaced;

pub(crate) use leader::{DcJoin, handle_announcement, handle_replaced, handle_stored_history, time_out_offer};
pub(crate) use member::{MemberJoin, write_start_state};
pub(crate) use messages::{Answer, Confirmation, JoinRequest, Offer};

use crate::{
    Context,
    cib::{Fields, STATUS, append_history, append_state},
    executor::Executor,
    in_flight::Report,
    peers::Entry,
    remote::Remotes,
};
use core_types::leading_integer;
use core_values::NodeName;
use core_xml::Document;

/// Returns whether a controller with the feature set `member` can join a DC with the feature set `leader`.
fn can_join(leader: &str, member: &str) -> bool {
    let numbers = |text: &str| {
        let mut parts = text.split('.').map(|part| leading_integer(part).map_or(0, |(number, _)| number));
        (parts.next(), parts.next())
    };
    let (leader, member) = (numbers(leader), numbers(member));
    leader.0 == member.0 && leader.1 <= member.1
}

/// Creates a status section with the states and histories of this node and its remote nodes, and the reports of what is
/// under way there.
fn own_states(executor: &Executor, remotes: &Remotes, context: &Context) -> (Document, Vec<Report>) {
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
