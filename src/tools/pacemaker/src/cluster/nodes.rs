//! Finds out which node a tool runs for, and what the controller and pacemakerd know about nodes.

use crate::base::{Explain, Failure, Outcome};
use core_messages::{
    exit,
    nodes::{self, KnownNode},
};
use core_types::Release;
use core_xml::Document;
use pacemaker_client::{CALL_TIMEOUT, controller::Client};

pub(crate) use pacemaker_admin::nodes::{health, health_line, ping, write_health};
pub(crate) use pacemaker_client::settings::{attribute_owner, node_of_agent as of_agent};

pub(crate) fn connect() -> Outcome<Client> {
    Client::connect_within(CALL_TIMEOUT).or_fail("Could not connect to controller")
}

/// Returns the controller's answer to a question.
pub(crate) fn query(question: Document) -> Outcome<Document> {
    connect()?.ask(question).or_fail("No answer from the controller")
}

/// Returns the name of the node with an id, by default of the local one.
pub(crate) fn name(id: Option<u32>, release: Release) -> Outcome<String> {
    let node = KnownNode::described_in(&query(nodes::describe(id, release))?);
    node.name.ok_or_else(|| Failure::new(exit::NO_HOST, "Node is not known to cluster"))
}
