//! The events at a host's borders, in order. The checkers know nothing else, and nothing inside the cores.

use super::message::Id;
use core_types::{NodeId, RingId};
use std::cell::RefCell;
use std::fmt;
use std::rc::Rc;

/// A process on a host. No two processes ever have the same id.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Process {
    /// The node id of its host.
    pub node: NodeId,
    /// Its process id.
    pub pid: u32,
}

impl fmt::Debug for Process {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.node, self.pid)
    }
}

/// A process that joined or left, and the reported reason (`core_corosync_messages::cpg::reason`).
pub type Reason = (Process, u32);

/// An event on a host.
#[derive(Clone, Debug, PartialEq)]
pub enum HostEvent {
    /// The host starts, with or without its disk.
    Started {
        /// Whether it has the disk of its last life.
        disk: bool,
    },
    /// The host has ended.
    Ended,
    /// A ring id was written to disk.
    Stored(RingId),
    /// Services received a configuration.
    Configured {
        /// The new ring, also in a transitional configuration.
        ring: RingId,
        /// Its members.
        members: Vec<NodeId>,
        /// Whether the configuration is transitional.
        transitional: bool,
    },
    /// The sync barrier was passed.
    Activated {
        /// The hosts whose state had arrived.
        senders: Vec<NodeId>,
    },
    /// The sync has ended, and clients are served again.
    Serving,
    /// A message was accepted.
    Accepted {
        /// Its identity.
        id: Id,
        /// Number of bytes after the identity.
        length: usize,
    },
    /// A message was refused with CS_ERR_TRY_AGAIN.
    Refused(Id),
    /// A message was delivered.
    Delivered {
        /// The sender according to totem.
        from: NodeId,
        /// Its bytes.
        message: Vec<u8>,
    },
    /// Services received a quorum update.
    Quorum {
        /// Whether the partition is quorate.
        quorate: bool,
        /// The members.
        members: Vec<NodeId>,
        /// The ring.
        ring: RingId,
    },
    /// An event of a process in a group.
    Cpg(Process, Cpg),
    /// An event of the quorum device.
    Device(Device),
    /// The engine requested an action of the daemon, such as its end.
    Alarm(String),
}

/// An action of a process in a group, or an event that it received.
#[derive(Clone, Debug, PartialEq)]
pub enum Cpg {
    /// Its request to join was accepted.
    Joining {
        /// The group's number.
        group: u8,
    },
    /// Its request to leave was accepted.
    Leaving,
    /// The process ended or was disconnected.
    Gone,
    /// Its message was accepted.
    Sent {
        /// The message's identity.
        id: Id,
        /// Number of bytes after the identity.
        length: usize,
    },
    /// It received a change of the group.
    Changed {
        /// The members after the change.
        members: Vec<Process>,
        /// Processes that joined.
        joined: Vec<Reason>,
        /// Processes that left.
        left: Vec<Reason>,
    },
    /// It received a message.
    Delivered {
        /// The sender according to the daemon.
        from: Process,
        /// Its bytes.
        message: Vec<u8>,
    },
    /// It received a fragment of a large message.
    Part {
        /// The sender according to the daemon.
        from: Process,
        /// Whether this is the first fragment.
        first: bool,
        /// Whether this is the last fragment.
        last: bool,
        /// The fragment's bytes.
        bytes: Vec<u8>,
    },
}

/// A reply to a host's quorum device.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Device {
    /// The device is registered.
    Registered,
    /// The device is no longer registered.
    Unregistered,
    /// The device's poll was accepted, with or without its vote.
    Polled {
        /// Whether it cast its vote.
        cast: bool,
    },
}

/// The events of one host that were not read yet.
#[derive(Debug, Default)]
pub struct EventLog {
    events: Vec<HostEvent>,
    /// Number of further actions after which the host dies, or `None` if it does not.
    pub actions_until_crash: Option<u32>,
}

/// An event log with several owners.
pub type SharedEventLog = Rc<RefCell<EventLog>>;

impl EventLog {
    /// Counts one action of the host towards an injected crash. Returns false if the host has died, so that the action
    /// must have no effect.
    pub fn count_action(&mut self) -> bool {
        match &mut self.actions_until_crash {
            Some(0) => false,
            Some(left) => {
                *left -= 1;
                true
            }
            None => true,
        }
    }

    /// Returns whether the host has died.
    pub fn is_dead(&self) -> bool {
        self.actions_until_crash == Some(0)
    }

    /// Counts an action and records its event, unless the host has died. The event's memory does not count as the
    /// engine's.
    pub fn record(&mut self, seen: impl FnOnce() -> HostEvent) {
        if self.count_action() {
            allocation_counter::opt_out(|| self.events.push(seen()));
        }
    }

    /// Removes and returns the recorded events.
    pub fn take(&mut self) -> Vec<HostEvent> {
        std::mem::take(&mut self.events)
    }
}
