//! Nodes that run pacemaker_remote instead of the cluster's daemons: remote nodes, guests and the containers of bundles
//! (`controld_remote_ra.c`, 2.1.5).
//!
//! A cluster node has a connection to each of them. In the configuration, this connection is a resource with the agent
//! `ocf:pacemaker:remote` and the name of the remote node. Its controller carries out operations on the connection itself, and has
//! the remote node's executor run operations on the resources there. The id of a remote node is its name.

mod connection;
mod operations;
mod relay;
mod state;

pub use relay::SessionRequest;

use connection::Connection;
use core_xml::Document;
use relay::Session;
use std::{collections::BTreeMap, time::Duration};

/// Something that the daemon must do for a remote node.
#[derive(Clone, Debug)]
pub enum RemoteAction {
    /// Connect to the node's executor. [`crate::Controller::remote_connected`] follows.
    Connect {
        /// Name or address of the host.
        address: String,
        /// TCP port.
        port: u16,
        /// Maximum time.
        timeout: Duration,
    },
    /// Close the connection, or stop connecting, and end the sessions of the node's clients.
    Disconnect,
    /// Send a message to the node's executor, which passes it on to a client there.
    Send(Document),
    /// Connect a client on the node to one of this node's daemons. [`crate::Controller::session_ended`] follows when this connection
    /// ends.
    OpenSession {
        /// Id of the session.
        session: String,
        /// Name of the daemon's socket.
        socket: &'static str,
    },
    /// Pass a client's request on to its daemon.
    Request(SessionRequest),
    /// Close a client's connection to its daemon.
    CloseSession(String),
}

/// The reason why there is no connection to a remote node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConnectFailure {
    /// The reason, for people.
    pub reason: String,
    /// Whether another attempt would fail, too: the two nodes have no common key.
    pub is_final: bool,
}

/// The remote nodes that this controller knows.
#[derive(Clone, Debug, Default)]
pub(crate) struct Remotes {
    /// Known nodes, with whether they are up.
    nodes: BTreeMap<String, bool>,
    /// This controller's connections.
    connections: BTreeMap<String, Connection>,
    /// Sessions of clients on remote nodes with this node's daemons, by id.
    sessions: BTreeMap<String, Session>,
}

impl Remotes {
    /// Returns a node's name and whether the node is up. Names ignore case.
    pub(crate) fn find(&self, name: &str) -> Option<(&str, bool)> {
        let found = self.nodes.iter().find(|(known, _)| known.eq_ignore_ascii_case(name));
        found.map(|(known, is_up)| (known.as_str(), *is_up))
    }

    /// Returns the number of known nodes.
    pub(crate) fn count(&self) -> usize {
        self.nodes.len()
    }
}
