//! Finds the change that made the scheduler interrupt a resource.
//!
//! A plan only names standing rules, such as a location constraint that may be years old. The trigger is found by experiment: a
//! [`Search`] undoes the recent changes in a [`History`], the newest first, until the scheduler leaves the resource alone.

mod history;
mod search;
mod status;

pub(crate) use history::History;
pub(crate) use search::Search;
pub(crate) use status::set_attribute;

use crate::journal::Millis;
use core_xml::{Document, Element};
use serde::{Deserialize, Serialize};
use std::fmt;

/// The kind of a trigger. The names of the variants are part of the journal's format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TriggerKind {
    /// The configuration was edited.
    Configuration,
    /// A transient node attribute changed.
    Attribute,
    /// A node joined the cluster.
    NodeJoined,
    /// A node left the cluster.
    NodeLeft,
    /// A fail count rose.
    Failure,
    /// A fail count was cleared.
    Cleanup,
    /// A failure became older than its `failure-timeout`.
    FailureExpired,
    /// A rule with a date or time began or ceased to apply.
    Time,
    /// A ticket was granted, revoked or put in standby.
    Ticket,
    /// None of the known changes explains the interruption.
    Unknown,
}

/// The origin of a configuration change, as the CIB manager recorded it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct Author {
    /// The user.
    pub user: Option<String>,
    /// The program, such as `cibadmin`.
    pub client: Option<String>,
    /// The node that received the request.
    pub node: String,
}

/// The change that made a standing rule interrupt a resource.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trigger {
    /// See [`TriggerKind`].
    pub kind: TriggerKind,
    /// What changed, as a clause. It never has the value of a parameter.
    pub change: String,
    /// When the change was seen.
    pub at: Millis,
    /// Whether an administrator asked for it.
    pub is_planned: bool,
    /// Who changed the configuration, if that is known.
    pub author: Option<Author>,
}

impl Author {
    /// The attributes of a CIB's root that name the author.
    const ATTRIBUTES: [&str; 3] = ["update-user", "update-client", "update-origin"];

    /// Reads the author of the last change from a `cib` element. Returns `None` if it names no node.
    fn read(document: &Document, cib: Element) -> Option<Author> {
        let [user, client, node] =
            Author::ATTRIBUTES.map(|name| document.attribute(cib, name).map(crate::journal::shorten));
        Some(Author { user, client, node: node? })
    }
}

impl Trigger {
    /// Returns the trigger as a sentence. `clock` formats a time.
    #[must_use]
    pub fn tell(&self, clock: &dyn Fn(Millis) -> String) -> String {
        match self.kind {
            TriggerKind::Unknown => format!("The trigger is unknown: {self}."),
            _ => format!("Trigger at {}: {self}.", clock(self.at)),
        }
    }
}

impl fmt::Display for Trigger {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(to, "{}", self.change)?;
        let Some(Author { user, client, node }) = &self.author else { return Ok(()) };
        if let Some(user) = user {
            write!(to, " by {user}")?;
        }
        if let Some(client) = client {
            write!(to, " with {client}")?;
        }
        write!(to, " on {node}")
    }
}
