//! Notices that a remote node is back after its shutdown. Upstream waits for an unrelated event.
//!
//! A plan right after the shutdown would start the connection too early, and its failure would fence the node. So the connection's
//! last owner watches the node's port, and then tells the DC. If that owner is upstream's, the DC watches.

use crate::{context::Context, message::Message};
use core_messages::{controller::task, departure::Departure};
use core_xml::Document;

/// Attribute of a message with the name of a remote node that listens again. Upstream ignores it.
const IS_BACK: &str = "remote_is_back";

/// Tells the DC that a remote node accepts connections again.
pub(crate) fn announce_return(node: &str, context: &mut Context) {
    context.send(Message::to_all(task::NOOP).with(IS_BACK, node));
}

/// Plans again, as the DC, if a message says that a remote node is back.
pub(crate) fn handle_return_notice(message: &Document, context: &mut Context) {
    let Some(node) = message.attribute(message.root(), IS_BACK) else { return };

    if context.leads && context.remote_nodes.find(node).is_none_or(|(_, is_up)| !is_up) {
        context.depart(Departure::ReturningRemotesAreConnected, node);
        context.abort_transition("Pacemaker Remote node is back");
    }
}
