//! Finds out which node a tool runs for, and what the controller and pacemakerd know about nodes.

use crate::base::{Explain, Failure, Outcome};
use core_messages::{
    controller, exit,
    launcher::{self, Health},
    nodes::{self, KnownNode, Pong},
};
use core_status::Markup;
use core_types::Release;
use core_values::Notation;
use core_xml::Document;
use nix::errno::Errno;
use std::time::Duration;
use sys_pacemaker_client::{Daemon, RequestError};

pub(crate) use sys_pacemaker_client::settings::{attribute_owner, node_of_agent as of_agent};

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

/// Returns a daemon's answer to a request. Each step has a time limit.
pub(crate) fn ask(daemon: &str, request: &Document, timeout: Duration) -> Result<Document, RequestError> {
    let mut daemon = Daemon::connect_within(daemon, 0, timeout)?;
    daemon.call(request)?;
    daemon.event()
}

/// Returns the state of a node's controller, by default of the DC's.
pub(crate) fn ping(node: Option<&str>, timeout: Duration, release: Release) -> Result<Pong, RequestError> {
    Ok(Pong::of(&ask(controller::NAME, &nodes::ping(node, release), timeout)?).ok_or(Errno::EBADMSG)?)
}

/// Returns the state of this node's pacemakerd.
pub(crate) fn health(client: &str, timeout: Duration, release: Release) -> Result<Health, RequestError> {
    match ask(launcher::NAME, &launcher::ping(client, release), timeout) {
        Err(error) if error == Errno::EREMOTEIO.into() => {
            Ok(Health { state: Health::REMOTE.to_owned(), last_success: sys_cib::now().timestamp() })
        }
        answer => Ok(Health::of(&answer?).ok_or(Errno::EBADMSG)?),
    }
}

/// Returns the daemon that has a state, and the time of its last check.
fn origin_of(health: &Health) -> (&str, String) {
    let daemon = if health.state == Health::REMOTE { "pacemaker-remoted" } else { launcher::NAME };
    (daemon, sys_cib::local(health.last_success).text(Notation::Calendar))
}

/// Describes the state of pacemakerd in one line.
pub(crate) fn health_line(health: &Health) -> String {
    let (daemon, time) = origin_of(health);
    format!("Status of {daemon}: '{}' (last updated {time})", health.describe())
}

/// Adds the state of pacemakerd to a document.
pub(crate) fn write_health(health: &Health, markup: &mut Markup) {
    let (daemon, time) = origin_of(health);
    markup
        .begin("pacemakerd")
        .attribute("sys_from", daemon)
        .attribute("state", &health.state)
        .attribute("last_updated", time)
        .end();
}
