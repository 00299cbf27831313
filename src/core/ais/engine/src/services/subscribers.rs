//! The subscriptions of this node's channel handles. A handle gets each event at most once.

use crate::services::ids::{Key, require};
use core_ais_messages::evt::{EventId, Filter, Published};
use core_ais_messages::limits::{EVENT_BYTES_MAX, OVERHEAD, PATTERN_MAX, PATTERNS_MAX};
use core_ais_messages::{Error, Handle};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// An event on its way to a subscriber.
#[derive(Debug)]
pub struct Delivery {
    /// The channel handle.
    pub handle: Handle,
    /// The subscription that matched.
    pub subscription: u32,
    /// The event, which all subscribers share.
    pub event: Rc<Published>,
}

/// The handles that have subscribed.
#[derive(Default)]
pub(crate) struct Subscribers {
    handles: BTreeMap<Key, Subscriber>,
    bytes: usize,
}

#[derive(Default)]
struct Subscriber {
    subscriptions: BTreeMap<u32, Vec<Filter>>,
    /// The retained events that the handle has got.
    seen: BTreeSet<EventId>,
}

fn length(filter: &Filter) -> usize {
    match filter {
        Filter::Prefix(text) | Filter::Suffix(text) | Filter::Exact(text) => text.len(),
        Filter::PassAll => 0,
    }
}

fn size(filters: &[Filter]) -> usize {
    OVERHEAD + filters.iter().map(|filter| size_of::<Filter>() + length(filter)).sum::<usize>()
}

/// Returns whether each filter passes its pattern. As in the reference, a filter without a pattern passes.
fn is_match(filters: &[Filter], event: &Published) -> bool {
    filters.iter().zip(&event.content.patterns).all(|(filter, pattern)| match filter {
        Filter::Prefix(text) => pattern.starts_with(text),
        Filter::Suffix(text) => pattern.ends_with(text),
        Filter::Exact(text) => pattern == text,
        Filter::PassAll => true,
    })
}

impl Subscribers {
    pub(crate) fn subscribe(&mut self, key: Key, id: u32, filters: Vec<Filter>) -> Result<(), Error> {
        require(
            filters.len() <= PATTERNS_MAX && filters.iter().all(|filter| length(filter) <= PATTERN_MAX),
            Error::TooBig,
        )?;
        require(self.bytes + size(&filters) <= EVENT_BYTES_MAX, Error::NoResources)?;
        let subscriptions = &mut self.handles.entry(key).or_default().subscriptions;
        require(!subscriptions.contains_key(&id), Error::Exist)?;
        self.bytes += size(&filters);
        subscriptions.insert(id, filters);
        Ok(())
    }

    pub(crate) fn unsubscribe(&mut self, key: Key, id: u32) -> Result<(), Error> {
        let filters = self.handles.get_mut(&key).and_then(|subscriber| subscriber.subscriptions.remove(&id));
        self.bytes -= size(&filters.ok_or(Error::NotExist)?);
        Ok(())
    }

    pub(crate) fn close(&mut self, key: Key) {
        for filters in self.handles.remove(&key).unwrap_or_default().subscriptions.values() {
            self.bytes -= size(filters);
        }
    }

    pub(crate) fn keys(&self) -> Vec<Key> {
        self.handles.keys().copied().collect()
    }

    /// Returns a subscription of the handle that matches the event.
    pub(crate) fn find(&self, key: Key, event: &Published) -> Option<u32> {
        self.handles.get(&key)?.subscriptions.iter().rfind(|(_, filters)| is_match(filters, event)).map(|(id, _)| *id)
    }

    /// Returns the delivery of an event, if the handle wants it and has not got it. `retained` are its channel's events.
    pub(crate) fn offer<T>(
        &mut self,
        key: Key,
        event: &Rc<Published>,
        retained: &BTreeMap<EventId, T>,
    ) -> Option<Delivery> {
        let subscription = self.find(key, event)?;
        let seen = &mut self.handles.get_mut(&key)?.seen;
        if seen.len() > 2 * retained.len() {
            seen.retain(|id| retained.contains_key(id));
        }
        let is_new = !retained.contains_key(&event.id) || seen.insert(event.id);
        is_new.then(|| Delivery { handle: key.handle, subscription, event: event.clone() })
    }
}
