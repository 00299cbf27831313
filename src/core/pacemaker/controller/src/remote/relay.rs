//! Clients on remote nodes, such as agents that call `crm_attribute`. A remote node has no daemons that they could ask: its
//! executor relays their messages to this node's daemons.

use super::remotes::Remotes;
use crate::{
    context::Context,
    decision::Decision,
    interface::{Action, RemoteAction, SessionRequest},
    stop,
};
use core_ipc::Flags;
use core_messages::{
    attributes,
    cib::{ACL_USER, socket},
    controller::{ACK, NAME, set_client, task},
    executor::{PROXY_USER, ProxyMessage, ProxyOperation, ProxyRequest, RELAYED_ROLE, lacks_node, payload_of},
    fencer,
};
use core_types::Level;
use core_xml::Document;
use std::collections::BTreeMap;

/// The daemons that clients on remote nodes can reach, besides the controller.
const SOCKETS: [&str; 4] = [socket::COMMANDS, socket::QUERIES, attributes::NAME, fencer::NAME];
/// Maximum number of sessions of one remote node.
const SESSIONS_MAX: usize = 1000;

/// A client on a remote node that is connected to one of this node's daemons.
#[derive(Clone, Debug)]
struct Session {
    /// Name of the remote node.
    node: String,
    /// Whether the daemon is this controller.
    is_own: bool,
}

/// The sessions of clients on remote nodes with this node's daemons.
#[derive(Clone, Debug, Default)]
pub(crate) struct Sessions {
    /// Sessions by id.
    open: BTreeMap<String, Session>,
}

impl Sessions {
    /// Forgets the sessions of a remote node whose connection was closed.
    pub(crate) fn close_all_of(&mut self, node: &str) {
        self.open.retain(|_, session| session.node != node);
    }

    /// Handles a proxy message of a remote node's executor: a client connects, disconnects or sends a request, or the
    /// node wants to shut down.
    pub(crate) fn handle_relayed(
        &mut self,
        node: &str,
        notice: &Document,
        remotes: &mut Remotes,
        context: &mut Context,
    ) {
        let Some(ProxyRequest { operation, session, id, flags }) = ProxyRequest::of(notice) else { return };
        let session = session.to_owned();
        match operation {
            ProxyOperation::Open(socket) => self.open_session(node, session, socket, context),
            ProxyOperation::Destroy => {
                if self.open.remove(&session).is_some_and(|session| !session.is_own) {
                    context.add_action(Action::Remote(node.to_owned(), RemoteAction::CloseSession(session)));
                }
            }
            ProxyOperation::Shutdown => handle_remote_shutdown(node, remotes, context),
            ProxyOperation::Request => {
                let Some(message) = payload_of(notice).map(|message| with_remote_identity(message, node)) else {
                    return;
                };
                match self.open.get(&session) {
                    None => {
                        return send_proxy_message(node, &ProxyMessage::Destroy { session: Some(&session) }, context);
                    }
                    Some(Session { is_own: true, .. }) => {
                        return handle_remote_client(node, &session, (id, flags), message, context);
                    }
                    Some(_) => {}
                }
                let request = SessionRequest { session, id, flags, message };
                context.add_action(Action::Remote(node.to_owned(), RemoteAction::Request(request)));
            }
            ProxyOperation::Other(name) => {
                context.log(Level::Error, "crmd_remote_proxy_cb", format!("Unknown proxy operation: {name}"));
            }
        }
    }

    /// Connects a client on a remote node to the local daemon with this socket name. Ends the session if the daemon is
    /// unknown or the node has too many sessions.
    fn open_session(&mut self, node: &str, session: String, socket: &str, context: &mut Context) {
        let (is_own, known) = (socket == NAME, SOCKETS.into_iter().find(|known| *known == socket));
        let has_room = self.open.values().filter(|session| session.node == node).count() < SESSIONS_MAX;
        if !has_room || (!is_own && known.is_none()) {
            let reason = if has_room { "no such daemon" } else { "too many connections" };
            let text = format!("Refusing a connection from {node} to {socket}: {reason}");
            context.log(Level::Warning, "crmd_remote_proxy_cb", text);
            return send_proxy_message(node, &ProxyMessage::Destroy { session: Some(&session) }, context);
        }
        self.open.insert(session.clone(), Session { node: node.to_owned(), is_own });
        if let Some(socket) = known {
            context.add_action(Action::Remote(node.to_owned(), RemoteAction::OpenSession { session, socket }));
        }
    }

    /// Removes a session whose connection to its daemon has ended, and notifies the remote node.
    pub(crate) fn end_session(&mut self, session: &str, context: &mut Context) {
        if let Some(Session { node, .. }) = self.open.remove(session) {
            send_proxy_message(&node, &ProxyMessage::Destroy { session: Some(session) }, context);
        }
    }

    /// Sends a message to the client of this controller with this id, on a remote node or on this one.
    pub(crate) fn respond(&self, id: String, message: Document, context: &mut Context) {
        match self.open.get(&id) {
            Some(session) => send_proxy_message(
                &session.node,
                &ProxyMessage::Event { session: Some(&id), payload: &message },
                context,
            ),
            None => context.add_action(Action::Respond(id, message)),
        }
    }
}

/// Sends a message about a client's session or a shutdown to a remote node's executor.
fn send_proxy_message(node: &str, message: &ProxyMessage<'_>, context: &mut Context) {
    context.add_action(Action::Remote(node.to_owned(), RemoteAction::Send(message.document())));
}

/// Routes a remote client's request to this controller like a local client's. Acknowledges it first if the client
/// waits for that.
fn handle_remote_client(
    node: &str,
    session: &str,
    (id, flags): (i32, u32),
    mut message: Document,
    context: &mut Context,
) {
    let (root, is_query) = (message.root(), message.attribute(message.root(), "crm_task") == Some(task::NODE_INFO));
    let has_subject =
        message.integer(root, "id").is_some_and(|id| id > 0) || message.attribute(root, "uname").is_some();
    if is_query && !has_subject {
        // a remote node does not know its own name
        message.set_attribute(root, "uname", node);
    }
    if Flags::from_bits_retain(flags).contains(Flags::CLIENT_RESPONSE) {
        send_proxy_message(
            node,
            &ProxyMessage::Response { session: Some(session), id, payload: &ACK.document() },
            context,
        );
    }
    set_client(&mut message, session, node);
    context.decide(Decision::Forward(message));
}

/// Handles a remote node that is about to stop. The cluster stops its resources first, unless it does not manage them.
fn handle_remote_shutdown(node: &str, remotes: &mut Remotes, context: &mut Context) {
    const FUNCTION: &str = "crmd_remote_proxy_cb";
    context.log(Level::Notice, FUNCTION, format!("{node} requested shutdown of its remote connection"));
    if let Some(connection) = remotes.connections.get_mut(node) {
        connection.is_leaving = true;
    }

    if remotes.is_in_maintenance(node) {
        let text = format!("Remote resource for {node} is not managed so no ordered shutdown happening");
        context.log(Level::Notice, FUNCTION, text);
        return send_proxy_message(node, &ProxyMessage::ShutdownRefused, context);
    }
    remotes.absences.announce(node, context);
    stop::record_stop_request(node, context.now.epoch, context);
    send_proxy_message(node, &ProxyMessage::ShutdownAccepted, context);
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
