//! What the engine asks of its daemon.

use crate::config::NodeIds;
use crate::messaging::{ClientId, Packet};
use crate::resources::{DeviceCommand, Holding, Script};
use core_heartbeat_messages::{Message, NodeName};
use core_types::Level;
use std::rc::Rc;

/// The way in which a run of the daemon ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    /// All groups are stopped.
    Exit,
    /// A new run follows. It inherits these groups.
    Restart(Holding),
    /// Groups may still be running. The peer will fence this node.
    Abort,
    /// The machine must reboot at once.
    Reboot,
}

/// An output of the engine.
#[derive(Debug)]
pub enum Action {
    /// Send a packet on all media.
    Transmit(Rc<Packet>),
    /// Send these bytes to a ping node, in an echo request.
    Ping(NodeName, Vec<u8>),
    /// A heartbeat went out: feed the watchdog.
    Beat,
    /// Open the socket for clients.
    Listen,
    /// Send a message to a client, and then this signal unless it is 0.
    Deliver(ClientId, Message, u32),
    /// Close a connection after its last message.
    Close(ClientId),
    /// Store this text as `hostcache`.
    StoreHosts(String),
    /// Store corosync's node ids, and write its configuration. The first one precedes the start of all programs.
    StoreIds(NodeIds),
    /// Read haresources, and report its groups.
    ReadGroups,
    /// Run a script. Report what it has written to the FIFO, and then its exit.
    Run(Script),
    /// Use the fence device, and report the result.
    UseDevice(DeviceCommand),
    /// Start the program with this index, and report its exit.
    StartChild(usize),
    /// Send SIGTERM to the program with this index.
    TerminateChild(usize),
    /// Send SIGKILL to it.
    KillChild(usize),
    /// Log a line.
    Log(Level, String),
    /// End this run.
    End(Ending),
}
