//! Connects a remote node's clients with the cluster's daemons through a controller, and decides when the node may end.
//!
//! Replaces `remoted_proxy.c` and the shutdown in `pacemaker-execd.c` (2.1.5).
//!
//! - A client belongs to the controller that had signed on last when the client connected, and ends with that controller.
//! - A node with a controller ends only after the cluster had the chance to stop its resources. Otherwise it would be fenced.
//! - sbd alone reaches the socket of pacemakerd. Its other connections always lead through the newest controller.

use crate::sbd::{Guard, Workload};
use core_ipc::{ClientId, Flags};
use core_messages::{
    attributes,
    cib::socket,
    controller,
    executor::{ClientMessage, ProxyMessage, payload_of},
    fencer, launcher,
};
use core_types::{Level, LogLine, Now, Release};
use core_xml::Document;
use std::{collections::BTreeMap, time::Duration};

/// The sockets on which a remote node stands in for daemons, each with the socket that the controller connects to.
/// That of pacemakerd refuses all clients but sbd, which tells them that this is a remote node.
pub const RELAYED_SOCKETS: [(&str, Option<&str>); 7] = [
    (socket::QUERIES, Some(socket::QUERIES)),
    (socket::COMMANDS, Some(socket::COMMANDS)),
    (socket::ASYNCHRONOUS, Some(socket::COMMANDS)),
    (attributes::NAME, Some(attributes::NAME)),
    (fencer::NAME, Some(fencer::NAME)),
    (controller::NAME, Some(controller::NAME)),
    (launcher::NAME, None),
];

/// Time that a controller has to answer the request for a shutdown.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(20);

/// An action for the daemon.
#[derive(Clone, Debug)]
pub enum RelayAction {
    /// Send a notification to a controller.
    Notify(ClientId, Document),
    /// Send a daemon's message to a client: the reply to the request with this id, or else an event.
    Deliver(ClientId, Option<i32>, Document),
    /// End a client's connection.
    Disconnect(ClientId),
    /// Ask the cluster for the schemas that this host lacks.
    FetchSchemas,
    /// Accept no more controllers.
    StopListening,
    /// End the daemon.
    Exit,
    /// Log a line.
    Log(LogLine),
}

/// A client's process and connection.
#[derive(Clone, Debug)]
pub struct RelayedClient {
    /// Globally unique id, which names the session.
    pub uuid: String,
    /// Process id.
    pub pid: u32,
    /// The user, whose access rules apply.
    pub user: String,
}

#[derive(Clone, Debug)]
struct Session {
    controller: ClientId,
    client: RelayedClient,
    /// The client's name in the cluster's logs.
    name: String,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Shutdown {
    #[default]
    NotWanted,
    /// The controller may answer until this time.
    Requested(Duration),
    /// The cluster stops the resources, and then disconnects.
    Accepted,
}

/// The relay's state machine. The executor passes on what controllers send ([`crate::Executor::relay`]).
///
/// The calls, in order:
/// 1. One event: [`Relay::handle_connect`] if the relay [`Relay::admits`] the client, [`Relay::handle_request`],
///    [`Relay::handle_disconnect`], or [`Relay::handle_termination`]. For sbd, if the relay [`Relay::admits_sbd`]:
///    [`Relay::handle_sbd_connect`] and [`Relay::handle_sbd_request`].
/// 2. [`Relay::take_actions`]. Continue with 1.
#[derive(Clone, Debug, Default)]
pub struct Relay {
    /// The controllers, the newest last.
    controllers: Vec<ClientId>,
    sessions: BTreeMap<ClientId, Session>,
    /// The clients by the ids of their sessions.
    clients: BTreeMap<String, ClientId>,
    /// The process ids of sbd's clients on the socket of pacemakerd.
    sbd: BTreeMap<ClientId, u32>,
    pub(crate) guard: Guard,
    shutdown: Shutdown,
    actions: Vec<RelayAction>,
}

impl Relay {
    /// Removes and returns the pending actions.
    pub fn take_actions(&mut self) -> Vec<RelayAction> {
        std::mem::take(&mut self.actions)
    }

    /// Returns whether a client of the socket with this index in [`RELAYED_SOCKETS`] can reach its daemon.
    #[must_use]
    pub fn admits(&self, socket: usize) -> bool {
        self.route(socket).is_some()
    }

    /// Returns whether the relay itself serves sbd on the socket with this index in [`RELAYED_SOCKETS`].
    #[must_use]
    pub fn admits_sbd(&self, socket: usize) -> bool {
        let is_launcher = RELAYED_SOCKETS.get(socket).is_some_and(|(name, _)| *name == launcher::NAME);
        is_launcher && !self.controllers.is_empty() && !self.guard.is_released()
    }

    /// Handles that sbd pings or tries to connect, by finding out whether it must guard the node. Upstream's controller only
    /// tells that when a session opens.
    pub fn handle_sbd_activity(&mut self, now: Duration) {
        const SESSION: &str = "sbd-check";
        if let Some(&controller) = self.controllers.last()
            && self.guard.take_prompt(now)
        {
            self.notify(controller, SESSION, ClientMessage::Open(socket::QUERIES));
            self.notify(controller, SESSION, ClientMessage::Destroy);
        }
    }

    /// Adds sbd as a client of the socket of pacemakerd.
    pub fn handle_sbd_connect(&mut self, id: ClientId, pid: u32) {
        self.log(Level::Notice, "pacemakerd_proxy_accept", "sbd watches this node's state in the cluster");
        self.sbd.insert(id, pid);
    }

    /// Returns whether a process is a watcher of sbd that is about to learn of its release. It must not connect anywhere.
    #[must_use]
    pub fn is_dismissed(&self, pid: u32) -> bool {
        self.guard.is_released() && self.sbd.values().any(|watcher| *watcher == pid)
    }

    /// Returns whether a client was added with [`Relay::handle_sbd_connect`].
    #[must_use]
    pub fn is_sbd(&self, id: ClientId) -> bool {
        self.sbd.contains_key(&id)
    }

    /// Answers a ping of sbd, and acknowledges it if sbd waits for the reply to the id `awaited`. Any other request, and `None` for
    /// an unreadable one, ends the connection.
    pub fn handle_sbd_request(
        &mut self,
        from: ClientId,
        awaited: Option<i32>,
        request: Option<&Document>,
        release: Release,
        now: Now,
    ) {
        let is_ping = |request: &&Document| matches!(launcher::Request::of(request), launcher::Request::Ping(_));
        let Some(ping) = request.filter(is_ping) else {
            return self.actions.push(RelayAction::Disconnect(from));
        };
        self.handle_sbd_activity(now.monotonic);
        self.actions.extend(awaited.map(|id| RelayAction::Deliver(from, Some(id), launcher::ACK_PENDING.document())));

        // sbd's watcher fails, and so resets the node, if it learns of the release while it is connected to the CIB.
        let watched = self.sessions.iter().filter(|(_, session)| self.is_dismissed(session.client.pid));
        let disconnects: Vec<_> = watched.map(|(client, _)| RelayAction::Disconnect(*client)).collect();
        let can_stop = disconnects.is_empty();
        self.actions.extend(disconnects);

        let answer = self.guard.answer(ping, can_stop, now.time_of_day().as_secs(), release);
        self.actions.push(RelayAction::Deliver(from, None, answer));
    }

    fn route(&self, socket: usize) -> Option<(ClientId, &'static str)> {
        self.controllers.last().copied().zip(RELAYED_SOCKETS.get(socket)?.1)
    }

    /// Opens a session for a new client.
    pub fn handle_connect(&mut self, id: ClientId, client: RelayedClient, socket: usize) {
        let Some((controller, socket)) = self.route(socket) else {
            return self.actions.push(RelayAction::Disconnect(id));
        };
        self.notify(controller, &client.uuid, ClientMessage::Open(socket));
        self.clients.insert(client.uuid.clone(), id);
        let name = format!("proxy-{socket}-{}-{:.8}", client.pid, client.uuid);
        self.sessions.insert(id, Session { controller, client, name });
    }

    /// Passes on a client's request with its id and flags. `None` is an unreadable one: only the end of the connection can answer it.
    pub fn handle_request(&mut self, from: ClientId, request: Option<(i32, Flags, &Document)>) {
        let (Some(Session { controller, client, name }), Some((id, flags, payload))) =
            (self.sessions.get(&from), request)
        else {
            return self.actions.push(RelayAction::Disconnect(from));
        };
        // the other flags describe the connection that the request came through
        let flags = ((flags & Flags::CLIENT_RESPONSE) | Flags::PROXIED).bits();
        let message = ClientMessage::Request { client: name, user: &client.user, id, flags, payload };
        self.actions.push(RelayAction::Notify(*controller, message.document(&client.uuid)));
    }

    /// Closes the session of a client that has gone.
    pub fn handle_disconnect(&mut self, id: ClientId) {
        self.sbd.remove(&id);
        if let Some(session) = self.remove_session(id) {
            self.notify(session.controller, &session.client.uuid, ClientMessage::Destroy);
        }
    }

    /// Asks the cluster to stop the node's resources. Ends at once without a controller.
    pub fn handle_termination(&mut self, now: Duration) {
        match (self.controllers.last().copied(), self.shutdown) {
            (None, _) => self.actions.push(RelayAction::Exit),
            (Some(controller), Shutdown::NotWanted) => {
                self.log(Level::Info, "lrmd_shutdown", "Sending shutdown request to cluster");
                self.notify(controller, "0", ClientMessage::Shutdown);
                self.shutdown = Shutdown::Requested(now + ANSWER_TIMEOUT);
                // a controller that connects later would not know of the request
                self.actions.push(RelayAction::StopListening);
            }
            (Some(_), _) => {
                self.log(Level::Notice, "lrmd_shutdown", "Waiting for cluster to stop resources before exiting");
            }
        }
    }

    /// Returns whether the daemon was asked to exit.
    pub(crate) fn is_stopping(&self) -> bool {
        !matches!(self.shutdown, Shutdown::NotWanted)
    }

    pub(crate) fn deadline(&self) -> Option<Duration> {
        if let Shutdown::Requested(deadline) = self.shutdown { Some(deadline) } else { None }
    }

    pub(crate) fn tick(&mut self, now: Duration) {
        if self.deadline().is_some_and(|deadline| deadline <= now) {
            self.log(Level::Warning, "lrmd_shutdown", "The cluster has not answered the shutdown request");
            self.exit();
        }
    }

    /// Makes a controller the one for new clients. sbd has to connect again: it must not wait for a controller that was lost.
    pub(crate) fn add_controller(&mut self, id: ClientId, has_schemas: bool) {
        self.controllers.retain(|other| *other != id);
        self.controllers.push(id);
        self.guard.handle_arrival();
        for (client, session) in &self.sessions {
            if session.controller != id && self.sbd.values().any(|pid| *pid == session.client.pid) {
                self.actions.push(RelayAction::Disconnect(*client));
            }
        }
        self.actions.extend(has_schemas.then_some(RelayAction::FetchSchemas));
    }

    /// Ends the clients of a controller that has gone. After the last controller, a shutdown is complete.
    pub(crate) fn remove_controller(&mut self, id: ClientId, workload: Workload) {
        if self.controllers.last() == Some(&id) {
            self.guard.handle_departure(workload);
        }
        self.controllers.retain(|other| *other != id);
        let orphans = self.sessions.iter().filter(|(_, session)| session.controller == id);
        for client in orphans.map(|(client, _)| *client).collect::<Vec<_>>() {
            self.remove_session(client);
            self.actions.push(RelayAction::Disconnect(client));
        }
        if self.controllers.is_empty() && self.shutdown != Shutdown::NotWanted {
            self.exit();
        }
    }

    /// Handles a controller's message for a client, or its answer to the request for a shutdown. Returns false if the sender is
    /// no controller.
    pub(crate) fn handle_controller_message(&mut self, from: ClientId, message: &Document) -> bool {
        if !self.controllers.contains(&from) {
            return false;
        }
        self.guard.record_contact();
        let payload = payload_of(message);
        match (ProxyMessage::of(message, payload.as_ref()), self.shutdown) {
            (Some(ProxyMessage::ShutdownAccepted), Shutdown::Requested(_)) => {
                self.log(Level::Info, "handle_shutdown_ack", "Received shutdown ack");
                self.shutdown = Shutdown::Accepted;
            }
            (Some(ProxyMessage::ShutdownRefused), Shutdown::Requested(_)) => {
                self.log(Level::Info, "handle_shutdown_nack", "Received shutdown nack");
                self.exit();
            }
            (Some(ProxyMessage::ShutdownAccepted | ProxyMessage::ShutdownRefused), _) => {}
            (Some(ProxyMessage::Destroy { session }), _) => {
                let client = self.recipient(from, session);
                self.actions.extend(client.map(RelayAction::Disconnect));
            }
            (Some(ProxyMessage::Event { session, .. }), _) => {
                let client = self.recipient(from, session);
                self.actions.extend(client.zip(payload).map(|(to, event)| RelayAction::Deliver(to, None, event)));
            }
            (Some(ProxyMessage::Response { session, id, .. }), _) => {
                let client = self.recipient(from, session);
                self.actions.extend(client.zip(payload).map(|(to, reply)| RelayAction::Deliver(to, Some(id), reply)));
            }
            (None, _) => {
                self.log(Level::Error, "ipc_proxy_forward_client", "Invalid message of the cluster for a client");
            }
        }
        true
    }

    /// Returns the client of one of a controller's sessions. Tells the controller if the client has gone.
    fn recipient(&mut self, controller: ClientId, session: Option<&str>) -> Option<ClientId> {
        let client = session.and_then(|session| self.clients.get(session)).copied();
        let client =
            client.filter(|client| self.sessions.get(client).is_some_and(|session| session.controller == controller));
        if let (None, Some(session)) = (client, session) {
            self.notify(controller, session, ClientMessage::Destroy);
        }
        client
    }

    fn remove_session(&mut self, client: ClientId) -> Option<Session> {
        let session = self.sessions.remove(&client)?;
        self.clients.remove(&session.client.uuid);
        Some(session)
    }

    fn exit(&mut self) {
        self.shutdown = Shutdown::Accepted;
        self.actions.push(RelayAction::Exit);
    }

    fn notify(&mut self, controller: ClientId, session: &str, message: ClientMessage<'_>) {
        self.actions.push(RelayAction::Notify(controller, message.document(session)));
    }

    fn log(&mut self, level: Level, function: &'static str, text: &str) {
        self.actions.push(RelayAction::Log(LogLine::new(level, function, text)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_messages::executor::ProxyRequest;

    const OLD: ClientId = ClientId(1);
    const NEW: ClientId = ClientId(2);

    fn seconds(count: u64) -> Duration {
        Duration::from_secs(count)
    }

    fn with_controller() -> Relay {
        let mut relay = Relay::default();
        relay.add_controller(OLD, false);
        relay.guard.handle_check(Some("10s"), 0);
        relay
    }

    fn connect(relay: &mut Relay, id: u64) {
        relay.handle_connect(ClientId(id), RelayedClient { uuid: format!("s{id}"), pid: 1, user: "u".to_owned() }, 2);
    }

    /// Returns the actions in short words, without log lines.
    fn actions(relay: &mut Relay) -> Vec<String> {
        let describe = |action| match action {
            RelayAction::Notify(to, message) => {
                let ProxyRequest { operation, session, flags, .. } = ProxyRequest::of(&message).expect("a message");
                Some(format!("{} {operation:?} {session} {flags:#x}", to.0))
            }
            RelayAction::Deliver(to, id, _) => Some(format!("{} gets {id:?}", to.0)),
            RelayAction::Log(_) => None,
            other => Some(format!("{other:?}")),
        };
        relay.take_actions().into_iter().filter_map(describe).collect()
    }

    #[test]
    fn clients_need_a_controller_and_never_reach_pacemakerd() {
        assert!(!Relay::default().admits(0));
        let relay = with_controller();
        let refused = RELAYED_SOCKETS.iter().enumerate().filter(|(index, _)| !relay.admits(*index));
        assert_eq!(refused.map(|(_, (name, _))| *name).collect::<Vec<_>>(), ["pacemakerd"]);
    }

    #[test]
    fn clients_stay_with_their_controller_and_end_with_it() {
        let mut relay = with_controller();
        connect(&mut relay, 10);
        relay.add_controller(NEW, false);
        connect(&mut relay, 11);
        let flags = Flags::CLIENT_RESPONSE | Flags::OFFERS_ZLIB | Flags::COMPRESSED;
        relay.handle_request(ClientId(10), Some((7, flags, &Document::new("request"))));
        assert_eq!(
            actions(&mut relay),
            ["1 Open(\"cib_rw\") s10 0x0", "2 Open(\"cib_rw\") s11 0x0", "1 Request s10 0x300"]
        );
        let reply = ProxyMessage::Response { session: Some("s10"), id: 7, payload: &Document::new("reply") }.document();
        assert!(relay.handle_controller_message(OLD, &reply) && relay.handle_controller_message(NEW, &reply));
        assert!(!relay.handle_controller_message(ClientId(11), &reply));
        assert_eq!(actions(&mut relay), ["10 gets Some(7)", "2 Destroy s10 0x0"]);
        relay.remove_controller(OLD, Workload::Idle);
        [10, 11].into_iter().for_each(|id| relay.handle_disconnect(ClientId(id)));
        assert_eq!(actions(&mut relay), ["Disconnect(ClientId(10))", "2 Destroy s11 0x0"]);
    }

    const SBD: ClientId = ClientId(20);
    const LAUNCHER: usize = RELAYED_SOCKETS.len() - 1;

    /// Returns the state and the time that sbd gets for a ping at `epoch`.
    fn ping(relay: &mut Relay, epoch: u64) -> String {
        let request = launcher::ping("sbd", Release::OLDEST);
        relay.handle_sbd_request(SBD, None, Some(&request), Release::OLDEST, Now::new(seconds(0), seconds(epoch)));
        let Some(RelayAction::Deliver(SBD, None, answer)) = relay.take_actions().pop() else { panic!("no answer") };
        let health = launcher::Health::of(&answer).expect("a state");
        format!("{} {}", health.state, health.last_success)
    }

    #[test]
    fn sbd_guards_from_the_first_controller_until_the_newest_leaves_an_idle_node() {
        assert!(!Relay::default().admits_sbd(LAUNCHER));
        let mut relay = with_controller();
        assert!(relay.admits_sbd(LAUNCHER) && !relay.admits_sbd(0));
        relay.add_controller(NEW, false);
        relay.remove_controller(OLD, Workload::Idle);
        assert_eq!(ping(&mut relay, 5), "running 5");
        relay.remove_controller(NEW, Workload::Busy);
        assert_eq!(ping(&mut relay, 6), "running 5");
        // the connection of a lost controller may stay open for minutes
        [OLD, NEW].into_iter().for_each(|id| relay.add_controller(id, false));
        relay.remove_controller(NEW, Workload::Idle);
        assert_eq!(ping(&mut relay, 7), "shutdown_complete 7");
        assert!(!relay.admits_sbd(LAUNCHER));
        relay.add_controller(NEW, false);
        assert!(relay.admits_sbd(LAUNCHER));
    }

    #[test]
    fn upstream_s_controller_is_prompted_for_a_check_once_a_minute() {
        let mut relay = with_controller();
        for time in [5, 6, 64, 65] {
            relay.handle_sbd_activity(seconds(time));
        }
        assert_eq!(actions(&mut relay), ["1 Open(\"cib_ro\") sbd-check 0x0", "1 Destroy sbd-check 0x0"].repeat(2));
    }

    #[test]
    fn sbd_loses_the_cib_before_it_learns_of_its_release() {
        let mut relay = with_controller();
        relay.handle_sbd_connect(SBD, 1);
        connect(&mut relay, 10);
        relay.guard.handle_check(None, 0);
        assert_eq!([1, 2].map(|pid| relay.is_dismissed(pid)), [true, false]);
        assert_eq!(ping(&mut relay, 5), "running 5");

        relay.handle_disconnect(ClientId(10));
        assert_eq!(ping(&mut relay, 6), "shutdown_complete 5");
    }

    #[test]
    fn sbd_learns_when_a_controller_last_sent_something() {
        let mut relay = with_controller();
        assert_eq!([ping(&mut relay, 5), ping(&mut relay, 6)], ["running 5"; 2]);
        relay.handle_controller_message(OLD, &ProxyMessage::Destroy { session: None }.document());
        assert_eq!(ping(&mut relay, 7), "running 7");
    }

    #[test]
    fn only_sbd_loses_its_session_when_another_controller_signs_on() {
        let mut relay = with_controller();
        relay.handle_sbd_connect(SBD, 2);
        connect(&mut relay, 10);
        relay.handle_connect(ClientId(11), RelayedClient { uuid: "s11".to_owned(), pid: 2, user: "u".to_owned() }, 0);
        relay.take_actions();
        relay.add_controller(NEW, false);
        assert_eq!(actions(&mut relay), ["Disconnect(ClientId(11))"]);
    }

    #[test]
    fn an_unreadable_request_ends_its_connection() {
        let mut relay = with_controller();
        connect(&mut relay, 10);
        relay.handle_request(ClientId(10), None);
        assert_eq!(actions(&mut relay)[1..], ["Disconnect(ClientId(10))"]);
    }

    #[test]
    fn an_accepted_shutdown_lasts_until_the_last_controller_has_left() {
        let mut relay = with_controller();
        relay.add_controller(NEW, false);
        relay.handle_termination(seconds(0));
        assert_eq!(actions(&mut relay), ["2 Shutdown 0 0x0", "StopListening"]);
        relay.handle_controller_message(NEW, &ProxyMessage::ShutdownAccepted.document());
        relay.handle_termination(seconds(1));
        relay.tick(seconds(3600));
        relay.remove_controller(NEW, Workload::Idle);
        assert_eq!((actions(&mut relay).len(), relay.deadline()), (0, None));
        relay.remove_controller(OLD, Workload::Idle);
        assert_eq!(actions(&mut relay), ["Exit"]);
    }

    #[test]
    fn a_shutdown_that_nobody_accepts_ends_the_daemon() {
        let (mut alone, mut refused, mut ignored) = (Relay::default(), with_controller(), with_controller());
        refused.handle_controller_message(OLD, &ProxyMessage::ShutdownRefused.document());
        assert!(actions(&mut refused).is_empty(), "nothing was requested");
        [&mut alone, &mut refused, &mut ignored].into_iter().for_each(|relay| relay.handle_termination(seconds(5)));
        refused.handle_controller_message(OLD, &ProxyMessage::ShutdownRefused.document());
        ignored.tick(seconds(24));
        assert!(!actions(&mut ignored).contains(&"Exit".to_owned()));
        ignored.tick(seconds(25));
        for relay in [&mut alone, &mut refused, &mut ignored] {
            assert_eq!(actions(relay).last().map(String::as_str), Some("Exit"));
        }
    }
}
