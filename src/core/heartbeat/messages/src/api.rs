//! The requests of Heartbeat's clients. Counterpart: `hb_api_core.h`.
//!
//! A reply has the type [`kind::REPLY`], the request's name, a [`field::RESULT`], and the fields that [`Request`] lists. A refusal
//! has its reason in [`field::INFO`]. All other messages of a named client go to the clients of that name on all nodes.

use crate::message::Message;
use crate::names::{field, kind};
use crate::node::{NodeName, Uuid};

/// The result of a successful request, or of the last reply of a list.
pub const OK: &str = "OK";
/// The result of the other replies of a list.
pub const MORE: &str = "ok/more";
/// The result of a refused request.
pub const REFUSED: &str = "badreq";

/// The classes of messages that a client can ask for, as bits.
pub mod filter {
    /// News. This is the default.
    pub const KEPT: u32 = 0x01;
    /// Heartbeats that change no status.
    pub const UNCHANGED: u32 = 0x02;
    /// Messages for other nodes, and old ones.
    pub const DROPPED: u32 = 0x04;
    /// Further copies of a message.
    pub const DUPLICATE: u32 = 0x08;
    /// All that clients send.
    pub const REQUESTS: u32 = 0x10;
    /// Requests for retransmission.
    pub const PROTOCOL: u32 = 0x20;
    /// All classes.
    pub const ALL: u32 = 0x3f;
}

/// A request, with the fields of its reply.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the variants describe their fields")]
pub enum Request {
    /// The first request. `DEADTIME` and `KEEPALIVE` in hexadecimal milliseconds, `NODE`, `VERSION`, `PACEMAKER`, `LOG_FACILITY`.
    SignOn { uid: u32, gid: u32 },
    /// Ends the connection. It has no reply.
    SignOff,
    /// Selects the classes in [`filter`].
    SetFilter(u32),
    /// Selects a signal that announces each message, or 0.
    SetSignal(u32),
    /// Sets the number of messages that may wait for the client. It has no reply.
    SetQueueLength(u32),
    /// A list of `NODE`, `NODE_TYPE` and `STATUS`.
    Nodes,
    /// `NODE_COUNT`, without ping nodes.
    NodeCount,
    /// `STATUS`.
    NodeStatus(NodeName),
    /// `WEIGHT`.
    NodeWeight(NodeName),
    /// `SITE`.
    NodeSite(NodeName),
    /// `NODE_TYPE`: `normal` or `ping`.
    NodeType(NodeName),
    /// A list of `INTERFACE` and `STATUS`.
    Links(NodeName),
    /// `STATUS`: `up` or `dead`.
    LinkStatus { node: NodeName, link: String },
    /// `CLIENT_STATUS`: `online` or `offline`. The type or the `SUBTYPE` of the reply is [`kind::CLIENT_REPLY`].
    ClientStatus { node: NodeName, client: String },
    /// `PARAMETER_VALUE`, if `ha.cf` has one.
    Parameter(String),
    /// `HOLDING`: `none`, `local`, `foreign`, `all` or `transition`.
    Resources,
    /// `QUERY_UUID`, if it is known.
    UuidOf(NodeName),
    /// `QUERY_NAME`, if it is known.
    NameOf(Uuid),
}

impl Request {
    /// Returns the message of a client. One without a name uses its process id as `client`.
    #[must_use]
    pub fn to_message(&self, client: &str, pid: u32) -> Message {
        let new = |name: &str| {
            Message::new(kind::REQUEST)
                .with(field::REQUEST, name)
                .with(field::PID, pid)
                .with(field::FROM_CLIENT, client)
        };
        match self {
            Request::SignOn { uid, gid } => new("signon").with(field::UID, uid).with(field::GID, gid),
            Request::SignOff => new("signoff"),
            Request::SetFilter(classes) => new("setfilter").with_hex(field::FILTER, *classes),
            Request::SetSignal(signal) => new("setsignal").with(field::SIGNAL, signal),
            Request::SetQueueLength(length) => new("set_sendqlen").with(field::QUEUE_LENGTH, length),
            Request::Nodes => new("nodelist"),
            Request::NodeCount => new("numnodes"),
            Request::NodeStatus(node) => new("nodestatus").with(field::NODE, node),
            Request::NodeWeight(node) => new("nodeweight").with(field::NODE, node),
            Request::NodeSite(node) => new("nodesite").with(field::NODE, node),
            Request::NodeType(node) => new("nodetype").with(field::NODE, node),
            Request::Links(node) => new("iflist").with(field::NODE, node),
            Request::LinkStatus { node, link } => new("ifstatus").with(field::NODE, node).with(field::INTERFACE, link),
            Request::ClientStatus { node, client } => {
                new("clientstatus").with(field::NODE, node).with(field::CLIENT_NAME, client)
            }
            Request::Parameter(name) => new("getparm").with(field::PARAMETER_NAME, name),
            Request::Resources => new("getrsc"),
            Request::UuidOf(node) => new("getuuid").with(field::QUERY_NAME, node),
            Request::NameOf(uuid) => new("getnodename").with_binary(field::QUERY_UUID, *uuid),
        }
    }

    /// Reads a request. `None` if it is unknown or lacks a field.
    #[must_use]
    pub fn read(message: &Message) -> Option<Request> {
        let node = || message.node(field::NODE);
        Some(match message.text(field::REQUEST)? {
            "signon" => Request::SignOn { uid: message.parse(field::UID)?, gid: message.parse(field::GID)? },
            "signoff" => Request::SignOff,
            "setfilter" => Request::SetFilter(message.hex(field::FILTER)?.try_into().ok()?),
            "setsignal" => Request::SetSignal(message.parse(field::SIGNAL)?),
            "set_sendqlen" => Request::SetQueueLength(message.parse(field::QUEUE_LENGTH)?),
            "nodelist" => Request::Nodes,
            "numnodes" => Request::NodeCount,
            "nodestatus" => Request::NodeStatus(node()?),
            "nodeweight" => Request::NodeWeight(node()?),
            "nodesite" => Request::NodeSite(node()?),
            "nodetype" => Request::NodeType(node()?),
            "iflist" => Request::Links(node()?),
            "ifstatus" => Request::LinkStatus { node: node()?, link: message.parse(field::INTERFACE)? },
            "clientstatus" => Request::ClientStatus { node: node()?, client: message.parse(field::CLIENT_NAME)? },
            "getparm" => Request::Parameter(message.parse(field::PARAMETER_NAME)?),
            "getrsc" => Request::Resources,
            "getuuid" => Request::UuidOf(message.node(field::QUERY_NAME)?),
            "getnodename" => Request::NameOf(message.binary(field::QUERY_UUID)?.try_into().ok()?),
            _ => return None,
        })
    }
}
