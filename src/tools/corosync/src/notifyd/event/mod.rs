//! The events that `corosync-notifyd` reports, and their form as a log line, a D-Bus signal and an SNMP trap.
//!
//! The formats are those of upstream's `tools/corosync-notifyd.c`. The program watches Corosync and does the sending.

pub(crate) mod keys;
pub(crate) mod snmp;

/// A node, with its host name or else its address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Node {
    /// The name.
    pub(crate) name: String,
    /// Corosync's node id.
    pub(crate) id: u32,
}

/// A change that the local node sees.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Event {
    /// A node has joined or left.
    Member {
        /// That node.
        node: Node,
        /// The address of its last link.
        address: String,
        /// Corosync's word: `joined` or `left`.
        status: String,
    },
    /// The partition has gained (true) or lost quorum.
    Quorum(bool),
    /// A local client has connected or disconnected.
    Client {
        /// Its connection, process id and process name.
        name: String,
        /// Whether it is connected now.
        is_connected: bool,
    },
    /// A knet link has come up or gone down.
    Link {
        /// The node at its other end.
        peer: u32,
        /// The link's number.
        link: u8,
        /// Whether it works now.
        is_up: bool,
    },
}

/// A value in a signal or trap.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Value<'a> {
    /// A string.
    Text(&'a str),
    /// A node id.
    Id(u32),
    /// A link number, which only SNMP gives a type of its own.
    Link(u8),
}

/// A value, and the number of its object in COROSYNC-MIB.
pub(crate) type Field<'a> = (u8, Value<'a>);

/// The numbers below `corosyncObjects`.
mod object {
    pub(crate) const NODE_NAME: u8 = 1;
    pub(crate) const NODE_ID: u8 = 2;
    pub(crate) const NODE_STATUS: u8 = 3;
    pub(crate) const NODE_ADDRESS: u8 = 4;
    pub(crate) const LOCAL_NODE_ID: u8 = 5;
    pub(crate) const QUORUM_STATUS: u8 = 21;
    pub(crate) const CLIENT_NAME: u8 = 40;
    pub(crate) const CLIENT_STATUS: u8 = 41;
    pub(crate) const LINK: u8 = 60;
    pub(crate) const LINK_STATUS: u8 = 61;
}

impl Event {
    fn status(&self) -> &str {
        match self {
            Event::Member { status, .. } => status,
            Event::Quorum(true) => "quorate",
            Event::Quorum(false) => "not quorate",
            Event::Client { is_connected: true, .. } => "connected",
            Event::Link { is_up: true, .. } => "operational",
            Event::Client { .. } | Event::Link { .. } => "disconnected",
        }
    }

    /// Returns the node that a report begins with.
    fn subject<'a>(&'a self, local: &'a Node) -> &'a Node {
        if let Event::Member { node, .. } = self { node } else { local }
    }

    /// Returns the line for the log.
    #[must_use]
    pub(crate) fn log_line(&self, local: &Node) -> String {
        let status = self.status();
        let news = match self {
            Event::Member { address, .. } => format!("ip:{address} {status}"),
            Event::Quorum(true) => format!("is now {status}"),
            Event::Quorum(false) => "has lost quorum".to_owned(),
            Event::Client { name, is_connected: true } => format!("{name} is now {status} to corosync"),
            Event::Client { name, is_connected: false } => format!("{name} is now {status} from corosync"),
            Event::Link { peer, link, .. } => format!("link {link} to node {peer} is now {status}"),
        };

        let Node { name, id } = self.subject(local);
        format!("{name}[{id}] {news}")
    }

    /// Returns the name of the D-Bus signal. Upstream uses that of the quorum for links too, so listeners go by the arguments.
    #[must_use]
    pub(crate) fn signal_name(&self) -> &'static str {
        match self {
            Event::Member { .. } => "NodeStateChange",
            Event::Client { .. } => "ConnectionStateChange",
            Event::Quorum(_) | Event::Link { .. } => "QuorumStateChange",
        }
    }

    /// Returns the arguments of the signal, which are also the variables of the trap.
    #[must_use]
    pub(crate) fn fields<'a>(&'a self, local: &'a Node) -> Vec<Field<'a>> {
        let subject = self.subject(local);
        let node = (object::NODE_NAME, Value::Text(&subject.name));
        let id = (object::NODE_ID, Value::Id(subject.id));
        let status = Value::Text(self.status());

        match self {
            Event::Member { address, .. } => {
                vec![node, id, (object::NODE_ADDRESS, Value::Text(address)), (object::NODE_STATUS, status)]
            }
            Event::Quorum(_) => vec![node, id, (object::QUORUM_STATUS, status)],
            Event::Client { name, .. } => {
                vec![node, id, (object::CLIENT_NAME, Value::Text(name)), (object::CLIENT_STATUS, status)]
            }
            Event::Link { peer, link, .. } => vec![
                node,
                (object::LOCAL_NODE_ID, Value::Id(local.id)),
                (object::NODE_ID, Value::Id(*peer)),
                (object::LINK, Value::Link(*link)),
                (object::LINK_STATUS, status),
            ],
        }
    }
}
