//! The state of a cluster as plain types. It is what `crm_mon --inactive` shows.

pub(crate) mod read;
mod types;

pub use types::{Activity, Failure, Instance, Node, NodeKind, Pending, Resource, ResourceKind, Role, Status, Ticket};
