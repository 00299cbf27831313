//! Asks the controller and pacemakerd about their state and about nodes.

use core_cib_model::values::Notation;
use core_messages::{
    launcher::{self, Health},
    nodes::{NodeInfo, Pong},
};
use core_status::Markup;
use core_types::{Change::ConnectionErrorsAreShort, Release};
use nix::errno::Errno;
use pacemaker_client::{RequestError, controller::Client as Controller, launcher::Client as Launcher};
use std::time::Duration;

/// Timeout for an answer, if the user sets none.
pub const DEFAULT_TIMEOUT: Duration = Duration::from_secs(30);

/// The daemon that a request goes to.
#[derive(Clone, Copy)]
pub enum Asked<'a> {
    /// The local pacemakerd.
    Launcher,
    /// The controller of a node, such as `n1` or `DC`.
    Controller(&'a str),
}

impl Asked<'_> {
    /// Returns the error that a release reports for a failed request, and its message if it has one.
    pub fn explain(self, error: RequestError, timeout: Duration, release: Release) -> (RequestError, Option<String>) {
        let is_short = release.has(ConnectionErrorsAreShort);
        let daemon = if matches!(self, Asked::Launcher) { "launcher" } else { "controller" };
        if error != Errno::ETIMEDOUT.into() {
            let message = (!is_short).then(|| format!("error: Could not connect to {daemon}: {error}"));
            return (error, message);
        }

        let time = timeout.as_millis();
        match self {
            Asked::Controller(node) if is_short => {
                let message =
                    format!("error: Timed out after {time}ms waiting for reply from controller API on {node}");
                (Errno::EAGAIN.into(), Some(message))
            }
            _ => (error, Some(format!("error: No reply received from {daemon} before timeout ({time}ms)"))),
        }
    }
}

/// Returns what the controller knows about a node, by default the local one; `None` for an unknown node.
pub fn describe(id: Option<u32>, timeout: Duration) -> Result<Option<NodeInfo>, RequestError> {
    Ok(Controller::connect_within(timeout)?.describe(id)?)
}

/// Returns the state of a node's controller, by default of the DC's.
pub fn ping(node: Option<&str>, timeout: Duration) -> Result<Pong, RequestError> {
    Ok(Controller::connect_within(timeout)?.ping(node)?)
}

/// Returns the state of this node's pacemakerd.
pub fn health(client: &str, timeout: Duration) -> Result<Health, RequestError> {
    let health = Launcher::connect_within(client, timeout).and_then(|mut launcher| launcher.health());
    match health.map_err(RequestError::from) {
        Err(error) if error == Errno::EREMOTEIO.into() => {
            Ok(Health { state: Health::REMOTE.to_owned(), last_success: sys_cib::now().timestamp() })
        }
        health => health,
    }
}

/// Returns the daemon that has a state, and the time of its last check.
fn origin_of(health: &Health) -> (&str, String) {
    let daemon = if health.state == Health::REMOTE { "pacemaker-remoted" } else { launcher::NAME };
    (daemon, sys_cib::local(health.last_success).text(Notation::Calendar))
}

/// Describes the state of pacemakerd in one line.
pub fn health_line(health: &Health) -> String {
    let (daemon, time) = origin_of(health);
    format!("Status of {daemon}: '{}' (last updated {time})", health.describe())
}

/// Adds the state of pacemakerd to a document.
pub fn write_health(health: &Health, markup: &mut Markup) {
    let (daemon, time) = origin_of(health);
    markup
        .begin("pacemakerd")
        .attribute("sys_from", daemon)
        .attribute("state", &health.state)
        .attribute("last_updated", time)
        .end();
}
