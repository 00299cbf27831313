//! Converts between Heartbeat's messages and those of the protocol. Counterpart: `ccmmsg.c`.
//!
//! Two types of the reference are ignored. `NODE_LEAVE` answers a notice that Systole does not send. `ABORT` answers a vote with
//! the same cookie and a higher instance, which cannot occur, because each instance has its own cookie.

use crate::ccm::message::{Body, PeerMessage, Stamp};
use crate::ccm::nodes::{Node, NodeSet, Roster};
use crate::ccm::view::{Cookie, View, ViewId};
use base64::{Engine, engine::general_purpose::STANDARD};
use core_heartbeat_messages::client::Event;
use core_heartbeat_messages::client::ccm::NODES_MAX;
use core_heartbeat_messages::{Message, NodeStatus, Value, field};

/// The name with which the daemons sign on to Heartbeat.
pub const CLIENT_NAME: &str = "ccm";

const SEEK: &str = "CCM_TYPE_PROTOVERSION";
const DISSOLVE: &str = "CCM_TYPE_RESTART";
const OFFER: &str = "CCM_TYPE_PROTOVERSION_RESP";
const ENTER: &str = "CCM_TYPE_ALIVE";
const WITNESS: &str = "CCM_TYPE_NEW_NODE";
const CHANGE: &str = "CCM_TYPE_MEM_LIST";
const LEAVE: &str = "CCM_TYPE_LEAVE";
const LOST: &str = "CCM_TYPE_NODE_LEAVE_NOTICE";
const VOTE: &str = "CCM_TYPE_JOIN";
const CLAIM: &str = "CCM_TYPE_REQ_MEMLIST";
const REPORT: &str = "CCM_TYPE_RES_MEMLIST";
const VERDICT: &str = "CCM_TYPE_FINAL_MEMLIST";
const RIVAL: &str = "CCM_TYPE_STATE_INFO";

const COOKIE: &str = "ccmcookie";
const INSTANCE: &str = "ccmmajor";
const ROUND: &str = "ccmminor";
const BIRTH: &str = "ccmuptime";
const VERSION: &str = "ccmproto";
const SIZE: &str = "ccmclsize";
const MEMBERS: &str = "ccmmemlist";
const BIRTHS: &str = "ccmuptimelist";
const NEW_COOKIE: &str = "ccmnewcookie";
const HIGHEST: &str = "ccmmaxt";
const QUORUM: &str = "ccmquorum";
const STATE: &str = "state";

/// Size of a set of nodes in bytes.
const BITMAP_SIZE: usize = NODES_MAX.div_ceil(8);

/// What a message says about its sender.
pub(crate) enum Input {
    NodeDead,
    NodeAlive,
    DaemonStarted,
    DaemonStopped,
    Peer(PeerMessage),
}

/// The reason to ignore a message.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Invalid {
    #[error(
        "it knows {theirs} nodes, and this node {ours}; give all nodes the same `node` lines in ha.cf and restart them"
    )]
    NodeCount { theirs: u32, ours: u32 },
    #[error("the field {0} is missing or invalid")]
    Field(&'static str),
}

/// Returns the node from which a message comes. `None` for ping nodes and unknown ones.
pub(crate) fn sender(message: &Message, roster: &Roster) -> Option<Node> {
    roster.find(message.node(field::SOURCE)?.as_str())
}

/// Reads a message. Returns `None` if it does not concern the membership.
pub(crate) fn read(message: &Message, from: Node, roster: &Roster) -> Result<Option<Input>, Invalid> {
    Ok(match Event::read(message) {
        Some(Event::Node { status, .. }) if status == NodeStatus::Dead.as_str() => Some(Input::NodeDead),
        Some(Event::Node { .. }) => Some(Input::NodeAlive),
        Some(Event::Client { client: CLIENT_NAME, status: "join", .. }) => Some(Input::DaemonStarted),
        Some(Event::Client { client: CLIENT_NAME, status: "leave", .. }) => Some(Input::DaemonStopped),
        _ => Reader { message, from, roster }.peer_message()?.map(Input::Peer),
    })
}

/// The fields of a peer's message.
struct Reader<'a> {
    message: &'a Message,
    from: Node,
    roster: &'a Roster,
}

impl Reader<'_> {
    fn peer_message(&self) -> Result<Option<PeerMessage>, Invalid> {
        let is_addressed = self.message.text(field::DESTINATION).is_some();
        let body = match self.message.kind() {
            SEEK if is_addressed => return Ok(Some(PeerMessage::Probe { instance: self.instance()? })),
            SEEK => return Ok(Some(PeerMessage::Seek { instance: self.instance()? })),
            DISSOLVE => return Ok(Some(PeerMessage::Dissolve { instance: self.instance()? })),
            OFFER if self.number(VERSION)? > 1 => return Err(Invalid::Field(VERSION)),
            OFFER => Body::Offer { size: self.number(SIZE)? },
            ENTER => Body::Enter,
            WITNESS => Body::Witness(self.node()?),
            CHANGE => Body::Change(self.changed_view()?),
            LEAVE => Body::Leave,
            LOST => Body::Lost(self.node()?),
            VOTE => Body::Vote,
            CLAIM => Body::Claim,
            REPORT => Body::Report { voters: self.nodes()?, highest: self.number(HIGHEST)? },
            VERDICT => {
                let id = ViewId { cookie: self.cookie(NEW_COOKIE)?, instance: self.number(HIGHEST)? };
                Body::Verdict { id, members: self.nodes()?, has_quorum: self.number(QUORUM)? != 0 }
            }
            RIVAL => Body::Rival,
            _ => return Ok(None),
        };
        let view = ViewId { cookie: self.cookie(COOKIE)?, instance: self.instance()? };
        let birth = Some(self.number(BIRTH)?).filter(|birth| *birth != 0);
        Ok(Some(PeerMessage::About(Stamp { view, round: self.number(ROUND)?, birth }, body)))
    }

    /// Reads the sender's instance. Fails if the sender has another number of nodes, and therefore numbers them differently.
    fn instance(&self) -> Result<u32, Invalid> {
        let theirs = self.number(field::NODE_COUNT)?;
        let ours = self.roster.all().len();
        if theirs == ours { self.number(INSTANCE) } else { Err(Invalid::NodeCount { theirs, ours }) }
    }

    fn changed_view(&self) -> Result<View, Invalid> {
        let id = ViewId { cookie: self.cookie(NEW_COOKIE)?, instance: self.instance()?.saturating_add(1) };
        let members = self.nodes()?;
        let births = self.births().filter(|births| births.len() == members.len() as usize);
        let births = members.iter().zip(births.ok_or(Invalid::Field(BIRTHS))?).collect();
        Ok(View { id, leader: self.from, births, has_quorum: self.number(QUORUM)? != 0 })
    }

    /// Reads signed decimal numbers whose bytes were put into network order before.
    fn births(&self) -> Option<Vec<u32>> {
        let Value::List(items) = self.message.value(BIRTHS)? else { return None };
        items.iter().map(|item| Some(i32::from_be(str::from_utf8(item).ok()?.parse().ok()?).cast_unsigned())).collect()
    }

    fn nodes(&self) -> Result<NodeSet, Invalid> {
        self.parse(MEMBERS, |text| {
            let mut bytes = [0; size_of::<u128>()];
            STANDARD.decode_slice(text, &mut bytes).ok()?;
            Some(NodeSet::from_bits(u128::from_le_bytes(bytes))).filter(|nodes| self.roster.all().includes(*nodes))
        })
    }

    fn node(&self) -> Result<Node, Invalid> {
        self.parse(field::NODE, |name| self.roster.find(name))
    }

    fn cookie(&self, name: &'static str) -> Result<Cookie, Invalid> {
        self.parse(name, Cookie::parse)
    }

    fn number(&self, name: &'static str) -> Result<u32, Invalid> {
        self.message.parse(name).ok_or(Invalid::Field(name))
    }

    fn parse<T>(&self, name: &'static str, parse: impl Fn(&str) -> Option<T>) -> Result<T, Invalid> {
        self.message.text(name).and_then(parse).ok_or(Invalid::Field(name))
    }
}

/// Returns the message for one node, or for all (`None`).
pub(crate) fn write(message: &PeerMessage, to: Option<Node>, roster: &Roster) -> Message {
    let written = match message {
        PeerMessage::Seek { instance } | PeerMessage::Probe { instance } => Message::new(SEEK).with(INSTANCE, instance),
        PeerMessage::Dissolve { instance } => Message::new(DISSOLVE).with(INSTANCE, instance),
        PeerMessage::About(stamp, body) => write_body(body, roster)
            .with(COOKIE, stamp.view.cookie.as_str())
            .with(INSTANCE, stamp.view.instance)
            .with(ROUND, stamp.round)
            .with(BIRTH, stamp.birth.unwrap_or(0)),
    };
    let written = written.with(field::NODE_COUNT, roster.all().len());
    match to {
        Some(node) => written.with(field::DESTINATION, roster.name(node)),
        None => written,
    }
}

fn write_body(body: &Body, roster: &Roster) -> Message {
    let listing = |kind, nodes: NodeSet| {
        Message::new(kind).with(MEMBERS, STANDARD.encode(&nodes.bits().to_le_bytes()[..BITMAP_SIZE]))
    };
    let announcement = |kind, id: &ViewId, members, has_quorum: bool| {
        listing(kind, members).with(NEW_COOKIE, id.cookie.as_str()).with(QUORUM, u8::from(has_quorum))
    };
    match body {
        Body::Offer { size } => Message::new(OFFER).with(VERSION, 0).with(SIZE, size),
        Body::Enter => Message::new(ENTER),
        Body::Witness(node) => Message::new(WITNESS).with(field::NODE, roster.name(*node)),
        Body::Change(view) => {
            let births = view.births.values().map(|born| born.cast_signed().to_be().to_string().into_bytes());
            announcement(CHANGE, &view.id, view.members(), view.has_quorum)
                .with_value(BIRTHS, Value::List(births.collect()))
        }
        Body::Leave => Message::new(LEAVE),
        Body::Lost(node) => Message::new(LOST).with(field::NODE, roster.name(*node)),
        Body::Vote => Message::new(VOTE),
        Body::Claim => Message::new(CLAIM),
        Body::Report { voters, highest } => listing(REPORT, *voters).with(HIGHEST, highest),
        Body::Verdict { id, members, has_quorum } => {
            announcement(VERDICT, id, *members, *has_quorum).with(HIGHEST, id.instance)
        }
        Body::Rival => Message::new(RIVAL).with(STATE, "CCM_STATE_JOINED"),
    }
}
