//! What a process does and sees.

use core_types::NodeId;
use std::fmt;

/// A process on a node. No two processes ever have the same id.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Process {
    /// The id of its node.
    pub node: NodeId,
    /// Its process id.
    pub pid: u32,
}

impl fmt::Debug for Process {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.node, self.pid)
    }
}

/// A message's identity.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Message {
    /// The process that sent it.
    pub from: Process,
    /// Its number, which increases over all of the sender's connections.
    pub number: u64,
}

impl fmt::Debug for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}#{}", self.from, self.number)
    }
}

/// A message's content.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Body {
    /// The length in bytes.
    pub length: usize,
    /// A hash of the bytes.
    pub hash: u64,
}

impl Body {
    /// Returns whether a message with this body that carries `carried` can have the number `number`. A message that is shorter
    /// than a number carries only the number's low bytes.
    #[must_use]
    pub fn can_be(self, carried: u64, number: u64) -> bool {
        let mask = if self.is_short() { (1 << (8 * self.length)) - 1 } else { u64::MAX };
        number & mask == carried
    }

    pub(crate) fn is_short(self) -> bool {
        self.length < size_of::<u64>()
    }
}

/// A ring's id. Later rings are greater.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ring {
    /// The sequence number.
    pub seq: u64,
    /// The node that formed the ring.
    pub representative: NodeId,
    /// The number of disks that this node had lost by then. Only the disk keeps ring ids unique.
    pub disks_lost: u32,
}

impl fmt::Debug for Ring {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:x}.{:x}", self.representative.0, self.seq)
    }
}

/// A process that joined or left, and the reason (`cpg_reason_t`).
pub type Reason = (Process, u32);

/// `CPG_REASON_JOIN`
pub(crate) const JOIN: u32 = 1;
/// `CPG_REASON_LEAVE`
pub(crate) const LEAVE: u32 = 2;
/// `CPG_REASON_NODEDOWN`
pub(crate) const NODE_DOWN: u32 = 3;

/// A change of a group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    /// All members after the change.
    pub members: Vec<Process>,
    /// The processes that left.
    pub left: Vec<Reason>,
    /// The processes that joined.
    pub joined: Vec<Reason>,
}

impl Change {
    /// Returns the processes that have just asked to join. The others in `joined` were members in another partition.
    pub fn newcomers(&self) -> impl Iterator<Item = Process> {
        self.joined.iter().filter(|(_, reason)| *reason == JOIN).map(|(process, _)| *process)
    }
}

/// A report of the quorum service.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Quorum {
    /// Whether this partition is quorate.
    pub is_quorate: bool,
    /// The ring that this refers to.
    pub ring: Ring,
    /// The ring's nodes, sorted.
    pub nodes: Vec<NodeId>,
}

/// An action of a process, or something that it receives.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// It is connected, and requests to join.
    Joining {
        /// Its group's number. `None` stands for a service in the daemon, which receives directly from totem.
        group: Option<u8>,
        /// Whether its daemon is upstream's, which has two exemptions: it does not report every member that was away after an
        /// interrupted sync, and it delivers messages until `cpg_leave()` returns.
        is_upstream: bool,
    },
    /// It requests to leave.
    Leaving,
    /// It has ended, or lost its connection.
    Gone,
    /// It sends a message.
    Sending {
        /// The message's number.
        number: u64,
        /// Its content.
        body: Body,
        /// Whether the daemon has accepted it already. Otherwise, [`Event::Accepted`] may follow.
        is_accepted: bool,
    },
    /// The daemon has accepted the message with this number.
    Accepted(u64),
    /// It receives a message.
    Delivered {
        /// The sender according to the daemon.
        from: Process,
        /// The number that the message carries; see [`Body::can_be`].
        number: u64,
        /// Its content.
        body: Body,
    },
    /// Its group has changed.
    Changed(Change),
    /// Its node is in a new ring with these nodes, which are sorted.
    Ring(Ring, Vec<NodeId>),
    /// It receives a report about quorum.
    Quorum(Quorum),
}
