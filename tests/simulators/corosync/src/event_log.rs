//! The events at a host's borders, in order. The checkers know nothing else, and nothing inside the cores.

use super::message::Id;
use core_types::{NodeId, RingId};
use std::cell::RefCell;
use std::rc::Rc;

pub use ring_judge::{Event, Process, Reason};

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
    Cpg(Process, Event),
    /// A process in a group received a fragment of a large message.
    Fragment(Process, Fragment),
    /// An event of the quorum device.
    Device(Device),
    /// The engine requested an action of the daemon, such as its end.
    Alarm(String),
}

/// A fragment of a large message in a group.
#[derive(Clone, Debug, PartialEq)]
pub struct Fragment {
    /// The sender according to the daemon.
    pub from: Process,
    /// Whether this is the first fragment.
    pub is_first: bool,
    /// Whether this is the last fragment.
    pub is_last: bool,
    /// The fragment's bytes.
    pub bytes: Vec<u8>,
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
