//! Corosync and the network between the nodes, as pacemaker's daemons use them: Systole's engines, or a model.

mod engines;
mod model;

pub(crate) use engines::Engines;
pub(crate) use model::Model;

use crate::part::Part;
use core_xml::Document;
use corosync_sim::faults::Fault;
use std::{rc::Rc, time::Duration};

/// The corosync on which pacemaker's daemons run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Corosync {
    /// Systole's: totem, CPG and votequorum, on a network that also loses and delays frames.
    Real,
    /// A model, which is faster. It delivers messages at once or in the next ring.
    Model,
}

/// A message between daemons of the same kind.
#[derive(Clone, Debug)]
pub(crate) struct Message {
    pub(crate) part: Part,
    /// Name of the node that it is for; `None` for all.
    pub(crate) to: Option<String>,
    pub(crate) content: Rc<Document>,
    /// Length of its text, if the sender has written one.
    pub(crate) length: Option<usize>,
}

impl Message {
    pub(crate) fn is_for(&self, node: &str) -> bool {
        self.to.as_ref().is_none_or(|to| to == node)
    }
}

/// What a daemon learns from corosync.
#[derive(Clone, Debug)]
pub(crate) enum Delivery {
    /// Members of the daemon's group.
    Members(Vec<usize>),
    /// Nodes in the ring, and whether they have quorum.
    Quorum(Vec<usize>, bool),
    /// A message from a node.
    Message(usize, Message),
}

/// Deliveries to daemons, in one order.
pub(crate) type Deliveries = Vec<(usize, Part, Delivery)>;

/// The network and the corosyncs of all nodes. The model needs none of the methods that have a default, except for
/// [`Network::form_rings`] and [`Network::copy`].
pub(crate) trait Network {
    /// Starts a node's corosync.
    fn start(&mut self, node: usize);
    /// Ends a node's corosync at once.
    fn stop(&mut self, node: usize);
    /// Returns whether a node's corosync runs.
    fn is_up(&self, node: usize) -> bool;
    /// Moves a node to a network partition. All nodes that are not cut off are in partition 0.
    fn cut(&mut self, node: usize, side: usize);
    /// Ends all cuts and other faults of the network, and all pauses of corosync.
    fn heal(&mut self);
    /// Returns whether a node is in one ring with all others that run, and reaches them.
    fn is_in_full_ring(&self, node: usize) -> bool;
    /// Adds a daemon to its CPG group. Returns the deliveries that follow at once.
    fn join(&mut self, node: usize, part: Part) -> Deliveries;
    /// Removes a daemon from its CPG group. Returns the deliveries that follow at once.
    fn leave(&mut self, node: usize, part: Part) -> Deliveries;
    /// Sends a message to its CPG group, after the node's waiting messages. Returns the deliveries that follow at once.
    fn send(&mut self, from: usize, message: Message) -> Deliveries;

    /// Returns whether a node's corosync accepts new members of groups now.
    fn accepts_members(&self, node: usize) -> bool {
        self.is_up(node)
    }

    /// Returns a copy that goes on independently. Only the model has one.
    fn copy(&self) -> Option<Box<dyn Network>> {
        None
    }

    /// Forms a ring of all nodes that reach each other, unless corosync does that by itself.
    fn form_rings(&mut self) -> Deliveries {
        Deliveries::new()
    }

    /// Lets time pass until there is something to deliver. Returns that with its time, or `None` at the time `until`.
    fn advance(&mut self, _until: Duration) -> Option<(Duration, Deliveries)> {
        None
    }

    /// Injects a fault of the network or of corosync's process.
    fn inject_corosync_fault(&mut self, _fault: Fault) {}

    /// Describes the first guarantee that corosync has violated so far, if any.
    fn violation(&self) -> Option<String> {
        None
    }

    /// Checks corosync's final state and its whole history after the faults. Describes the first violation, if any.
    fn find_recovery_flaw(&self) -> Option<String> {
        None
    }
}

impl Clone for Box<dyn Network> {
    fn clone(&self) -> Box<dyn Network> {
        self.copy().expect("only clusters on the model are copied")
    }
}
