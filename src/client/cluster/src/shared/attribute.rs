//! Changes a transient attribute, and learns that the change was made, with the daemon of any release.

use core_cib_model::values::evaluate_increment;
use core_types::{Change::AttributesAreConfirmed, Release};
use pacemaker_client::attributes::{Change, Client, Error, SyncPoint, Task};
use std::{
    thread,
    time::{Duration, Instant},
};

/// The name that stands for the daemon's own node in a query.
pub const LOCAL: &str = "localhost";
/// Time limit for a value to appear in a daemon that cannot confirm changes. Later releases wait as long for confirmations.
const APPEAR_TIMEOUT: Duration = Duration::from_secs(15);
/// Interval between queries for that value.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// A change, and the way to learn that it was made.
#[derive(Debug)]
pub struct Update {
    /// The change.
    pub change: Change,
    point: Option<SyncPoint>,
    /// Whether only a query can tell.
    needs_query: bool,
}

impl Update {
    /// Prepares a change that waits for `point`. Returns `None` if the release's daemon cannot tell when that is reached.
    #[must_use]
    pub fn new(change: Change, point: Option<SyncPoint>, release: Release) -> Option<Update> {
        if point.is_none() || release.has(AttributesAreConfirmed) {
            return Some(Update { change, point, needs_query: false });
        }

        let is_increment = |value| evaluate_increment("value", None, value).is_some();
        let is_plain = change.name.is_some()
            && change.task != Some(Task::UpdateDelay)
            && !change.value.as_deref().is_some_and(is_increment);
        (is_plain && point == Some(SyncPoint::Local)).then_some(Update { change, point: None, needs_query: true })
    }

    /// Sends the change, and waits as demanded.
    pub fn send(&self, daemon: &mut Client) -> Result<(), Error> {
        daemon.update(std::slice::from_ref(&self.change), self.point)?;

        let deadline = Instant::now() + APPEAR_TIMEOUT;
        while self.needs_query && !self.is_in(daemon)? {
            if Instant::now() > deadline {
                return Err(Error::Unconfirmed);
            }
            thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }

    /// Returns whether the daemon has the new value.
    fn is_in(&self, daemon: &mut Client) -> Result<bool, Error> {
        let Change { name, host, value, .. } = &self.change;
        let mut values = daemon.query(name.as_deref().unwrap_or_default(), Some(host.as_deref().unwrap_or(LOCAL)))?;
        let found = values.pop().and_then(|(_, value)| value);

        // Both are written as in a message, which loses tabs and line breaks.
        Ok(found.as_deref().map(core_xml::escaped) == value.as_deref().map(core_xml::escaped))
    }
}
