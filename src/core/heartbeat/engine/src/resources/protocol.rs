//! The messages with which two nodes share their groups.

use crate::resources::holding::Holding;
use core_heartbeat_messages::{Message, NodeName, NodeStatus, field, kind};

pub(crate) const QUERY: &str = "starting";
pub(crate) const REPORT: &str = "resource";
pub(crate) const HANDOVER: &str = "ask_resources";
/// With `auto_failback legacy`, the request for one group and its reply. Scripts handle both.
pub(crate) const GROUP_REQUEST: &str = "ip-request";
pub(crate) const GROUP_GRANT: &str = "ip-request-resp";
/// The field with that group's key.
pub(crate) const GROUP: &str = "ipaddr";

const RESTART: &str = "restart";
const UPDATE: &str = "rtype";
const STABLE: &str = "isstable";

/// What a node is doing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Activity {
    Stable,
    /// It starts, fences, or takes part in a handover.
    Changing,
    /// It stops groups for its peer.
    Giving,
    ShuttingDown,
}

/// A node's claim, from its own point of view. The reference drops a claim before it has stopped the groups.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Report {
    pub(crate) holding: Holding,
    pub(crate) activity: Activity,
}

impl Report {
    pub(crate) fn to_message(self) -> Message {
        let message = Message::new(REPORT).with(field::HOLDING, self.holding).with(UPDATE, "full");
        let message = message.with(STABLE, u8::from(self.activity == Activity::Stable));
        match self.activity {
            Activity::Stable | Activity::Changing => message,
            Activity::Giving => message.with(field::INFO, "standby"),
            Activity::ShuttingDown => message.with(field::INFO, "shutdown"),
        }
    }

    /// Reads a report. That of a script only adds to the `previous` one.
    pub(crate) fn read(message: &Message, previous: Option<Report>) -> Option<Report> {
        let holding = message.parse(field::HOLDING)?;
        if message.text(UPDATE) != Some("full") {
            return previous.map(|previous| Report { holding: previous.holding.with(holding), ..previous });
        }
        let activity = match (message.text(STABLE), message.text(field::INFO)) {
            (Some("1"), _) => Activity::Stable,
            (_, Some("standby")) => Activity::Giving,
            (_, Some("shutdown")) => Activity::ShuttingDown,
            _ => Activity::Changing,
        };
        Some(Report { holding, activity })
    }
}

/// A message of a handover. Each names the groups from the giver's point of view.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Signal {
    Offer,
    Accept,
    /// The giver has stopped the groups, or the taker has started them.
    Done,
}

impl Signal {
    fn word(self) -> &'static str {
        match self {
            Signal::Offer => "me",
            Signal::Accept => "other",
            Signal::Done => "done",
        }
    }

    pub(crate) fn to_message(self, groups: Holding) -> Message {
        Message::new(HANDOVER).with(field::HOLDING, groups).with(field::INFO, self.word())
    }

    pub(crate) fn read(message: &Message) -> Option<(Signal, Holding)> {
        let word = message.text(field::INFO)?;
        let signal = [Signal::Offer, Signal::Accept, Signal::Done]
            .into_iter()
            .find(|signal| signal.word().eq_ignore_ascii_case(word))?;
        let groups = message.text(field::HOLDING).map_or(Ok(Holding::ALL), str::parse).ok()?;
        (groups != Holding::NONE).then_some((signal, groups))
    }
}

/// Returns the message that makes the peer offer groups, which are named from this node's point of view.
pub(crate) fn takeover_request(groups: Holding) -> Message {
    Message::new("hb_takeover").with(field::HOLDING, groups)
}

/// Returns the message with which a node's scripts start one of its own groups.
pub(crate) fn own_grant(node: &NodeName, key: &str) -> Message {
    let grant = Message::new(GROUP_GRANT).with(field::SOURCE, node).with(field::DESTINATION, node);
    with_group(grant, key).with("weown", "yes").with("ok", "OK")
}

/// Adds a group's key, with the bytes that haresources has.
pub(crate) fn with_group(message: Message, key: &str) -> Message {
    message.with_value(GROUP, core_heartbeat_messages::Value::Text(core_types::text::to_bytes(key).to_vec()))
}

/// Returns the message that all groups are stopped. The reference does not say whether it restarts.
pub(crate) fn shutdown_done(restarts: bool) -> Message {
    let message = Message::new(kind::SHUTDOWN_DONE).with(field::STATUS, NodeStatus::Dead);
    if restarts { message.with(field::INFO, RESTART) } else { message }
}

pub(crate) fn announces_restart(shutdown_done: &Message) -> bool {
    shutdown_done.text(field::INFO) == Some(RESTART)
}

/// How a dead peer was dealt with.
#[derive(Clone, Copy, Debug)]
pub(crate) enum FenceResult {
    Reset,
    Failed,
    NoDevice,
    Unneeded,
}

impl FenceResult {
    pub(crate) fn to_message(self, node: &NodeName) -> Message {
        let word = match self {
            FenceResult::Reset => "OK",
            FenceResult::Failed => "bad",
            FenceResult::NoDevice => "n_stnth",
            FenceResult::Unneeded => "unneeded",
        };
        Message::new(kind::STONITH).with(field::NODE, node).with(field::RESULT, word)
    }
}
