//! Requests to the attribute daemon, and what the tools for attributes have in common.

use super::{cib::Cib, nodes};
use crate::base::{Failure, Outcome};
use clap::ValueEnum;
use cluster_client::shared::attribute;
use core_cib::attribute::{Location, Node};
use core_messages::{
    attributes::{Change, SyncPoint},
    cib::{CallOptions, CibError},
};
use core_types::{Change::AttributeLinesAreEscaped, Release};
use nix::errno::Errno;
use pacemaker_client::RequestError;

pub(crate) use cluster_client::shared::attribute::LOCAL;
pub(crate) use pacemaker_client::attributes::Client as Attributes;

/// How far a change must have got before the tool ends.
#[derive(Clone, Copy, Default, ValueEnum)]
pub(crate) enum Wait {
    #[default]
    No,
    Local,
    Cluster,
}

/// A change, with the tools' errors.
pub(crate) struct Update {
    update: attribute::Update,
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
        let update = attribute::Update::new(change, point, release).ok_or_else(|| {
            Failure::usage("Before pacemaker 2.1.6, only --wait=local works, for one attribute with a fixed value")
        })?;
        Ok(Update { update, release })
    }

    /// Sends the change, and waits as demanded.
    pub(crate) fn send(&self, daemon: &mut Attributes) -> Result<(), RequestError> {
        let Change { name, host, .. } = &self.update.change;
        self.update.send(daemon).map_err(|error| explain_loss(error, host.as_deref(), name.as_deref(), self.release))
    }

    /// Describes why the change has failed.
    pub(crate) fn failure(&self, error: &RequestError) -> Failure {
        let Change { name, pattern, value, .. } = &self.update.change;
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
    error: impl Into<RequestError>,
    node: Option<&str>,
    name: Option<&str>,
    release: Release,
) -> RequestError {
    let error = error.into();
    let is_denied = || {
        let node = node.map(str::to_owned).or_else(|| nodes::name(None, release).ok())?;
        let mut cib = Cib::open(None, core_messages::attributes::NAME, drop, release).ok()?;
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

/// Returns a value for a line that has other fields, too.
pub(crate) fn within_line(value: &str, release: Release) -> String {
    if !release.has(AttributeLinesAreEscaped) {
        return value.to_owned();
    }
    value.replace('"', "\\\"").replace('\n', "\\n").replace('\r', "\\r").replace('\t', "\\t")
}
