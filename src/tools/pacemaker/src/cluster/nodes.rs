//! Finds out which node a tool runs for, and what the controller and pacemakerd know about nodes.

use crate::base::{Explain, Failure, Outcome};
use core_messages::{
    controller, exit,
    nodes::{self, KnownNode},
};
use core_types::Release;
use core_xml::Document;
use pacemaker_client::Daemon;

pub(crate) use pacemaker_admin::nodes::{health, health_line, ping, write_health};
pub(crate) use pacemaker_client::settings::{attribute_owner, node_of_agent as of_agent};

/// Sends a request to the controller, and returns the connection once it is acknowledged.
pub(crate) fn send(request: &Document) -> Outcome<Daemon> {
    let mut daemon = Daemon::connect(controller::NAME, 0).or_fail("Could not connect to controller")?;
    daemon.call(request).or_fail("Could not send the request to the controller")?;
    Ok(daemon)
}

/// Returns the controller's answer to a request.
pub(crate) fn query(request: &Document) -> Outcome<Document> {
    send(request)?.event().or_fail("No answer from the controller")
}

/// Returns the name of the node with an id, by default of the local one.
pub(crate) fn name(id: Option<u32>, release: Release) -> Outcome<String> {
    let node = KnownNode::described_in(&query(&nodes::describe(id, release))?);
    node.name.ok_or_else(|| Failure::new(exit::NO_HOST, "Node is not known to cluster"))
}
