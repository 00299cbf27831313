//! The daemon's replies to requests.

use crate::{
    Message, NodeName,
    api::{self, Request, filter},
    field, kind,
};
use std::time::Duration;

/// The meaning of a message for the request that waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reply<'a> {
    /// A part of a list. More follow.
    Part,
    /// The reply, or the end of a list.
    Last,
    /// A refusal, with its reason.
    Refusal(&'a str),
}

impl<'a> Reply<'a> {
    /// Returns what `message` means for the request in `sent`, or `None` if it does not answer it.
    #[must_use]
    pub fn read(sent: &Message, message: &'a Message) -> Option<Reply<'a>> {
        let is_same = |name| sent.text(name) == message.text(name);
        let is_reply = match (message.kind(), Request::read(sent)?) {
            (kind::REPLY, _) => is_same(field::REQUEST),
            // another node answers itself
            (kind::CLIENT_REPLY, Request::ClientStatus { node, .. }) => {
                message.node(field::SOURCE) == Some(node) && is_same(field::CLIENT_NAME)
            }
            _ => false,
        };
        is_reply.then(|| match message.text(field::RESULT) {
            Some(api::OK) => Reply::Last,
            Some(api::MORE) => Reply::Part,
            _ => Reply::Refusal(message.text(field::INFO).unwrap_or("no reason given")),
        })
    }
}

/// What the daemon reports when a client signs on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    /// This node.
    pub node: NodeName,
    /// The interval between heartbeats.
    pub keepalive: Duration,
    /// The silence after which a node is dead.
    pub deadtime: Duration,
    /// The facility of syslog, or -1.
    pub log_facility: i32,
    reply: Message,
}

impl Settings {
    /// Reads the reply to [`Request::SignOn`]. `None` if a field is missing.
    #[must_use]
    pub fn read(reply: Message) -> Option<Settings> {
        let time = |name| Some(Duration::from_millis(u32::try_from(reply.hex(name)?).ok()?.into()));
        Some(Settings {
            node: reply.node(field::NODE)?,
            keepalive: time(field::KEEPALIVE)?,
            deadtime: time(field::DEADTIME)?,
            log_facility: reply.parse(field::LOG_FACILITY).unwrap_or(-1),
            reply,
        })
    }

    /// Returns one of the parameters that need no request.
    #[must_use]
    pub fn parameter(&self, name: &str) -> Option<&str> {
        self.reply.text(name).filter(|_| [field::VERSION, field::PACEMAKER].contains(&name))
    }
}

/// Returns the classes of messages for one of the `LLC_FILTER_` modes in `hb_api.h`.
#[must_use]
pub fn filter_of_mode(mode: u32) -> Option<u32> {
    let promiscuous = filter::KEPT | filter::DUPLICATE | filter::DROPPED;
    [filter::KEPT, promiscuous, promiscuous | filter::UNCHANGED, filter::ALL].get(mode as usize).copied()
}

/// Returns a field of each reply of a list in the order that `cl_status` prints: backwards. Each value occurs once, because
/// several media can use one interface.
#[must_use]
pub fn walk_order(replies: &[Message], name: &str) -> Vec<String> {
    let mut seen = std::collections::BTreeSet::new();
    let values = replies.iter().filter_map(|reply| reply.text(name)).filter(|value| seen.insert(*value));
    let mut values: Vec<String> = values.map(str::to_owned).collect();
    values.reverse();
    values
}
