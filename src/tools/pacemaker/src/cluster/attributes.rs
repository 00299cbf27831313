//! Requests to the attribute daemon, and what the tools for attributes have in common.

use super::{cib::Cib, nodes};
use crate::base::{Failure, Outcome};
use clap::ValueEnum;
use core_cib::attribute::{Location, Node};
use core_messages::{
    attributes::{self, Change, SyncPoint, Task, Values},
    cib::{CallOptions, CibError},
    exit,
};
use core_types::{
    Change::{AttributeLinesAreEscaped, AttributesAreConfirmed},
    Release,
};
use core_xml::Document;
use nix::errno::Errno;
use pacemaker_client::{Daemon, RequestError};
use std::{
    thread,
    time::{Duration, Instant},
};

/// The name that stands for the daemon's own node in a query.
pub(crate) const LOCAL: &str = "localhost";
/// Time limit for a value to appear in a daemon that cannot confirm changes. Later releases wait as long for confirmations.
const APPEAR_TIMEOUT: Duration = Duration::from_secs(15);
/// Interval between queries for that value.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// How far a change must have got before the tool ends.
#[derive(Clone, Copy, Default, ValueEnum)]
pub(crate) enum Wait {
    #[default]
    No,
    Local,
    Cluster,
}

/// A change, and the way to learn that it was made.
pub(crate) struct Update {
    change: Change,
    point: Option<SyncPoint>,
    /// Whether only a query can tell.
    needs_query: bool,
    release: Release,
}

impl Update {
    /// Fails if the release's daemon cannot do what `wait` demands.
    pub(crate) fn new(change: Change, wait: Wait, release: Release) -> Outcome<Update> {
        let point = match wait {
            Wait::No => None,
            Wait::Local => Some(SyncPoint::Local),
            Wait::Cluster => Some(SyncPoint::Cluster),
        };
        if point.is_none() || release.has(AttributesAreConfirmed) {
            return Ok(Update { change, point, needs_query: false, release });
        }
        let is_increment = |value| core_cib_model::values::evaluate_increment("value", None, value).is_some();
        let is_plain = change.name.is_some()
            && change.task != Some(Task::UpdateDelay)
            && !change.value.as_deref().is_some_and(is_increment);
        if !is_plain || point == Some(SyncPoint::Cluster) {
            return Err(Failure::usage(
                "Before pacemaker 2.1.6, only --wait=local works, for one attribute with a fixed value",
            ));
        }
        Ok(Update { change, point: None, needs_query: true, release })
    }

    /// Sends the change, and waits as demanded.
    pub(crate) fn send(&self, daemon: &mut Attributes) -> Result<(), RequestError> {
        let mut request = attributes::update(std::slice::from_ref(&self.change));
        if let Some(point) = self.point {
            point.add_to(&mut request);
        }
        let Change { name, host, .. } = &self.change;
        daemon
            .command(&request)
            .map_err(|error| explain_loss(error, host.as_deref(), name.as_deref(), self.release))?;
        let deadline = Instant::now() + APPEAR_TIMEOUT;
        while self.needs_query && !self.is_in(daemon)? {
            if Instant::now() > deadline {
                return Err(Errno::ETIME.into());
            }
            thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }

    /// Returns whether the daemon has the new value.
    fn is_in(&self, daemon: &mut Attributes) -> Result<bool, RequestError> {
        let Change { name, host, value, .. } = &self.change;
        let mut values = daemon.query(name.as_deref().unwrap_or_default(), Some(host.as_deref().unwrap_or(LOCAL)))?;
        // both are written as in a message, which loses tabs and line breaks
        let [found, wanted] = [values.pop().and_then(|(_, value)| value), value.clone()];
        Ok(found.as_deref().map(core_xml::escaped) == wanted.as_deref().map(core_xml::escaped))
    }

    /// Describes why the change has failed.
    pub(crate) fn failure(&self, error: &RequestError) -> Failure {
        let Change { name, pattern, value, .. } = &self.change;
        let [name, value] =
            [name.as_ref().or(pattern.as_ref()), value.as_ref()].map(|text| text.map_or("(null)", String::as_str));
        Failure::new(
            error.code.exit(),
            format_args!("Could not update {name}={value}: {error} ({})", error.code.standard()),
        )
    }
}

/// Returns the cause of a failed change of a node's attribute, or of several. Systole's daemon refuses a change by ending the
/// connection, because the reference's tools take every reply for a success. A trial on the CIB shows whether access rules did that.
pub(crate) fn explain_loss(
    error: RequestError,
    node: Option<&str>,
    name: Option<&str>,
    release: Release,
) -> RequestError {
    let is_denied = || {
        let node = node.map(str::to_owned).or_else(|| nodes::name(None, release).ok())?;
        let mut cib = Cib::open(None, attributes::NAME, drop, release).ok()?;
        let tried = Node::find(&mut cib, &node).and_then(|node| {
            let name = Some(name.unwrap_or("any").to_owned());
            let at = Location { section: "status".to_owned(), node: Some(node), name, ..Location::default() };
            at.update(&mut cib, "trial", CallOptions::SYNC_CALL | CallOptions::DRY_RUN, release)
                .map_err(|error| error.code())
        });
        Some(tried.err()? == CibError::Denied)
    };
    if error == Errno::ENOTCONN.into() && is_denied() == Some(true) { Errno::EACCES.into() } else { error }
}

/// A connection to the attribute daemon.
pub(crate) struct Attributes(Daemon);

impl Attributes {
    pub(crate) fn connect() -> Result<Attributes, RequestError> {
        Ok(Attributes(Daemon::connect(attributes::NAME, 0)?))
    }

    /// Sends a request, and waits until it is acknowledged.
    pub(crate) fn command(&mut self, request: &Document) -> Result<(), RequestError> {
        let reply = self.0.call(request)?;
        match reply.attribute(reply.root(), "status").and_then(|status| status.parse().ok()) {
            None | Some(exit::OK | exit::INDETERMINATE) => Ok(()),
            Some(exit::TIMEOUT) => Err(Errno::ETIME.into()),
            Some(status) => Err(RequestError::because(Errno::EPROTO, exit::describe(status))),
        }
    }

    /// Returns an attribute's value on one node, or on all. An unknown attribute has none.
    pub(crate) fn query(&mut self, name: &str, host: Option<&str>) -> Result<Values, RequestError> {
        Ok(attributes::values_in(&self.0.call(&attributes::query(name, host))?).unwrap_or_default())
    }
}

/// Returns a value for a line that has other fields, too.
pub(crate) fn within_line(value: &str, release: Release) -> String {
    if !release.has(AttributeLinesAreEscaped) {
        return value.to_owned();
    }
    value.replace('"', "\\\"").replace('\n', "\\n").replace('\r', "\\r").replace('\t', "\\t")
}
