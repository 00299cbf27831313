//! IPC within a node. Clients use the real sessions; this stands in for their drivers and for the sockets.
//!
//! As with the real driver, requests keep their order, and all of them wait behind a call until it has its reply.

use crate::{
    Cluster,
    events::{ClientRequest, Input},
    part::Part,
};
use core_ipc::{ClientId, EventQueue, Flags};
use core_xml::Document;
use pacemaker_client::{
    CallId,
    session::{Request, Session},
};
use std::{collections::VecDeque, rc::Rc, time::Instant};

/// A connection between two programs of a node.
#[derive(Clone)]
pub(crate) struct Connection {
    pub(crate) daemon: Part,
    pub(crate) client: Part,
    /// Whether a call is under way.
    pub(crate) is_waiting: bool,
    unsent: VecDeque<ClientRequest>,
    /// The events that wait for a slow client, and whether it still works on one or a retry is due.
    pub(super) unread: EventQueue,
    pub(super) is_reading: bool,
    /// The reply in a handshake.
    welcome: Option<Rc<Document>>,
}

/// A client's end of a connection.
#[derive(Clone)]
pub(crate) struct Client<S, T = ()> {
    pub(crate) id: ClientId,
    pub(crate) session: S,
    /// The calls without a reply, oldest first. `T` stands for the task that awaits one in a real daemon.
    pub(crate) calls: VecDeque<(CallId, T)>,
}

impl<S: Session, T> Client<S, T> {
    pub(crate) fn new(id: ClientId, session: S) -> Client<S, T> {
        Client { id, session, calls: VecDeque::new() }
    }

    /// Prepares a request whose reply arrives as [`Input::Reply`].
    pub(crate) fn call(&mut self, request: Request, task: T) -> ClientRequest {
        self.calls.push_back((request.call, task));
        ClientRequest::call(self.id, request)
    }

    /// Returns what a daemon's event means to the session.
    pub(super) fn read_event(&mut self, event: Rc<Document>, now: Instant) -> Option<S::Event> {
        self.session.handle_message(Rc::unwrap_or_clone(event), now)
    }

    /// Removes the call that the next reply belongs to.
    pub(crate) fn end_call(&mut self) -> (CallId, T) {
        self.calls.pop_front().expect("a call for each reply")
    }
}

impl Cluster {
    /// Opens a connection, and returns its id and UUID. The caller makes it known to the daemon.
    pub(super) fn open_connection(&mut self, node: usize, client: Part, daemon: Part) -> (ClientId, String) {
        let id = self.nodes[node].new_client_id();
        let (unsent, unread) = Default::default();
        let connection =
            Connection { daemon, client, is_waiting: false, unsent, unread, is_reading: false, welcome: None };
        self.nodes[node].connections.insert(id, connection);
        (id, format!("{node}-{}", id.0))
    }

    /// Makes a call of a handshake, which takes no time, and returns its reply. Panics if the daemon does not serve.
    pub(super) fn shake_hands(&mut self, node: usize, id: ClientId, request: Request) -> Rc<Document> {
        let daemon = self.nodes[node].connections[&id].daemon;
        self.dispatch_input(node, daemon, Input::Request(ClientRequest::call(id, request)));
        self.nodes[node].connections.get_mut(&id).and_then(|connection| connection.welcome.take()).expect("a reply")
    }

    /// Sends a request when its turn has come. Drops it if the connection has ended.
    pub(crate) fn send_request(&mut self, node: usize, request: ClientRequest) {
        let id = request.client;
        let Some(connection) = self.nodes[node].connections.get_mut(&id) else { return };
        connection.unsent.push_back(request);
        self.flush_requests(node, id);
    }

    /// Lets the requests go on that have waited for a reply.
    pub(super) fn resume_requests(&mut self, node: usize, id: ClientId) {
        let Some(connection) = self.nodes[node].connections.get_mut(&id) else { return };
        connection.is_waiting = false;
        self.flush_requests(node, id);
    }

    fn flush_requests(&mut self, node: usize, id: ClientId) {
        while let Some(connection) = self.nodes[node].connections.get_mut(&id).filter(|own| !own.is_waiting)
            && let Some(request) = connection.unsent.pop_front()
        {
            connection.is_waiting = request.flags.contains(Flags::CLIENT_RESPONSE);
            let Connection { daemon, client, .. } = *connection;
            let is_busy = client == Part::Attributes && self.are_attribute_daemons_busy;
            let delay = self.random_delay(if is_busy { (100, 300) } else { (0, 1) });
            self.queue_input(Some(client), node, daemon, delay, Input::Request(request));
        }
    }

    /// Queues a daemon's reply or event for a client. Drops it if the connection has ended.
    pub(super) fn send_to_client(&mut self, node: usize, id: ClientId, is_reply: bool, message: Rc<Document>) {
        let Some(connection) = self.nodes[node].connections.get_mut(&id) else { return };
        if is_reply && !connection.is_waiting {
            connection.welcome = Some(message);
            return;
        }

        let Connection { daemon, client, .. } = *connection;
        let input = if is_reply { Input::Reply(daemon, id, message) } else { Input::Message(daemon, message) };
        let delay = self.random_delay((0, 1));
        self.queue_input(Some(daemon), node, client, delay, input);
    }

    /// Closes a connection. Its daemon notices that, and its client does not.
    pub(super) fn close_connection(&mut self, node: usize, id: ClientId) {
        let own = &mut self.nodes[node];
        match own.connections.remove(&id).map(|connection| connection.daemon) {
            Some(Part::Cib) => own.cib.iter_mut().for_each(|cib| cib.disconnect(id)),
            Some(Part::Fencer) => own.fencer.iter_mut().for_each(|fencer| fencer.machine.disconnect(id)),
            Some(daemon) => self.dispatch_input(node, daemon, Input::Disconnect(id)),
            None => {}
        }
    }
}
