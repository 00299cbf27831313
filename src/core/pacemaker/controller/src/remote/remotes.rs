//! This controller's connections to remote nodes. The other files of this module add their steps.

use super::absences::Absences;
use crate::{executor::Known, interface::Greeting};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// This controller's connections to remote nodes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Remotes {
    /// Connections by the name of their node.
    pub(super) connections: BTreeMap<String, Connection>,
    /// The nodes in maintenance mode, as the CIB has them. They are only followed while there are connections.
    pub(super) in_maintenance: BTreeSet<String>,
    /// The nodes that have shut down in order, and may return.
    pub(crate) absences: Absences,
}

/// The state of a connection.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Phase {
    #[default]
    Closed,
    /// The operation with this number opens it, until this time.
    Opening {
        number: u32,
        until: Duration,
    },
    Open,
}

/// Whether another controller takes a connection over: a live migration.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Takeover {
    #[default]
    None,
    Expected,
    Done,
}

/// A connection to a remote node.
#[derive(Clone, Debug, Default)]
pub(super) struct Connection {
    pub(super) phase: Phase,
    pub(super) takeover: Takeover,
    /// Whether a resource of the cluster runs the node. Its watchdog is not the node's own.
    pub(super) is_guest: bool,
    /// Whether the node was fenced, and has not answered since. Nothing runs there, although the connection may seem to be open.
    pub(super) is_fenced: bool,
    /// Whether the node has asked to shut down since this controller connected.
    pub(super) is_leaving: bool,
    /// Whether the last connection has ended in maintenance mode without that request, or perhaps with a crash of the controller.
    pub(super) has_crashed: bool,
    /// The `stonith-watchdog-timeout` in the last check of the node's watchdog, and whether sbd was to guard the node.
    pub(super) last_check: Option<(Option<String>, bool)>,
    /// Whether its executor was last told that the node is in maintenance mode.
    pub(super) has_announced_maintenance: bool,
    /// Recurring monitors that have reported a success. They only report a change.
    pub(super) reported: BTreeSet<u32>,
    /// What the node has said about itself.
    pub(super) greeting: Greeting,
    /// What its executor knew when this controller connected.
    pub(super) known: Option<Known>,
}
