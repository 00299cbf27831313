//! One message queue: its messages by priority, and the calls that wait for them.

use crate::services::directory::Content;
use crate::services::ids::{Caller, Key, require};
use crate::services::local::{Local, Source};
use borsh::{BorshDeserialize, BorshSerialize};
use core_ais_messages::limits::{MESSAGE_BYTES_MAX, OVERHEAD};
use core_ais_messages::msg::{Attributes, Message, Options, PRIORITIES, Received, Status, Thresholds};
use core_ais_messages::{Error, Event, Reply, TIME_END, Time};
use std::collections::VecDeque;

/// Returns the memory that a queued message counts.
pub(crate) fn cost(message: &Message) -> usize {
    OVERHEAD + message.sender_name.as_bytes().len() + message.data.len()
}

/// The messages of one priority, and the size of their data.
#[derive(Default, BorshSerialize, BorshDeserialize)]
struct Area {
    messages: VecDeque<Received>,
    used: u64,
}

/// A queue.
#[derive(BorshSerialize, BorshDeserialize)]
pub(crate) struct Queue {
    attributes: Attributes,
    thresholds: Thresholds,
    close_time: Time,
    areas: [Area; PRIORITIES],
    bytes: usize,
    /// The handle that wants a callback for each message.
    listener: Option<Key>,
    /// The calls that wait, each with the size of its buffer.
    getters: VecDeque<(Caller, Option<u64>)>,
}

impl Content for Queue {
    const KIND: &str = "queue";
    const CAPACITY: usize = MESSAGE_BYTES_MAX;

    fn retention(&self) -> Time {
        if self.attributes.is_persistent { TIME_END } else { self.attributes.retention }
    }

    fn size(&self) -> usize {
        self.bytes
    }
}

impl Queue {
    pub(crate) fn new(attributes: Attributes) -> Queue {
        let thresholds = Thresholds { reached: attributes.sizes, available: [0; PRIORITIES] };
        Queue {
            attributes,
            thresholds,
            close_time: 0,
            areas: Default::default(),
            bytes: 0,
            listener: None,
            getters: VecDeque::new(),
        }
    }

    pub(crate) fn open(&mut self, key: Key, options: Options, local: &mut Local) {
        self.close_time = 0;
        self.listener = options.notifies.then_some(key);
        if options.empties {
            self.areas = Default::default();
            self.bytes = 0;
        }
        self.announce(self.count(), local);
    }

    pub(crate) fn close(&mut self, now: Time, local: &mut Local) {
        self.close_time = now;
        self.end_waits(Error::BadHandle, local);
        if let Some(key) = self.listener.take() {
            local.withdraw(key.owner, Source::Queue(key.handle));
        }
    }

    /// Returns the options with which the handle opens another copy of this queue.
    pub(crate) fn reopening(&self) -> Options {
        Options { create: None, notifies: self.listener.is_some(), empties: false }
    }

    /// Returns the number of messages.
    pub(crate) fn count(&self) -> usize {
        self.areas.iter().map(|area| area.messages.len()).sum()
    }

    pub(crate) fn status(&self) -> Status {
        Status {
            attributes: self.attributes,
            close_time: self.close_time,
            used: self.areas.each_ref().map(|area| area.used),
            messages: self.areas.each_ref().map(|area| area.messages.len() as u32),
        }
    }

    pub(crate) fn set_retention(&mut self, retention: Time) -> Result<(), Error> {
        require(!self.attributes.is_persistent, Error::BadOperation)?;
        self.attributes.retention = retention;
        Ok(())
    }

    pub(crate) fn thresholds(&self) -> Thresholds {
        self.thresholds
    }

    pub(crate) fn set_thresholds(&mut self, new: Thresholds) -> Result<(), Error> {
        let is_ordered =
            |area: usize| [new.available[area], new.reached[area], self.attributes.sizes[area]].is_sorted();
        require((0..PRIORITIES).all(is_ordered), Error::InvalidParam)?;
        self.thresholds = new;
        Ok(())
    }

    /// Returns the space that a message would leave in its area; `None` if it does not fit.
    pub(crate) fn space_after(&self, message: &Message) -> Option<u64> {
        let area = usize::from(message.priority);
        self.attributes.sizes.get(area)?.checked_sub(self.areas[area].used)?.checked_sub(message.data.len() as u64)
    }

    pub(crate) fn put(&mut self, new: Received, local: &mut Local) -> Result<(), Error> {
        self.space_after(&new.message).ok_or(Error::QueueFull)?;
        self.bytes = self.bytes.saturating_add(cost(&new.message));
        let area = &mut self.areas[usize::from(new.message.priority)];
        area.used += new.message.data.len() as u64;
        area.messages.push_back(new);
        self.serve(local);
        self.announce(self.count().min(1), local);
        Ok(())
    }

    /// Answers a call with the next message, now or when there is one.
    pub(crate) fn get(&mut self, caller: Caller, room: Option<u64>, local: &mut Local) {
        self.getters.push_back((caller, room));
        self.serve(local);
    }

    fn serve(&mut self, local: &mut Local) {
        while let Some(&(caller, room)) = self.getters.front()
            && let Some(reply) = self.take(room)
        {
            self.getters.pop_front();
            local.answer(caller, Ok(reply));
        }
    }

    fn take(&mut self, room: Option<u64>) -> Option<Reply> {
        let area = self.areas.iter_mut().find(|area| !area.messages.is_empty())?;
        let size = area.messages.front()?.message.data.len() as u64;
        if room.is_some_and(|room| room < size) {
            return Some(Reply::NeedsRoom(size));
        }
        let taken = area.messages.pop_front()?;
        area.used = area.used.saturating_sub(size);
        self.bytes = self.bytes.saturating_sub(cost(&taken.message));
        Some(Reply::Message(taken))
    }

    fn announce(&self, messages: usize, local: &mut Local) {
        let Some(key) = self.listener else { return };
        for _ in 0..messages {
            local.notify(key.owner, Event::MessageReceived(key.handle));
        }
    }

    pub(crate) fn has_getters(&self) -> bool {
        !self.getters.is_empty()
    }

    /// Ends all calls that wait.
    pub(crate) fn end_waits(&mut self, error: Error, local: &mut Local) {
        for (caller, _) in std::mem::take(&mut self.getters) {
            local.answer(caller, Err(error));
        }
    }

    /// Ends a call with `Timeout`, unless it has ended already.
    pub(crate) fn time_out(&mut self, caller: Caller, local: &mut Local) {
        if let Some(index) = self.getters.iter().position(|(getter, _)| *getter == caller) {
            self.getters.remove(index);
            local.answer(caller, Err(Error::Timeout));
        }
    }
}
