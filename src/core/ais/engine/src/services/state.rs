//! The replicated state of all services, the operations on it, and the way in which the states of partitions are combined.

use crate::services::amf::{Components, Presence};
use crate::services::ckpt::Checkpoints;
use crate::services::evt::Channels;
use crate::services::ids::{Caller, Owner, Stamp};
use crate::services::lck::Locks;
use crate::services::local::{Local, Output};
use crate::services::msg::Queues;
use crate::services::removals::Removal;
use borsh::{BorshDeserialize, BorshSerialize};
use core_ais_messages::{CallId, Error, Handle, Name, Reply, Request, SessionId, Time, amf, lck, msg};
use std::collections::BTreeSet;

/// A step that all nodes take in the same order. Sessions and components are those of the sender's node.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Operation {
    /// A program's request.
    Call(SessionId, CallId, Request),
    /// A call's time is up. The order decides whether it has got its lock or message before.
    TimeOut(SessionId, CallId, Wait),
    /// A call is done, now that the sender's earlier operations are.
    Confirm(SessionId, CallId),
    /// A session has ended.
    Close(SessionId),
    /// A component has changed.
    Announce {
        /// Its name.
        component: Name,
        /// Its CSI.
        csi: Name,
        /// Its new condition.
        presence: Presence,
    },
    /// Something has expired by the sender's clocks.
    Expire,
}

/// What a call can wait for in the replicated state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Wait {
    /// A lock.
    Lock(Handle, lck::LockId),
    /// A message in a queue.
    Message(Handle),
    /// A reply to a message.
    Reply,
}

impl Wait {
    /// Returns what a request can wait for.
    pub fn of(request: &Request) -> Option<Wait> {
        match *request {
            Request::Lck(lck::Request::Lock { handle, lock, .. }) => Some(Wait::Lock(handle, lock)),
            Request::Msg(msg::Request::Get { handle, .. }) => Some(Wait::Message(handle)),
            Request::Msg(msg::Request::SendReceive { .. }) => Some(Wait::Reply),
            _ => None,
        }
    }
}

/// Nodes that come into a new membership with the same state.
#[derive(Default)]
pub struct Side {
    /// Their state.
    pub state: State,
    /// Their ids.
    pub nodes: BTreeSet<u32>,
    /// The current time on their clocks.
    pub now: Stamp,
}

/// What all members of a new membership agree on, beside their states.
pub(crate) struct Terms {
    pub(crate) members: BTreeSet<u32>,
    pub(crate) is_quorate: bool,
    /// Whether a lost node keeps its locks until [`State::release_locks`].
    pub(crate) keeps_lost_locks: bool,
    /// What programs have removed on the winning side.
    pub(crate) removals: BTreeSet<Removal>,
}

impl Side {
    /// Closes what other nodes had open. Those that still run bring their handles with their own side.
    fn drop_other_nodes(&mut self, keeps_locks: impl Fn(u32) -> bool, local: &mut Local) {
        let State { checkpoints, channels, locks, queues, components } = &mut self.state;
        locks.suspend();
        components.keep_nodes(&self.nodes);
        let owners = checkpoints.owners().chain(channels.owners()).chain(locks.owners()).chain(queues.owners());
        let gone: BTreeSet<Owner> = owners.filter(|owner| !self.nodes.contains(&owner.node)).collect();
        // what another side remembers of this node's sessions is out of date, and must not reach them
        let local = if self.nodes.contains(&local.node()) { local } else { &mut Local::default() };
        for owner in gone {
            if keeps_locks(owner.node) {
                self.state.locks.keep_held(owner, self.now, local);
                self.state.close_all_but_locks(owner, self.now, local);
            } else {
                self.state.close_owner(owner, self.now, local);
            }
        }
    }
}

/// The state that all nodes of a partition share. Equal states have equal encodings.
#[derive(Default, BorshSerialize, BorshDeserialize)]
pub struct State {
    checkpoints: Checkpoints,
    channels: Channels,
    locks: Locks,
    queues: Queues,
    components: Components,
}

impl State {
    /// Applies an operation that `node` has sent at the time `now`.
    pub fn apply(&mut self, node: u32, operation: Operation, now: Stamp, local: &mut Local) {
        match operation {
            Operation::Call(session, call, request) => {
                let caller = Caller { node, session, call };
                if let Some(outcome) = self.call(caller, request, now, local).transpose() {
                    local.answer(caller, outcome);
                }
            }
            Operation::TimeOut(session, call, wait) => {
                let caller = Caller { node, session, call };
                match wait {
                    Wait::Lock(handle, lock) => self.locks.time_out(caller.key(handle), lock, local),
                    Wait::Message(handle) => self.queues.time_out_get(caller, handle, local),
                    Wait::Reply => self.queues.time_out_reply(caller, local),
                }
            }
            Operation::Confirm(session, call) => local.answer(Caller { node, session, call }, Ok(Reply::Done)),
            Operation::Close(session) => self.close_owner(Owner { node, session }, now, local),
            Operation::Announce { component, csi, presence } => {
                self.components.announce(node, component, &csi, presence, local);
            }
            Operation::Expire => {
                self.checkpoints.expire(now);
                self.channels.expire(now);
                self.queues.expire(now, local);
            }
        }
    }

    /// Carries out a request. Returns `None` if it is answered separately.
    fn call(
        &mut self,
        caller: Caller,
        request: Request,
        now: Stamp,
        local: &mut Local,
    ) -> Result<Option<Reply>, Error> {
        match request {
            Request::Ckpt(request) => self.checkpoints.apply(caller, request, now, local).map(Some),
            Request::Evt(request) => self.channels.apply(caller, request, now, local).map(Some),
            Request::Lck(request) => self.locks.apply(caller, request, now, local),
            Request::Msg(request) => self.queues.apply(caller, request, now, local),
            Request::Amf(amf::Request::Cluster(request)) => self.components.apply(caller, request, local).map(Some),
            Request::Amf(amf::Request::Component(name, amf::Operation::Command(command))) => {
                local.push_for(caller.node, Output::Command(caller, name, command));
                Ok(None)
            }
            // the caller's node answers these by itself
            Request::NextEvent | Request::Finalize | Request::Clm(_) | Request::Amf(_) => Err(Error::MessageError),
        }
    }

    fn close_owner(&mut self, owner: Owner, now: Stamp, local: &mut Local) {
        self.locks.close_owner(owner, now, local);
        self.close_all_but_locks(owner, now, local);
    }

    fn close_all_but_locks(&mut self, owner: Owner, now: Stamp, local: &mut Local) {
        if owner.node == local.node() {
            local.queue_groups.close_session(owner.session);
            local.protection_groups.close_session(owner.session);
        }
        self.checkpoints.close_owner(owner, now);
        self.channels.close_owner(owner, now, local);
        self.queues.close_owner(owner, now, local);
    }

    /// Returns the node and the number of each session that holds locks.
    pub(crate) fn lock_holders(&self) -> impl Iterator<Item = (u32, SessionId)> {
        self.locks.holders().into_iter().map(|owner| (owner.node, owner.session))
    }

    /// Releases the locks of a lost node.
    pub(crate) fn release_locks(&mut self, node: u32, local: &mut Local) {
        // no lock resource has a retention time that the clock could start
        self.locks.release_node(node, Stamp::default(), local);
    }

    /// Returns the time on each clock at which [`Operation::Expire`] is due.
    pub fn next_expiry(&self) -> Stamp {
        let Stamp { steady, wall } = self.checkpoints.next_expiry();
        Stamp { steady: steady.min(self.channels.next_expiry()).min(self.queues.next_expiry()), wall }
    }

    /// Returns the state of a new membership. Earlier sides win over later ones, and the first one's clock goes on.
    pub(crate) fn combine(sides: Vec<Side>, terms: &Terms, local: &mut Local) -> State {
        let Terms { members, is_quorate, keeps_lost_locks, removals } = terms;
        let mut sides = sides.into_iter();
        let mut winner = sides.next().unwrap_or_default();
        winner.drop_other_nodes(|node| *keeps_lost_locks && !members.contains(&node), local);
        let Side { mut state, now, .. } = winner;
        for mut loser in sides {
            loser.drop_other_nodes(|_| false, local);
            let lag: Time = now.steady.saturating_sub(loser.now.steady);
            state.checkpoints.merge(loser.state.checkpoints, lag, removals, local);
            state.channels.merge(loser.state.channels, lag, removals, local);
            state.locks.merge(loser.state.locks, members, now, local);
            state.queues.merge(loser.state.queues, now, local);
            state.components.merge(loser.state.components);
        }
        state.channels.expire(now);
        state.channels.resume(local);
        state.locks.resume(*is_quorate, members, now, local);
        state.queues.resume(*is_quorate, local);
        state.components.resume(local);
        state
    }

    pub(crate) fn components(&self) -> &Components {
        &self.components
    }
}
