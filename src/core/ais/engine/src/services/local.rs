//! The part of the services that differs between nodes. Nothing in it may influence the replicated state.

use crate::services::ids::{Caller, Key, Owner, require};
use crate::services::removals::Removals;
use crate::services::subscribers::{Delivery, Subscribers};
use crate::services::tracking::Tracking;
use core_ais_messages::limits::BACKLOG_MAX;
use core_ais_messages::{Error, Event, Handle, Name, Outcome, SessionId, amf, lck};

/// An effect on this node.
#[derive(Debug)]
pub enum Output {
    /// A call has ended.
    Answer(Caller, Outcome),
    /// A session gets a callback.
    Event(SessionId, Event),
    /// A session gets an event of a channel.
    Deliver(SessionId, Delivery),
    /// The waiting callbacks from a source are obsolete.
    Withdraw(SessionId, Source),
    /// A session has lost a lock that it has not released.
    Revoke(SessionId),
    /// A command for a component has its place in the order.
    Command(Caller, Name, amf::Command),
    /// An error of a component was reported (true) or cleared.
    Report(Name, bool),
    /// A line for the log, about the normal course of things.
    Notice(String),
    /// A line for the log, about a loss or a fault.
    Warning(String),
}

/// A source of callbacks that has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    /// A subscription. [`Local::resubscribe`] tells whether another one wants its events.
    Subscription(Handle, u32),
    /// A channel handle.
    Channel(Handle),
    /// A queue handle.
    Queue(Handle),
    /// A lock.
    Lock(lck::LockId),
}

/// This node's subscribers and trackers, and the effects that wait to be taken. Effects on other nodes are dropped.
#[derive(Default)]
pub struct Local {
    node: u32,
    outputs: Vec<Output>,
    /// Bytes of sections in `outputs`.
    read_bytes: usize,
    pub(crate) subscribers: Subscribers,
    pub(crate) removals: Removals,
    pub(crate) queue_groups: Tracking<Name, Name>,
    pub(crate) protection_groups: Tracking<u32, amf::Member>,
}

impl Local {
    /// Returns the empty part of a node.
    pub fn new(node: u32) -> Local {
        Local { node, ..Local::default() }
    }

    /// Returns the node's id.
    pub fn node(&self) -> u32 {
        self.node
    }

    /// Adds an effect.
    pub fn push(&mut self, output: Output) {
        self.outputs.push(output);
    }

    /// Takes the effects, oldest first.
    pub fn take_outputs(&mut self) -> Vec<Output> {
        self.read_bytes = 0;
        std::mem::take(&mut self.outputs)
    }

    /// Calls `step`, and takes the effects that it has added.
    pub(crate) fn capture<T>(&mut self, step: impl FnOnce(&mut Local) -> T) -> (T, Vec<Output>) {
        let earlier = self.outputs.len();
        let result = step(self);
        (result, self.outputs.split_off(earlier))
    }

    /// Moves a delivery to a subscription that still exists. Returns false if none matches.
    pub fn resubscribe(&self, session: SessionId, delivery: &mut Delivery) -> bool {
        let key = Key { owner: Owner { node: self.node, session }, handle: delivery.handle };
        let Some(subscription) = self.subscribers.find(key, &delivery.event) else { return false };
        delivery.subscription = subscription;
        true
    }

    /// Accounts for the data of a read. `TryAgain` if too many large reads come at once.
    pub(crate) fn reserve(&mut self, bytes: usize) -> Result<(), Error> {
        require(self.read_bytes + bytes <= BACKLOG_MAX, Error::TryAgain)?;
        self.read_bytes += bytes;
        Ok(())
    }

    /// Adds an effect if it is meant for this node.
    pub(crate) fn push_for(&mut self, node: u32, output: Output) {
        if node == self.node {
            self.push(output);
        }
    }

    pub(crate) fn answer(&mut self, caller: Caller, outcome: Outcome) {
        self.push_for(caller.node, Output::Answer(caller, outcome));
    }

    pub(crate) fn notify(&mut self, owner: Owner, event: Event) {
        self.push_for(owner.node, Output::Event(owner.session, event));
    }

    pub(crate) fn withdraw(&mut self, owner: Owner, source: Source) {
        self.push_for(owner.node, Output::Withdraw(owner.session, source));
    }
}
