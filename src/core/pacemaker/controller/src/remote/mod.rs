//! Nodes that run pacemaker_remote instead of the cluster's daemons: remote nodes, guests and the containers of bundles
//! (`controld_remote_ra.c`, 2.1.5).
//!
//! A cluster node has a connection to each of them. In the configuration, this connection is a resource with the agent
//! `ocf:pacemaker:remote` and the name of the remote node. Its controller carries out operations on the connection itself, and has
//! the remote node's executor run operations on the resources there. The id of a remote node is its name.

mod absences;
mod connection;
mod maintenance;
mod operations;
mod relay;
mod remotes;
mod state;

pub(crate) use absences::{handle_absence_notice, handle_lost_watcher};
pub(crate) use relay::Sessions;
pub(crate) use remotes::Remotes;
pub(crate) use state::{handle_remote_state, record_fenced_guest, record_fenced_remote, report_remote};
