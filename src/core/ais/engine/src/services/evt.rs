//! Event channels and their retained events. Subscriptions are known only to their node.
//!
//! Counterpart: `services/evt.c`.

use crate::services::directory::{Content, Directory, Schedule};
use crate::services::ids::{Caller, Key, Owner, Serial, Stamp, postpone, require};
use crate::services::local::{Local, Output, Source};
use crate::services::removals::Removal;
use borsh::{BorshDeserialize, BorshSerialize};
use core_ais_messages::evt::{self, Access, EventId, LOWEST_PRIORITY, Published, Request};
use core_ais_messages::limits::{EVENT_BYTES_MAX, EVENT_DATA_MAX, OVERHEAD, PATTERN_MAX, PATTERNS_MAX};
use core_ais_messages::{Error, Outcome, Reply, TIME_END, Time};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// The greatest id that the specification reserves.
const RESERVED_ID_MAX: EventId = 1000;

#[derive(BorshSerialize, BorshDeserialize)]
struct Retained {
    event: Rc<Published>,
    end: Time,
}

impl Retained {
    fn size(&self) -> usize {
        let evt::Content { patterns, publisher, data, .. } = &self.event.content;
        OVERHEAD * (1 + patterns.len())
            + patterns.iter().map(Vec::len).sum::<usize>()
            + publisher.as_bytes().len()
            + data.len()
    }
}

#[derive(Default, BorshSerialize, BorshDeserialize)]
struct Channel {
    retained: BTreeMap<EventId, Retained>,
    ends: Schedule<EventId>,
    bytes: usize,
}

impl Content for Channel {
    const KIND: &str = "channel";
    const CAPACITY: usize = EVENT_BYTES_MAX;

    fn retention(&self) -> Time {
        TIME_END
    }

    fn size(&self) -> usize {
        self.bytes
    }

    fn next_expiry(&self) -> Time {
        self.ends.next()
    }
}

impl Channel {
    /// Keeps an event, unless it is there already, and takes its size from `room`.
    fn retain(&mut self, new: Retained, room: &mut usize) -> Result<(), Error> {
        let id = new.event.id;
        if !self.retained.contains_key(&id) {
            *room = room.checked_sub(new.size()).ok_or(Error::NoResources)?;
            self.bytes = self.bytes.saturating_add(new.size());
            self.ends.change(&id, TIME_END, new.end);
            self.retained.insert(id, new);
        }
        Ok(())
    }

    fn remove(&mut self, id: EventId) -> Option<()> {
        let old = self.retained.remove(&id)?;
        self.bytes = self.bytes.saturating_sub(old.size());
        self.ends.change(&id, old.end, TIME_END);
        Some(())
    }

    fn remove_cleared(&mut self, removals: &BTreeSet<Removal>) {
        let is_cleared = |id: &EventId| removals.contains(&Removal::Event(*id));
        for id in self.retained.keys().copied().filter(is_cleared).collect::<Vec<_>>() {
            self.remove(id);
        }
    }

    fn expire(&mut self, now: Time) {
        for id in self.ends.take_due(now) {
            self.remove(id);
        }
    }

    fn postpone(&mut self, by: Time) {
        for (id, retained) in &mut self.retained {
            let end = postpone(retained.end, by);
            self.ends.change(id, std::mem::replace(&mut retained.end, end), end);
        }
    }

    fn offer(&self, key: Key, event: &Rc<Published>, local: &mut Local) {
        if let Some(delivery) = local.subscribers.offer(key, event, &self.retained) {
            local.push(Output::Deliver(key.owner.session, delivery));
        }
    }
}

/// All channels.
#[derive(Default, BorshSerialize, BorshDeserialize)]
pub(crate) struct Channels {
    directory: Directory<Channel, Access>,
    ids: Serial,
}

impl Channels {
    pub(crate) fn apply(&mut self, caller: Caller, request: Request, now: Stamp, local: &mut Local) -> Outcome {
        match request {
            Request::Open { handle, name, create, access } => {
                self.directory.open(caller.key(handle), access, name, create.then(Channel::default))?;
            }
            Request::Close(handle) => {
                self.directory.resolve(caller.key(handle))?;
                self.close(caller.key(handle), now, local);
            }
            Request::Unlink(name) => {
                self.directory.unlink(&name)?;
                local.removals.record(Removal::Channel(name));
            }
            Request::Publish(handle, content) => return self.publish(caller.key(handle), content, now, local),
            Request::ClearRetention(handle, event) => {
                let (id, _) = self.directory.resolve(caller.key(handle))?;
                require(event > RESERVED_ID_MAX, Error::InvalidParam)?;
                self.directory.edit(id, |channel| channel.remove(event).ok_or(Error::NotExist))?;
                local.removals.record(Removal::Event(event));
            }
            _ if caller.node != local.node() => {}
            Request::Subscribe { handle, subscription, filters } => {
                let (_, access) = self.directory.resolve(caller.key(handle))?;
                require(access.can_subscribe, Error::Access)?;
                local.subscribers.subscribe(caller.key(handle), subscription, filters)?;
                self.offer_retained(caller.key(handle), local)?;
            }
            Request::Unsubscribe { handle, subscription } => {
                self.directory.resolve(caller.key(handle))?;
                local.subscribers.unsubscribe(caller.key(handle), subscription)?;
                local.withdraw(caller.owner(), Source::Subscription(handle, subscription));
            }
        }
        Ok(Reply::Done)
    }

    fn publish(&mut self, key: Key, content: evt::Content, now: Stamp, local: &mut Local) -> Outcome {
        let (id, access) = self.directory.resolve(key)?;
        require(access.can_publish, Error::Access)?;
        require(content.priority <= LOWEST_PRIORITY, Error::InvalidParam)?;
        require(content.data.len() <= EVENT_DATA_MAX && content.patterns.len() <= PATTERNS_MAX, Error::TooBig)?;
        require(content.patterns.iter().all(|pattern| pattern.len() <= PATTERN_MAX), Error::TooBig)?;
        let event = Rc::new(Published { id: self.ids.issue(key.owner.node), time: now.wall, content });
        if event.content.retention > 0 {
            let retained = Retained { event: event.clone(), end: now.after(event.content.retention) };
            let mut room = self.directory.room();
            self.directory.edit(id, |channel| channel.retain(retained, &mut room))?;
        }
        let channel = self.directory.get(id)?;
        for user in self.directory.users(id) {
            channel.offer(user, &event, local);
        }
        Ok(Reply::Published(event.id))
    }

    fn offer_retained(&self, key: Key, local: &mut Local) -> Result<(), Error> {
        let channel = self.directory.get(self.directory.resolve(key)?.0)?;
        let mut events: Vec<_> = channel.retained.values().map(|retained| &retained.event).collect();
        // the lower half of the ids counts the publications of all nodes
        events.sort_by_key(|event| event.id as u32);
        for event in events {
            channel.offer(key, event, local);
        }
        Ok(())
    }

    fn close(&mut self, key: Key, now: Stamp, local: &mut Local) {
        self.directory.close(key, now);
        local.subscribers.close(key);
        local.withdraw(key.owner, Source::Channel(key.handle));
    }

    pub(crate) fn owners(&self) -> impl Iterator<Item = Owner> {
        self.directory.owners()
    }

    pub(crate) fn close_owner(&mut self, owner: Owner, now: Stamp, local: &mut Local) {
        for key in self.directory.handles_of(owner) {
            self.close(key, now, local);
        }
    }

    pub(crate) fn next_expiry(&self) -> Time {
        self.directory.next_expiry()
    }

    pub(crate) fn expire(&mut self, now: Stamp) {
        self.directory.expire_parts(now.steady, Channel::expire);
    }

    /// Adds the loser's channels and retained events.
    pub(crate) fn merge(&mut self, mut loser: Channels, lag: Time, removals: &BTreeSet<Removal>, local: &mut Local) {
        for removal in removals {
            if let Removal::Channel(name) = removal {
                loser.directory.follow_unlink(&self.directory, name);
            }
        }
        loser.directory.update_all(|channel| channel.remove_cleared(removals));

        self.ids.merge(&loser.ids);
        loser.directory.update_all(|channel| channel.postpone(lag));
        self.directory.merge(loser.directory, lag, local, |ours, theirs, mut room| {
            theirs.retained.into_values().all(|event| ours.retain(event, &mut room).is_ok())
        });
    }

    /// Gives subscribers the retained events that a merge has brought.
    pub(crate) fn resume(&self, local: &mut Local) {
        for key in local.subscribers.keys() {
            if self.offer_retained(key, local).is_err() {
                local.subscribers.close(key);
            }
        }
    }
}
