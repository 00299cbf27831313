//! Messages of pacemakerd's clients, such as `crmadmin`, `crm_mon` and sbd (`pcmkd_messages.c`, 2.1.5).

use crate::cib::Acknowledgement;
use crate::{envelope, set_root_attributes};
use core_types::{Change, Release};
use core_xml::Document;

/// Pacemakerd's socket.
pub const NAME: &str = "pacemakerd";

/// The task of a request to stop all daemons.
pub const STOP: &str = "quit";

/// Acknowledges a request whose reply follows as an event.
pub const ACK_PENDING: Acknowledgement =
    Acknowledgement { name: "ack", function: "handle_ping_request", line: 47, status: 112, protocol: None };
/// Acknowledges a request that has no other reply.
pub const ACK: Acknowledgement = Acknowledgement { function: "handle_node_cache_request", status: 0, ..ACK_PENDING };
/// Refuses an unknown request.
pub const ACK_INVALID: Acknowledgement = Acknowledgement { function: "handle_unknown_request", status: 2, ..ACK };
/// Refuses an unreadable message.
pub const NACK: Acknowledgement = Acknowledgement { function: "pcmk_ipc_dispatch", status: 76, ..ACK };

/// What a client wants from pacemakerd.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Request<'a> {
    /// Its state. Contains the client's name for itself.
    Ping(&'a str),
    /// To stop all daemons.
    Stop,
    /// To forget a node. Pacemakerd knows none.
    ForgetNode,
    /// Something that pacemakerd cannot do.
    Unknown(&'a str),
}

impl<'a> Request<'a> {
    /// Reads a message.
    #[must_use]
    pub fn of(message: &'a Document) -> Request<'a> {
        let attribute = |name| message.attribute(message.root(), name).unwrap_or_default();
        match attribute("crm_task") {
            "ping" => Request::Ping(attribute("crm_sys_from")),
            STOP => Request::Stop,
            "rm_node_cache" => Request::ForgetNode,
            task => Request::Unknown(task),
        }
    }
}

/// Creates the reply to a ping. `last_success` is the time of the last check that a daemon passed, in seconds since 1970.
#[must_use]
pub fn pong(request: &Document, state: &str, last_success: u64, release: Release) -> Document {
    let mut pong = Document::new("ping_response");
    let attributes = [
        ("crm_subsystem", request.attribute(request.root(), "crm_sys_to")),
        ("pacemakerd_state", Some(state)),
        ("crm-timestamp", Some(&*last_success.to_string())),
        ("result", Some("ok")),
    ];
    set_root_attributes(&mut pong, &attributes);
    envelope::reply(request, "handle_ping_request", &pong, release)
}

/// Creates the reply to a request to stop.
#[must_use]
pub fn stopping(request: &Document, is_allowed: bool, release: Release) -> Document {
    let mut answer = Document::new("shutdown");
    set_root_attributes(&mut answer, &[("op-status", Some(if is_allowed { "0" } else { "4" }))]);
    envelope::reply(request, "handle_shutdown_request", &answer, release)
}

/// Returns false if an event refuses a request to stop. Returns true for any other event.
#[must_use]
pub fn accepts_stop(event: &Document) -> bool {
    let status = event.walk(event.root()).nodes().find_map(|node| event.attribute(node, "op-status"));
    status.is_none_or(|status| status == "0")
}

/// Stands for the commit of a build of pacemaker.
pub const BUILD: &str = concat!("systole-", env!("CARGO_PKG_VERSION"));

/// Returns what Debian's pacemaker and Systole's parts of it support together, and the distribution's defaults.
#[must_use]
pub fn features(release: Release) -> Vec<&'static str> {
    let mut names = vec![
        "agent-manpages",
        "cibsecrets",
        "corosync-ge-2",
        "generated-manpages",
        "lha",
        "monotonic",
        "ncurses",
        "systemd",
    ];
    names.extend(if release.has(Change::NewFeatureNames) { ["lsb", "service"] } else { ["nagios", "remote"] });
    names.extend(release.chosen_defaults());
    names.sort_unstable();
    names
}

/// Creates the request for pacemakerd's state. `client` is the name in its log.
#[must_use]
pub fn ping(client: &str, release: Release) -> Document {
    envelope::Request { task: "ping", to: NAME, from: client, host: None, reference: "ping" }.document("ping", release)
}

/// What pacemakerd answers to a [`ping`].
#[derive(Clone, Debug)]
pub struct Health {
    /// The name of its state, such as `running`.
    pub state: String,
    /// The time of the last check that a daemon passed, in seconds since 1970.
    pub last_success: i64,
}

impl Health {
    /// The state that tools show on a remote node, which has no pacemakerd.
    pub const REMOTE: &str = "remote";
    /// The state in which all daemons have started.
    pub const RUNNING: &str = "running";
    /// The state that tells sbd that the node needs no guard any more.
    pub const STOPPED: &str = "shutdown_complete";

    /// Reads an answer.
    #[must_use]
    pub fn of(answer: &Document) -> Option<Health> {
        let field = |name| answer.attribute(crate::controller::data_in(answer)?, name);
        let last_success = field("crm-timestamp").and_then(|time| time.parse().ok()).unwrap_or(0);
        Some(Health { state: field("pacemakerd_state")?.to_owned(), last_success })
    }

    /// Returns whether the CIB is worth a query. Agents need it while they stop.
    #[must_use]
    pub fn has_cib(&self) -> bool {
        matches!(self.state.as_str(), Health::RUNNING | "shutting_down" | Health::REMOTE)
    }

    /// Describes the state for users.
    #[must_use]
    pub fn describe(&self) -> &'static str {
        match self.state.as_str() {
            "init" => "Initializing pacemaker",
            "starting_daemons" => "Pacemaker daemons are starting",
            "wait_for_ping" => "Waiting for startup trigger from SBD",
            Health::RUNNING => "Pacemaker is running",
            "shutting_down" => "Pacemaker daemons are shutting down",
            Health::STOPPED => "Pacemaker daemons are shut down (reporting to SBD)",
            Health::REMOTE => "pacemaker-remoted is running (on a Pacemaker Remote node)",
            _ => "Invalid pacemakerd state",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::{Form, Limits};

    #[test]
    fn clients_get_what_the_reference_s_library_reads() {
        let text = "<m crm_task='ping' reference='r' crm_sys_from='crmadmin' crm_sys_to='pacemakerd'/>";
        let request = Document::parse(text, Limits::default()).unwrap();
        assert_eq!(Request::of(&request), Request::Ping("crmadmin"));
        let pong = pong(&request, "running", 5, Release::OLDEST);
        let text = pong.text(pong.root(), Form::Compact);
        let content = "<ping_response crm_subsystem=\"pacemakerd\" pacemakerd_state=\"running\" crm-timestamp=\"5\" \
                       result=\"ok\"/>";
        assert!(text.contains("subt=\"response\" reference=\"r\"") && text.contains(content), "{text}");
        assert!(
            accepts_stop(&stopping(&request, true, Release::OLDEST))
                && !accepts_stop(&stopping(&request, false, Release::OLDEST))
        );
    }
}
