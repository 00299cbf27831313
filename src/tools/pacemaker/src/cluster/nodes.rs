//! Finds out which node a tool runs for, and what the controller knows about nodes.

use crate::base::{Explain, Failure, Outcome};
use core_messages::{
    controller, exit,
    nodes::{self, KnownNode},
};
use core_types::{Change, Release};
use core_xml::Document;
use sys_os::variable;
use sys_pcmk_client::Daemon;

/// Returns the node on which the calling agent runs; `None` outside an agent.
pub(crate) fn of_agent() -> Option<String> {
    variable("OCF_RESKEY_CRM_meta_on_node")
}

/// Returns the node whose attributes are meant: the named one, or else the calling agent's. An agent in a bundle may be
/// configured to use those of its container's host. `None` stands for the local node.
pub(crate) fn attribute_owner(named: Option<String>, release: Release) -> Option<String> {
    if named.as_ref().is_some_and(|name| !["auto", "localhost"].contains(&&*name.to_ascii_lowercase())) {
        return named;
    }
    let prefix = if release.has(Change::ToolsFollowAttributeTarget) { "OCF_RESKEY_" } else { "" };
    let meta = |name| variable(&format!("{prefix}CRM_meta_{name}"));
    let uses_host = meta("container_attribute_target").is_some_and(|target| target.eq_ignore_ascii_case("host"));
    meta("physical_host").filter(|_| uses_host).or_else(of_agent).or(named)
}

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
