//! Clients on remote nodes, such as agents that call `crm_attribute`. A remote node has no daemons that they could ask: its
//! executor relays their messages to this node's daemons.

use super::RemoteAction;
use crate::{Action, Controller, Now, stop};
use core_messages::{
    attributes,
    cib::{ACL_USER, socket},
    controller::{ACK, NAME, set_client, task},
    executor::{PROXY_USER, ProxyMessage, ProxyOperation, ProxyRequest, RELAYED_ROLE, lacks_node, payload_of},
    fencer,
};
use core_pcmk_ipc::Flags;
use core_types::Level;
use core_xml::Document;

/// The daemons that clients on remote nodes can reach, besides the controller.
const SOCKETS: [&str; 4] = [socket::COMMANDS, socket::QUERIES, attributes::NAME, fencer::NAME];
/// Maximum number of sessions of one remote node.
const SESSIONS_MAX: usize = 1000;

/// A client on a remote node that is connected to one of this node's daemons.
#[derive(Clone, Debug)]
pub(super) struct Session {
    /// Name of the remote node.
    pub(super) node: String,
    /// Whether the daemon is this controller.
    is_own: bool,
}

/// A request of a client on a remote node to one of this node's daemons.
#[derive(Clone, Debug)]
pub struct SessionRequest {
    /// Id of the client's session.
    pub session: String,
    /// Id of the message.
    pub id: i32,
    /// Flags of the message (`enum crm_ipc_flags`).
    pub flags: u32,
    /// The message.
    pub message: Document,
}

impl Controller {
    /// Sends a message about a client's session or a shutdown to a remote node's executor.
    fn send_proxy_message(&mut self, node: &str, message: &ProxyMessage<'_>) {
        self.add_action(Action::Remote(node.to_owned(), RemoteAction::Send(message.document())));
    }

    /// Handles a proxy message of a remote node's executor: a client connects, disconnects or sends a request, or the
    /// node wants to shut down.
    pub(crate) fn handle_relayed(&mut self, node: &str, notice: &Document) {
        let Some(ProxyRequest { operation, session, id, flags }) = ProxyRequest::of(notice) else { return };
        let session = session.to_owned();
        match operation {
            ProxyOperation::Open(socket) => self.open_session(node, session, socket),
            ProxyOperation::Destroy => {
                if self.remotes.sessions.remove(&session).is_some_and(|session| !session.is_own) {
                    self.add_action(Action::Remote(node.to_owned(), RemoteAction::CloseSession(session)));
                }
            }
            ProxyOperation::Shutdown => self.handle_remote_shutdown(node),
            ProxyOperation::Request => {
                let Some(message) = payload_of(notice).map(|message| with_remote_identity(message, node)) else {
                    return;
                };
                match self.remotes.sessions.get(&session) {
                    None => return self.send_proxy_message(node, &ProxyMessage::Destroy { session: Some(&session) }),
                    Some(Session { is_own: true, .. }) => {
                        return self.handle_remote_client(node, &session, (id, flags), message);
                    }
                    Some(_) => {}
                }
                let request = SessionRequest { session, id, flags, message };
                self.add_action(Action::Remote(node.to_owned(), RemoteAction::Request(request)));
            }
            ProxyOperation::Other(name) => {
                self.log(Level::Error, "crmd_remote_proxy_cb", format!("Unknown proxy operation: {name}"));
            }
        }
    }

    /// Connects a client on a remote node to the local daemon with this socket name. Ends the session if the daemon is
    /// unknown or the node has too many sessions.
    fn open_session(&mut self, node: &str, session: String, socket: &str) {
        let (is_own, known) = (socket == NAME, SOCKETS.into_iter().find(|known| *known == socket));
        let has_room = self.remotes.sessions.values().filter(|session| session.node == node).count() < SESSIONS_MAX;
        if !has_room || (!is_own && known.is_none()) {
            let reason = if has_room { "no such daemon" } else { "too many connections" };
            let text = format!("Refusing a connection from {node} to {socket}: {reason}");
            self.log(Level::Warning, "crmd_remote_proxy_cb", text);
            return self.send_proxy_message(node, &ProxyMessage::Destroy { session: Some(&session) });
        }
        self.remotes.sessions.insert(session.clone(), Session { node: node.to_owned(), is_own });
        if let Some(socket) = known {
            self.add_action(Action::Remote(node.to_owned(), RemoteAction::OpenSession { session, socket }));
        }
    }

    /// Removes a session whose connection to its daemon has ended, and notifies the remote node.
    pub fn session_ended(&mut self, session: &str, now: Now) {
        self.handle_event(now, |controller| {
            if let Some(Session { node, .. }) = controller.remotes.sessions.remove(session) {
                controller.send_proxy_message(&node, &ProxyMessage::Destroy { session: Some(session) });
            }
        });
    }

    /// Routes a remote client's request to this controller like a local client's. Acknowledges it first if the client
    /// waits for that.
    fn handle_remote_client(&mut self, node: &str, session: &str, (id, flags): (i32, u32), mut message: Document) {
        let (root, is_query) = (message.root(), message.attribute(message.root(), "crm_task") == Some(task::NODE_INFO));
        let has_subject =
            message.integer(root, "id").is_some_and(|id| id > 0) || message.attribute(root, "uname").is_some();
        if is_query && !has_subject {
            // a remote node does not know its own name
            message.set_attribute(root, "uname", node);
        }
        if Flags::from_bits_retain(flags).contains(Flags::CLIENT_RESPONSE) {
            self.send_proxy_message(
                node,
                &ProxyMessage::Response { session: Some(session), id, payload: &ACK.document() },
            );
        }
        set_client(&mut message, session, node);
        self.route(message, true);
    }

    /// Sends a message to a client of this controller on a remote node. Returns false if `session` is not the id of
    /// such a client.
    pub(crate) fn respond_remotely(&mut self, session: &str, message: &Document) -> bool {
        let Some(node) = self.remotes.sessions.get(session).map(|session| session.node.clone()) else { return false };
        self.send_proxy_message(&node, &ProxyMessage::Event { session: Some(session), payload: message });
        true
    }

    /// Handles a remote node that is about to stop. The cluster stops its resources first, unless it does not manage them.
    fn handle_remote_shutdown(&mut self, node: &str) {
        const FUNCTION: &str = "crmd_remote_proxy_cb";
        self.log(Level::Notice, FUNCTION, format!("{node} requested shutdown of its remote connection"));
        if self.remotes.connections.get(node).is_some_and(|connection| connection.is_in_maintenance) {
            let text = format!("Remote resource for {node} is not managed so no ordered shutdown happening");
            self.log(Level::Notice, FUNCTION, text);
            return self.send_proxy_message(node, &ProxyMessage::ShutdownRefused);
        }
        self.set_node_attribute(node, stop::ATTRIBUTE, Some(&self.now.epoch.to_string()));
        self.send_proxy_message(node, &ProxyMessage::ShutdownAccepted);
    }
}

/// Returns a remote client's request with the node's name as its user, for ACLs. Adds the node to requests for
/// attributes that lack one.
fn with_remote_identity(mut message: Document, node: &str) -> Document {
    let root = message.root();
    let attribute = |name| message.attribute(root, name);
    let is_incomplete = lacks_node(attribute("t"), attribute("task"), attribute("attr_host"));
    for (name, value) in [RELAYED_ROLE, (ACL_USER, node), (PROXY_USER, node)] {
        message.set_attribute(root, name, value);
    }
    if is_incomplete {
        message.set_attribute(root, "attr_host", node);
    }
    message
}
