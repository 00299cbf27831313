//! Nodes that run pacemaker_remote instead of the cluster's daemons: remote nodes, guests and the containers of bundles
//! (`controld_remote_ra.c`, 2.1.5).
//!
//! A cluster node has a connection to each of them. In the configuration, this connection is a resource with the agent
//! `ocf:pacemaker:remote` and the name of the remote node. Its controller carries out operations on the connection itself, and has
//! the remote node's executor run operations on the resources there. The id of a remote node is its name.

mod connection;
mod nodes;
mod operations;
mod relay;
mod state;

pub use relay::SessionRequest;

pub(crate) use nodes::RemoteNodes;
pub(crate) use relay::Sessions;
pub(crate) use state::{RemoteState, handle_remote_state, record_fenced_guest, record_fenced_remote, report_remote};

use connection::Connection;
use core_xml::Document;
use std::{collections::BTreeMap, time::Duration};

/// Something that the daemon must do for a remote node.
#[derive(Clone, Debug)]
pub enum RemoteAction {
    /// Connect to the node's executor. [`crate::Controller::handle_remote_connected`] follows.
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
    /// Connect a client on the node to one of this node's daemons. [`crate::Controller::handle_session_ended`] follows when this connection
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

/// What the executor of a remote node says about itself when a controller connects.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Greeting {
    /// Time since it started; `None` from older ones.
    pub uptime: Option<Duration>,
    /// Its node's `PCMK_node_start_state`.
    pub start_state: Option<String>,
}

/// This controller's connections to remote nodes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Remotes {
    /// Connections by the name of their node.
    connections: BTreeMap<String, Connection>,
}
