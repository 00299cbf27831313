//! Where messages go: to a part of this controller, to one of its clients, or to other nodes (`relay_message()`, 2.1.5).

use crate::context::Context;
use core_messages::controller::{Header, data_in, part, task};
use core_xml::Document;

/// Where a message comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Source {
    /// A client or a part of this controller has created it. Other nodes have not seen it.
    Local,
    /// A controller has sent it, which can be this one.
    Controller,
}

/// The recipient of a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Destination {
    /// This controller.
    Here,
    /// The transition that this controller runs.
    Transition,
    /// This node's executor.
    Executor,
    /// The client with this id.
    Client(String),
    /// The controller of a node, or all controllers.
    Peers(Option<String>),
    /// No recipient here: the message is for the DC, which gets it as well.
    Nowhere,
}

/// Returns where a message goes. A message for the DC is only sent on if it was created on this node .
pub(crate) fn destination(header: &Header<'_>, message: &Document, source: Source, context: &Context) -> Destination {
    let is_local = source == Source::Local;
    let is_for_controller = header.to == part::CONTROLLER;
    let host = header.host.map(str::to_owned);
    if matches!(header.to, part::LEADER | part::TRANSITION) {
        return match header.to {
            part::TRANSITION if context.leads => Destination::Transition,
            _ if context.leads => Destination::Here,
            _ if is_local => Destination::Peers(host),
            _ => Destination::Nowhere,
        };
    }
    let only_history = || {
        let mode = data_in(message).and_then(|data| message.attribute(data, "mode"));
        is_for_controller && header.task == task::DELETE && mode == Some("cib")
    };
    let is_here = match header.host {
        None if is_for_controller => !is_local || matches!(header.task, task::NODE_INFO | task::LIST_NODES),
        None => true,
        Some(host) => context.is_local_node(host) || only_history(),
    };
    match header.to {
        _ if !is_here => Destination::Peers(host),
        part::CONTROLLER => Destination::Here,
        part::EXECUTOR => Destination::Executor,
        client => Destination::Client(client.to_owned()),
    }
}
