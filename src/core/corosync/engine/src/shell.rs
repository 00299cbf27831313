//! The interface between the engine and the process around it, which does all I/O.

use crate::service::{Link, NodeStatus, Request};
use crate::statistics::Statistics;
use core_corosync_config::map::Change;
use core_types::{ConnId, CsError, Level, Nanos, NodeId, RingId, ServiceId};
use std::fmt;
use std::net::IpAddr;

/// The receivers of a frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Destination {
    /// One other node. Only tokens are sent this way.
    Node(NodeId),
    /// All other configured nodes.
    Everyone,
}

/// The I/O functions of the daemon or a simulation. They must not block or call the engine.
pub trait Shell {
    /// Returns the monotonic time.
    fn now(&self) -> Nanos;
    /// Returns the nanoseconds since 1970.
    fn wall_clock(&self) -> u64;

    /// Sends a frame to other nodes. Returns false if the transport could not send it.
    fn send(&mut self, destination: Destination, frame: &[u8]) -> bool;
    /// Discards received frames that were not passed to the engine yet.
    fn discard_received(&mut self);
    /// Checks whether the network interface is still up, after the token was lost and before the ring forms anew.
    fn check_interface(&mut self) {}
    /// Has the ring id stored, so that this node does not reuse it after a crash. If this returns false, the engine does nothing
    /// more, and the process must exit.
    fn store_ring_id(&mut self, ring: RingId) -> bool;
    /// Opens the log files again; see `crate::service::Host::reopen_logs`.
    fn reopen_logs(&mut self) -> Result<(), CsError>;
    /// Reports the ring's members. Some transports monitor their interface while this node is the only one.
    fn set_members(&mut self, members: &[NodeId]);

    /// Sends the reply to a client's request.
    fn respond(&mut self, conn: ConnId, parts: &[&[u8]]);
    /// Reports that a client's request was refused, either because it is invalid or with CS_ERR_TRY_AGAIN.
    fn refused(&mut self, conn: ConnId, error: CsError);
    /// Sends an event to a client, or queues it until the client has room.
    fn event(&mut self, conn: ConnId, parts: &[&[u8]]);
    /// Returns whether to accept a client's next message now. Returns false while too many events wait for the client.
    fn accepts_message(&mut self, conn: ConnId) -> bool;
    /// Ends a client's connection. The shell calls `client_disconnected` later.
    fn disconnect(&mut self, conn: ConnId);
    /// Creates a service's socket. The error is the reason for the log.
    fn listen(&mut self, service: ServiceId) -> Result<(), String>;
    /// Removes a service's socket before the service is unloaded.
    fn remove_socket(&mut self, service: ServiceId);
    /// Allows or refuses new clients (`cs_ipc_allow_connections`).
    fn serve_clients(&mut self, open: bool);

    /// Reports a change in the map. The process must apply changed settings of logging and totem.
    fn map_changed(&mut self, change: &Change);
    /// Carries out a service's request to the daemon.
    fn request(&mut self, request: Request);
    /// Logs a line.
    fn log(&mut self, subsystem: &'static str, level: Level, line: fmt::Arguments<'_>);

    /// Returns a node's configured addresses with their link numbers.
    fn addresses(&self, node: NodeId) -> Vec<(u8, IpAddr)>;
    /// Returns a node's links, or `None` for an unknown node.
    fn links(&self, node: NodeId) -> Option<Vec<Link>>;
    /// Returns a node's status from the transport. `is_known` is whether totem knows the node.
    fn node_status(&self, node: NodeId, is_known: bool) -> Result<NodeStatus, CsError>;

    /// Returns the statistics that the process counts.
    fn statistics(&self) -> &dyn Statistics;
}
