//! What has to be read from the CIB and written to it, and in which order.
//!
//! Only one request is open at a time. A result therefore never describes an older CIB than the result before, and changes that
//! arrive meanwhile share the next request.

use crate::table::key;
use core_messages::attributes::{FEATURE_SET_ATTRIBUTE, is_used_by_cluster};
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    time::Duration,
};

/// Pause after a failed change of the CIB. It doubles with each further failure.
const PAUSE_MIN: Duration = Duration::from_millis(125);
/// Maximum pause after a failed change of the CIB.
const PAUSE_MAX: Duration = Duration::from_secs(2);

/// Maximum number of queries after changes by other attribute daemons, for each election. Two writers must not undo each
/// other's changes for ever.
const RIVAL_QUERIES_MAX: usize = 8;

/// The place of a value in the table.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Slot {
    /// Name of the attribute.
    pub(crate) name: String,
    /// The node's [`key`].
    pub(crate) host: String,
}

impl Slot {
    /// Returns the place of an attribute's value on a node.
    pub(crate) fn new(name: &str, host: &str) -> Slot {
        Slot { name: name.to_owned(), host: key(host) }
    }
}

/// When a value is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Need {
    /// If the CIB has another one.
    IfChanged,
    /// In any case.
    Always,
}

/// An open request.
#[derive(Clone, Debug)]
pub(crate) enum Request {
    /// A query of nodes and values.
    Read,
    /// A change that writes these values, as this user if access rules apply.
    Write { values: Vec<(Slot, Option<String>)>, user: Option<String> },
    /// A change that removes all values of the remote node with this id.
    Purge(String),
}

/// The waiting work, and the open request.
#[derive(Clone, Debug, Default)]
pub(crate) struct Outbox {
    /// Values in the order of writing: the cluster's own attributes, the others, and `#feature-set`.
    queues: [VecDeque<Slot>; 3],
    needs: BTreeMap<Slot, Need>,
    /// Ids of remote nodes whose values are to be removed.
    purges: BTreeSet<String>,
    open: Option<Request>,
    /// Whether the CIB may have changed since the last query began.
    is_stale: bool,
    /// Whether the last request was a query. The next one may be a change, so that queries cannot delay changes for ever.
    has_just_read: bool,
    /// Number of changes by other attribute daemons since the last election.
    rival_changes: usize,
    pause: Duration,
    paused_until: Option<Duration>,
}

impl Outbox {
    /// Adds a value to its queue, unless it waits there already.
    pub(crate) fn push(&mut self, slot: Slot, need: Need) {
        if let Some(known) = self.needs.get_mut(&slot) {
            *known = need.max(*known);
            return;
        }
        let rank = match slot.name.as_str() {
            FEATURE_SET_ATTRIBUTE => 2,
            name => usize::from(!is_used_by_cluster(name)),
        };
        self.needs.insert(slot.clone(), need);
        self.queues[rank].push_back(slot);
    }

    /// Returns the next value to write.
    pub(crate) fn peek(&self) -> Option<(&Slot, Need)> {
        let slot = self.queues.iter().find_map(VecDeque::front)?;
        Some((slot, *self.needs.get(slot)?))
    }

    /// Removes the value that [`Outbox::peek`] returns.
    pub(crate) fn pop(&mut self) {
        if let Some(slot) = self.queues.iter_mut().find_map(VecDeque::pop_front) {
            self.needs.remove(&slot);
        }
    }

    /// Forgets all waiting changes.
    pub(crate) fn clear(&mut self) {
        self.queues = Default::default();
        self.needs.clear();
        self.purges.clear();
    }

    /// Adds a remote node whose values are to be removed.
    pub(crate) fn push_purge(&mut self, id: String) {
        self.purges.insert(id);
    }

    /// Removes and returns the id of a remote node whose values are to be removed.
    pub(crate) fn pop_purge(&mut self) -> Option<String> {
        self.purges.pop_first()
    }

    /// Records that the CIB has to be read again.
    pub(crate) fn invalidate(&mut self) {
        self.is_stale = true;
    }

    /// Records that this daemon has become the writer. It does not know what the former one has written.
    pub(crate) fn take_over(&mut self) {
        self.is_stale = true;
        self.rival_changes = 0;
    }

    /// Records a change by another attribute daemon. A former writer's last one may arrive after those of the new writer.
    pub(crate) fn record_rival(&mut self) {
        self.rival_changes += 1;
        self.is_stale |= self.rival_changes <= RIVAL_QUERIES_MAX;
    }

    /// Returns whether a change may be requested now.
    pub(crate) fn can_write(&self) -> bool {
        self.is_idle() && (!self.is_stale || self.has_just_read)
    }

    /// Returns whether a query should be requested now, unless there is a change.
    pub(crate) fn must_read(&self) -> bool {
        self.is_idle() && self.is_stale
    }

    fn is_idle(&self) -> bool {
        self.open.is_none() && self.paused_until.is_none()
    }

    /// Records a request as open.
    pub(crate) fn begin(&mut self, request: Request) {
        self.is_stale &= !matches!(request, Request::Read);
        self.has_just_read = false;
        self.open = Some(request);
    }

    /// Ends an open query.
    pub(crate) fn end_read(&mut self) {
        self.open.take_if(|request| matches!(request, Request::Read));
        self.has_just_read = self.is_stale;
    }

    /// Ends an open change and returns it.
    pub(crate) fn end_change(&mut self) -> Option<Request> {
        self.open.take_if(|request| !matches!(request, Request::Read))
    }

    /// Records that a change has succeeded.
    pub(crate) fn succeed(&mut self) {
        self.pause = Duration::ZERO;
    }

    /// Pauses after a change has failed. It may have been made nevertheless, so a query follows.
    pub(crate) fn fail(&mut self, now: Duration) {
        self.pause = (2 * self.pause).clamp(PAUSE_MIN, PAUSE_MAX);
        self.paused_until = Some(now + self.pause);
        self.is_stale = true;
    }

    /// Returns the end of the pause.
    pub(crate) fn deadline(&self) -> Option<Duration> {
        self.paused_until
    }

    /// Ends the pause if it is due.
    pub(crate) fn tick(&mut self, now: Duration) {
        self.paused_until.take_if(|due| *due <= now);
    }
}
