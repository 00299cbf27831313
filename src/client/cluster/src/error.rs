//! Why an operation has failed, or the status is unknown.

use pacemaker_client::{attributes, cib};

/// The reason why an operation has failed, or the status is unknown. Its text says what to do.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The cluster has no node with this name.
    #[error("the cluster has no node {0}: check the name against the status")]
    NoSuchNode(String),
    /// The cluster has no resource with this id.
    #[error("the cluster has no resource {0}: check the id against the status")]
    NoSuchResource(String),
    /// The operation does not fit the cluster's state or configuration.
    #[error("{0}")]
    Impossible(String),
    /// The change would violate the CIB's schema, and was not made. Each line names an element or an attribute.
    #[error("the change does not match the CIB's schema: {}", .0.join("; "))]
    Schema(Vec<String>),
    /// The text or file is no CIB that can be read.
    #[error("cannot read the CIB: {0}")]
    Unreadable(String),
    /// The cluster has not become idle in time. These actions are still planned or running.
    #[error("the cluster is not idle yet: {}", describe_pending(.0))]
    NotIdle(Vec<String>),
    /// The CIB manager does not answer, or has refused a request.
    #[error(transparent)]
    Cib(#[from] cib::Error),
    /// The attribute daemon does not answer, or has refused a request.
    #[error(transparent)]
    Attributes(#[from] attributes::Error),
    /// The controller does not answer.
    #[error("controller: {0}")]
    Controller(pacemaker_client::Error),
}

fn describe_pending(actions: &[String]) -> String {
    match actions {
        [] => "it has no DC, or the DC is busy; wait longer, or see the DC's log".to_owned(),
        actions => format!("wait longer, or find out what holds up these actions: {}", actions.join("; ")),
    }
}
