//! Requests whose clients wait until a change has been made here, or on all members (`attrd_sync.c`, 2.1.6).
//!
//! The last message of such a request has the request's number. The group delivers messages in one order, so all changes of the
//! request are made where that message has arrived. The members at that moment are those that receive it.

use crate::table::key;
use core_messages::attributes::SyncPoint;
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// Time in which all members must confirm a message.
const CONFIRM_TIMEOUT: Duration = Duration::from_secs(15);
/// Maximum number of waiting requests.
pub(crate) const WAITS_MAX: usize = 1000;

/// The number of a request whose client waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct CallId(pub(crate) i32);

#[derive(Clone, Debug)]
enum Wait {
    /// The message has not come back yet.
    Sent(SyncPoint),
    /// These members, by [`key`], have not confirmed it yet.
    Delivered { silent: BTreeSet<String>, due: Duration },
}

/// How a wait has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ending {
    Reached,
    TimedOut,
}

/// The waiting requests.
#[derive(Clone, Debug, Default)]
pub(crate) struct Waits {
    last: i32,
    waits: BTreeMap<CallId, Wait>,
}

impl Waits {
    pub(crate) fn is_full(&self) -> bool {
        self.waits.len() >= WAITS_MAX
    }

    /// Adds a request whose last message is about to be sent.
    pub(crate) fn add(&mut self, point: SyncPoint) -> CallId {
        self.last = self.last.checked_add(1).unwrap_or(1);
        self.waits.insert(CallId(self.last), Wait::Sent(point));
        CallId(self.last)
    }

    /// Records that a request's message has come back. `confirmers` are the other members that confirm messages.
    pub(crate) fn record_delivery(&mut self, call: CallId, confirmers: BTreeSet<String>, now: Duration) {
        if let Some(wait) = self.waits.get_mut(&call)
            && let Wait::Sent(point) = *wait
        {
            let silent = if point == SyncPoint::Cluster { confirmers } else { BTreeSet::new() };
            *wait = Wait::Delivered { silent, due: now + CONFIRM_TIMEOUT };
        }
    }

    /// Records a member's confirmation.
    pub(crate) fn record_confirmation(&mut self, call: CallId, host: &str) {
        if let Some(Wait::Delivered { silent, .. }) = self.waits.get_mut(&call) {
            silent.remove(&key(host));
        }
    }

    /// Stops waiting for a member that has left.
    pub(crate) fn remove_member(&mut self, host: &str) {
        for wait in self.waits.values_mut() {
            if let Wait::Delivered { silent, .. } = wait {
                silent.remove(&key(host));
            }
        }
    }

    /// Returns when the next request times out.
    pub(crate) fn deadline(&self) -> Option<Duration> {
        let due = |wait: &Wait| if let Wait::Delivered { due, .. } = wait { Some(*due) } else { None };
        self.waits.values().filter_map(due).min()
    }

    /// Removes and returns the requests that wait no longer.
    pub(crate) fn take_ended(&mut self, now: Duration) -> Vec<(CallId, Ending)> {
        let mut ended = Vec::new();
        self.waits.retain(|call, wait| {
            let ending = match wait {
                Wait::Delivered { silent, .. } if silent.is_empty() => Ending::Reached,
                Wait::Delivered { due, .. } if *due <= now => Ending::TimedOut,
                _ => return true,
            };
            ended.push((*call, ending));
            false
        });
        ended
    }
}
