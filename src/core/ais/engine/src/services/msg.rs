//! Message queues, their groups, and the senders that wait for replies.
//!
//! Counterpart: `services/msg.c`. Without quorum, queues can only be closed, so that no message is received on two sides.

use crate::services::directory::{Directory, Id};
use crate::services::ids::{Caller, Key, Owner, Serial, Stamp, require};
use crate::services::local::{Local, Output};
use crate::services::queue::{Queue, cost};
use crate::services::tracking::unchanged;
use borsh::{BorshDeserialize, BorshSerialize};
use core_ais_messages::limits::{GROUP_MEMBERS_MAX, GROUPS_MAX, MESSAGE_MAX, PRIORITY_AREA_MAX};
use core_ais_messages::msg::{self, Attributes, GroupRequest, Message, Options, PRIORITIES, Policy, Received, Request};
use core_ais_messages::{CallId, Error, Event, Handle, Name, Outcome, Reply, Time};
use std::cmp::Reverse;
use std::collections::{BTreeMap, VecDeque};

#[derive(BorshSerialize, BorshDeserialize)]
struct Group {
    policy: Policy,
    /// The queue whose turn it is comes first.
    queues: VecDeque<Name>,
}

impl Group {
    fn members(&self) -> BTreeMap<Name, Name> {
        self.queues.iter().map(|name| (name.clone(), name.clone())).collect()
    }

    fn remove(&mut self, queue: &Name) -> Option<Name> {
        self.queues.remove(self.queues.iter().position(|name| name == queue)?)
    }

    /// Chooses the queues for a message from a node, among those that have room for it.
    fn choose(&mut self, directory: &Directory<Queue, ()>, message: &Message, node: u32) -> Result<Vec<Id>, Error> {
        require(!self.queues.is_empty(), Error::QueueNotAvailable)?;
        let mut candidates = self.queues.iter().enumerate().filter_map(|(turn, name)| {
            let id = directory.find(name).ok()?;
            Some((turn, id, directory.get(id).ok()?.space_after(message)?))
        });
        // open on this node, open on another, closed
        let distance = |id| Reverse(directory.users(id).next().map(|user| user.owner.node == node));
        let chosen = match self.policy {
            Policy::RoundRobin => candidates.next(),
            Policy::LocalRoundRobin => candidates.min_by_key(|(_, id, _)| distance(*id)),
            Policy::LocalBestQueue => candidates.min_by_key(|(_, id, space)| (distance(*id), Reverse(*space))),
            Policy::Broadcast => {
                let all: Vec<Id> = candidates.map(|(_, id, _)| id).collect();
                return require(!all.is_empty(), Error::QueueFull).map(|()| all);
            }
        };
        let (turn, id, _) = chosen.ok_or(Error::QueueFull)?;
        let served = self.queues.remove(turn);
        self.queues.extend(served);
        Ok(vec![id])
    }

    fn notify_trackers(&self, name: &Name, local: &mut Local) {
        for (session, queues) in local.queue_groups.update(name, self.members()) {
            let group = Ok(msg::Group { policy: self.policy, queues });
            local.push(Output::Event(
                session,
                Event::QueueGroup { name: name.clone(), group, members: self.queues.len() as u32 },
            ));
        }
    }
}

/// The senders that wait for a reply.
#[derive(Default, BorshSerialize, BorshDeserialize)]
struct Senders {
    /// Each call with the size of its buffer.
    by_id: BTreeMap<u64, (Caller, Option<u64>)>,
    by_call: BTreeMap<Caller, u64>,
}

impl Senders {
    fn add(&mut self, id: u64, caller: Caller, room: Option<u64>) {
        self.by_id.insert(id, (caller, room));
        self.by_call.insert(caller, id);
    }

    fn end_wait(&mut self, caller: Caller, outcome: Outcome, local: &mut Local) {
        if let Some(id) = self.by_call.remove(&caller) {
            self.by_id.remove(&id);
            local.answer(caller, outcome);
        }
    }
}

fn check(message: &Message) -> Result<(), Error> {
    require(usize::from(message.priority) < PRIORITIES, Error::InvalidParam)?;
    require(message.data.len() <= MESSAGE_MAX, Error::TooBig)
}

/// All queues and groups.
#[derive(Default, BorshSerialize, BorshDeserialize)]
pub(crate) struct Queues {
    directory: Directory<Queue, ()>,
    groups: BTreeMap<Name, Group>,
    senders: Senders,
    sender_ids: Serial,
    is_quorate: bool,
}

impl Queues {
    /// Carries out a request. Returns `None` if it is answered separately.
    pub(crate) fn apply(
        &mut self,
        caller: Caller,
        request: Request,
        now: Stamp,
        local: &mut Local,
    ) -> Result<Option<Reply>, Error> {
        require(self.is_quorate || matches!(request, Request::Close(_)), Error::TryAgain)?;
        let queue_of = |handle| self.directory.resolve(caller.key(handle)).map(|(id, ())| id);
        let stamped = |message, sender| Received { message, send_time: now.wall, sender };
        match request {
            Request::Open { handle, name, options } => self.open(caller.key(handle), name, options, local)?,
            Request::Close(handle) => {
                queue_of(handle)?;
                self.close(caller.key(handle), now, local);
            }
            Request::Unlink(name) => {
                self.directory.unlink(&name)?;
                self.leave_groups(&name, local);
            }
            Request::Status(name) => {
                return Ok(Some(Reply::Queue(self.directory.get(self.directory.find(&name)?)?.status())));
            }
            Request::SetRetention(handle, retention) => {
                let id = queue_of(handle)?;
                require(self.directory.is_linked(id), Error::BadOperation)?;
                self.directory.edit(id, |queue| queue.set_retention(retention))?;
            }
            Request::SetThresholds(handle, new) => {
                self.directory.edit(queue_of(handle)?, |queue| queue.set_thresholds(new))?;
            }
            Request::Thresholds(handle) => {
                return Ok(Some(Reply::Thresholds(self.directory.get(queue_of(handle)?)?.thresholds())));
            }
            Request::Group(name, request) => return self.apply_to_group(caller, name, request, local).map(Some),
            Request::Send { to, message } => self.send(caller.node, &to, stamped(message, 0), local)?,
            Request::Get { handle, room } => {
                self.directory.update(queue_of(handle)?, |queue| queue.get(caller, room, local));
                return Ok(None);
            }
            Request::Cancel(handle) => {
                let id = queue_of(handle)?;
                require(self.directory.get(id)?.has_getters(), Error::NotExist)?;
                self.directory.update(id, |queue| queue.end_waits(Error::Interrupt, local));
            }
            Request::SendReceive { to, message, room } => {
                let id = self.sender_ids.issue(caller.node);
                self.send(caller.node, &to, stamped(message, id), local)?;
                self.senders.add(id, caller, room);
                return Ok(None);
            }
            Request::Reply { sender, message } => {
                require(message.data.len() <= MESSAGE_MAX, Error::TooBig)?;
                let (sender, room) = *self.senders.by_id.get(&sender).ok_or(Error::NotExist)?;
                require(room.is_none_or(|room| message.data.len() as u64 <= room), Error::NoSpace)?;
                self.senders.end_wait(sender, Ok(Reply::Message(stamped(message, 0))), local);
            }
        }
        Ok(Some(Reply::Done))
    }

    fn open(&mut self, key: Key, name: Name, options: Options, local: &mut Local) -> Result<(), Error> {
        if let Ok(id) = self.directory.find(&name) {
            require(self.directory.users(id).next().is_none(), Error::Busy)?;
            let found = self.directory.get(id)?.status().attributes;
            require(
                options.create.is_none_or(|wanted| found == Attributes { retention: found.retention, ..wanted }),
                Error::Exist,
            )?;
        }
        require(
            options.create.iter().flat_map(|wanted| wanted.sizes).all(|size| size <= PRIORITY_AREA_MAX as u64),
            Error::TooBig,
        )?;
        let id = self.directory.open(key, (), name, options.create.map(Queue::new))?;
        self.directory.update(id, |queue| queue.open(key, options, local));
        Ok(())
    }

    fn close(&mut self, key: Key, now: Stamp, local: &mut Local) {
        let Ok((id, ())) = self.directory.resolve(key) else { return };
        self.directory.update(id, |queue| queue.close(now.wall, local));
        if let Some(name) = self.directory.close(key, now) {
            self.leave_groups(&name, local);
        }
    }

    fn send(&mut self, node: u32, to: &Name, sent: Received, local: &mut Local) -> Result<(), Error> {
        check(&sent.message)?;
        let queues = match self.groups.get_mut(to) {
            Some(group) => group.choose(&self.directory, &sent.message, node)?,
            None => vec![self.directory.find(to)?],
        };
        require(cost(&sent.message).saturating_mul(queues.len()) <= self.directory.room(), Error::NoResources)?;
        for (copy, id) in std::iter::repeat_n(sent, queues.len()).zip(queues) {
            self.directory.edit(id, |queue| queue.put(copy, local))?;
        }
        Ok(())
    }

    fn apply_to_group(&mut self, caller: Caller, name: Name, request: GroupRequest, local: &mut Local) -> Outcome {
        match (request, self.groups.get_mut(&name)) {
            (GroupRequest::Create(_), Some(_)) => return Err(Error::Exist),
            (GroupRequest::Create(policy), None) => {
                require(self.groups.len() < GROUPS_MAX, Error::NoResources)?;
                self.groups.insert(name.clone(), Group { policy, queues: VecDeque::new() });
            }
            (_, None) => return Err(Error::NotExist),
            (GroupRequest::Insert(queue), Some(group)) => {
                self.directory.find(&queue)?;
                require(!group.queues.contains(&queue), Error::Exist)?;
                require(group.queues.len() < GROUP_MEMBERS_MAX, Error::NoResources)?;
                group.queues.push_back(queue);
            }
            (GroupRequest::Remove(queue), Some(group)) => drop(group.remove(&queue).ok_or(Error::NotExist)?),
            (GroupRequest::Delete, _) => drop(self.groups.remove(&name)),
            _ if caller.node != local.node() => {}
            (GroupRequest::Track(track), Some(group)) => {
                let current = msg::Group { policy: group.policy, queues: unchanged(&group.members()) };
                local.queue_groups.start(name.clone(), group.members(), caller.session, track.updates);
                if track.current_as_event {
                    let members = group.queues.len() as u32;
                    local.notify(caller.owner(), Event::QueueGroup { name, group: Ok(current.clone()), members });
                }
                return Ok(Reply::QueueGroup(current));
            }
            (GroupRequest::TrackStop, _) => local.queue_groups.stop(&name, caller.session)?,
        }
        self.notify_trackers(&name, local);
        Ok(Reply::Done)
    }

    fn notify_trackers(&self, name: &Name, local: &mut Local) {
        if let Some(group) = self.groups.get(name) {
            group.notify_trackers(name, local);
            return;
        }
        for session in local.queue_groups.remove(name) {
            local.push(Output::Event(
                session,
                Event::QueueGroup { name: name.clone(), group: Err(Error::NotExist), members: 0 },
            ));
        }
    }

    fn leave_groups(&mut self, queue: &Name, local: &mut Local) {
        for (name, group) in &mut self.groups {
            if group.remove(queue).is_some() {
                group.notify_trackers(name, local);
            }
        }
    }

    /// Ends the wait for a message with `Timeout`, unless it has ended already.
    pub(crate) fn time_out_get(&mut self, caller: Caller, handle: Handle, local: &mut Local) {
        if let Ok((id, ())) = self.directory.resolve(caller.key(handle)) {
            self.directory.update(id, |queue| queue.time_out(caller, local));
        }
    }

    /// The same for a reply.
    pub(crate) fn time_out_reply(&mut self, caller: Caller, local: &mut Local) {
        self.senders.end_wait(caller, Err(Error::Timeout), local);
    }

    pub(crate) fn owners(&self) -> impl Iterator<Item = Owner> {
        self.directory.owners().chain(self.senders.by_call.keys().map(|caller| caller.owner()))
    }

    pub(crate) fn close_owner(&mut self, owner: Owner, now: Stamp, local: &mut Local) {
        for key in self.directory.handles_of(owner) {
            self.close(key, now, local);
        }
        let caller = |call| Caller { node: owner.node, session: owner.session, call };
        while let Some((&sender, _)) = self.senders.by_call.range(caller(0)..=caller(CallId::MAX)).next() {
            self.senders.end_wait(sender, Err(Error::BadHandle), local);
        }
    }

    pub(crate) fn next_expiry(&self) -> Time {
        self.directory.next_end()
    }

    pub(crate) fn expire(&mut self, now: Stamp, local: &mut Local) {
        for name in self.directory.remove_ended(now) {
            self.leave_groups(&name, local);
        }
    }

    /// Drops the loser's queues, because this side may have delivered the same messages. Its handles lead to our queues
    /// of the same names.
    pub(crate) fn merge(&mut self, mut loser: Queues, now: Stamp, local: &mut Local) {
        self.sender_ids.merge(&loser.sender_ids);
        let handles: Vec<_> =
            loser.directory.named_handles().map(|(key, name, queue)| (key, name.clone(), queue.reopening())).collect();
        let mut dropped = 0;
        loser.directory.update_all(|queue| {
            dropped += queue.count();
            queue.end_waits(Error::TryAgain, local);
            queue.close(now.wall, local);
        });
        for (key, name, options) in handles {
            let _ignored = self.open(key, name, options, local); // if the queue is busy or gone, the handle is invalid
        }
        for sender in loser.senders.by_call.into_keys() {
            local.answer(sender, Err(Error::QueueNotAvailable));
        }
        if dropped > 0 {
            local.push(Output::Warning(format!(
                "Merge: the losing side's queues are dropped; messages in them: {dropped}"
            )));
        }
    }

    /// Continues in a new membership.
    pub(crate) fn resume(&mut self, is_quorate: bool, local: &mut Local) {
        self.is_quorate = is_quorate;
        if !is_quorate {
            self.directory.update_all(|queue| queue.end_waits(Error::TryAgain, local));
        }
        for name in local.queue_groups.groups() {
            self.notify_trackers(&name, local);
        }
    }
}
