//! Messages of pacemakerd's clients, such as `crmadmin`, `crm_mon` and sbd (`pcmkd_messages.c`, 2.1.5).

use crate::cib::Acknowledgement;
use crate::{envelope, set_root_attributes};
use core_types::Release;
use core_xml::Document;

/// Pacemakerd's socket.
pub const NAME: &str = "pacemakerd";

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
            "quit" => Request::Stop,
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
