//! Messages of a remote node's clients, which the executor there and the cluster's controller relay to each other.

use super::{OPERATION, set_root_attributes};
use core_xml::Document;

const PROXY_OPERATION: &str = "lrmd_ipc_op";
const SESSION: &str = "lrmd_ipc_session";
const MESSAGE_ID: &str = "lrmd_ipc_msg_id";
const MESSAGE_FLAGS: &str = "lrmd_ipc_msg_flags";
/// Element with a client's or a daemon's message.
pub const PROXY_PAYLOAD: &str = "lrmd_ipc_msg";
/// Attribute with the user of a relayed request.
pub const PROXY_USER: &str = "lrmd_ipc_user";
/// Name and value of the attribute with the role of relayed requests in access rules.
pub const RELAYED_ROLE: (&str, &str) = ("acl_role", "pacemaker-remote");
/// Name of the socket that a client connects to.
const SOCKET: &str = "lrmd_ipc_server";
/// Name and value of the attribute that marks a message to a remote executor as relayed.
pub const RELAY: (&str, &str) = (OPERATION, "ipc_fwd");

/// A message to a client on a remote node. A session is one connection of a client.
#[derive(Clone, Copy, Debug)]
pub enum ProxyMessage<'a> {
    /// The remote node may shut down.
    ShutdownAccepted,
    /// The remote node's shutdown request is not handled.
    ShutdownRefused,
    /// A session has ended.
    Destroy {
        /// Id of the session.
        session: Option<&'a str>,
    },
    /// A daemon's event.
    Event {
        /// Id of the session.
        session: Option<&'a str>,
        /// The event.
        payload: &'a Document,
    },
    /// A daemon's reply.
    Response {
        /// Id of the session.
        session: Option<&'a str>,
        /// Id of the client's request.
        id: i32,
        /// The reply.
        payload: &'a Document,
    },
}

impl<'a> ProxyMessage<'a> {
    /// Reads a message, given what [`payload_of`] returns for it. Returns `None` for an unknown or incomplete one.
    #[must_use]
    pub fn of(message: &'a Document, payload: Option<&'a Document>) -> Option<ProxyMessage<'a>> {
        let root = message.root();
        let (session, id) = (message.attribute(root, SESSION), message.integer(root, MESSAGE_ID).unwrap_or(0));
        match message.attribute(root, PROXY_OPERATION)? {
            "shutdown_ack" => Some(ProxyMessage::ShutdownAccepted),
            "shutdown_nack" => Some(ProxyMessage::ShutdownRefused),
            "destroy" => Some(ProxyMessage::Destroy { session }),
            "event" => payload.map(|payload| ProxyMessage::Event { session, payload }),
            "response" => payload.map(|payload| ProxyMessage::Response { session, id, payload }),
            _ => None,
        }
    }

    /// Creates the message.
    #[must_use]
    pub fn document(&self) -> Document {
        let (operation, session, id, payload) = match *self {
            ProxyMessage::ShutdownAccepted => ("shutdown_ack", None, None, None),
            ProxyMessage::ShutdownRefused => ("shutdown_nack", None, None, None),
            ProxyMessage::Destroy { session } => ("destroy", session, None, None),
            ProxyMessage::Event { session, payload } => ("event", session, None, Some(payload)),
            ProxyMessage::Response { session, id, payload } => {
                ("response", session, Some(id.to_string()), Some(payload))
            }
        };
        envelope(
            &[
                (PROXY_OPERATION, Some(operation)),
                (SESSION, session),
                (MESSAGE_ID, id.as_deref()),
                (RELAY.0, Some(RELAY.1)),
            ],
            payload,
        )
    }
}

/// Creates a message in either direction.
fn envelope(attributes: &[(&str, Option<&str>)], payload: Option<&Document>) -> Document {
    let mut message = Document::new("lrmd_ipc_proxy");
    set_root_attributes(&mut message, attributes);
    if let Some(payload) = payload {
        let holder = message.append_element(message.root(), PROXY_PAYLOAD);
        message.insert_copy(holder, None, payload, payload.root());
    }
    message
}

/// A message of a remote node to its controller, which reads it as a [`ProxyRequest`].
#[derive(Clone, Copy, Debug)]
pub enum ClientMessage<'a> {
    /// A client has connected to this socket.
    Open(&'a str),
    /// The node wants to shut down.
    Shutdown,
    /// The client has gone.
    Destroy,
    /// A client's request.
    Request {
        /// The client's name.
        client: &'a str,
        /// The client's user.
        user: &'a str,
        /// Id of the request.
        id: i32,
        /// Flags of the request (`enum crm_ipc_flags`).
        flags: u32,
        /// The request.
        payload: &'a Document,
    },
}

impl ClientMessage<'_> {
    /// Creates the message for a session.
    #[must_use]
    pub fn document(&self, session: &str) -> Document {
        let (operation, session) = (|name| (PROXY_OPERATION, Some(name)), (SESSION, Some(session)));
        match *self {
            ClientMessage::Open(socket) => envelope(&[operation("new"), (SOCKET, Some(socket)), session], None),
            ClientMessage::Shutdown => envelope(&[operation("shutdown_req"), session], None),
            ClientMessage::Destroy => envelope(&[operation("destroy"), session], None),
            ClientMessage::Request { client, user, id, flags, payload } => {
                let (id, flags) = (id.to_string(), flags.to_string());
                let attributes = [
                    operation("request"),
                    session,
                    ("lrmd_ipc_client", Some(client)),
                    (PROXY_USER, Some(user)),
                    (MESSAGE_ID, Some(&id)),
                    (MESSAGE_FLAGS, Some(&flags)),
                ];
                envelope(&attributes, Some(payload))
            }
        }
    }
}

/// What a remote node's client wants.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProxyOperation<'a> {
    /// Connect the client to the daemon with this socket.
    Open(&'a str),
    /// Let the node shut down.
    Shutdown,
    /// End the session.
    Destroy,
    /// Send the request in [`PROXY_PAYLOAD`] to the daemon.
    Request,
    /// An unknown operation with its name.
    Other(&'a str),
}

/// A message of a remote node's client, without its payload.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProxyRequest<'a> {
    /// The operation.
    pub operation: ProxyOperation<'a>,
    /// Id of the session.
    pub session: &'a str,
    /// Id of the client's request.
    pub id: i32,
    /// Flags of the client's request (`enum crm_ipc_flags`).
    pub flags: u32,
}

impl<'a> ProxyRequest<'a> {
    /// Reads a message. Returns `None` without an operation or a session.
    #[must_use]
    pub fn of(message: &'a Document) -> Option<ProxyRequest<'a>> {
        let attribute = |name| message.attribute(message.root(), name);
        let number = |name| attribute(name).and_then(|text| text.parse::<i32>().ok()).unwrap_or(0);
        let operation = match attribute(PROXY_OPERATION)? {
            name if name.eq_ignore_ascii_case("new") => ProxyOperation::Open(attribute(SOCKET).unwrap_or_default()),
            name if name.eq_ignore_ascii_case("shutdown_req") => ProxyOperation::Shutdown,
            name if name.eq_ignore_ascii_case("destroy") => ProxyOperation::Destroy,
            name if name.eq_ignore_ascii_case("request") => ProxyOperation::Request,
            name => ProxyOperation::Other(name),
        };
        let (id, flags) = (number(MESSAGE_ID), number(MESSAGE_FLAGS).cast_unsigned());
        Some(ProxyRequest { operation, session: attribute(SESSION)?, id, flags })
    }
}

/// Returns a copy of the message that a relayed request has for a daemon; `None` if it has none.
#[must_use]
pub fn payload_of(message: &Document) -> Option<Document> {
    let holder = message.child(message.root(), Some(PROXY_PAYLOAD))?;
    message.elements(holder).next().map(|payload| message.extract(payload))
}

/// Returns whether a client's message changes an attribute of a node that it does not name: its own, whose name it does not know.
/// The arguments are the message's type, task and node.
#[must_use]
pub fn lacks_node(kind: Option<&str>, task: Option<&str>, host: Option<&str>) -> bool {
    let is_change = matches!(task, Some("update" | "update-both" | "update-delay"));
    kind.is_some_and(|kind| kind.eq_ignore_ascii_case("attrd")) && is_change && host.is_none()
}

/// Returns whether a notification is a message of a remote node's client.
#[must_use]
pub fn is_relayed(notice: &Document) -> bool {
    notice.attribute(notice.root(), SESSION).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::{Form, Limits};

    #[test]
    fn a_response_names_its_session_and_request() {
        let payload = Document::new("ack");
        let message = ProxyMessage::Response { session: Some("s"), id: 7, payload: &payload }.document();
        assert_eq!(
            message.text(message.root(), Form::Compact),
            "<lrmd_ipc_proxy lrmd_ipc_op=\"response\" lrmd_ipc_session=\"s\" lrmd_ipc_msg_id=\"7\" lrmd_op=\"ipc_fwd\">\
             <lrmd_ipc_msg><ack/></lrmd_ipc_msg></lrmd_ipc_proxy>"
        );
        assert!(is_relayed(&message));
        let text = "<m lrmd_ipc_op='request' lrmd_ipc_session='s' lrmd_ipc_msg_id='7' lrmd_ipc_msg_flags='256'/>";
        let request = ProxyRequest { operation: ProxyOperation::Request, session: "s", id: 7, flags: 256 };
        assert_eq!(ProxyRequest::of(&Document::parse(text, Limits::default()).unwrap()), Some(request));
    }
}
