//! TCP connections between controllers and the executors of remote nodes.
//!
//! What is sent across a split arrives when it heals. A host without power is silent, and resets the connection once it is back.

use crate::{
    Cluster,
    events::{ClientRequest, Event, Input, Segment},
    part::Part,
};
use core_controller::{ConnectFailure, RemoteAction};
use core_ipc::ClientId;
use core_messages::executor::Command;
use pacemaker_client::{CallId, session::Session as _};
use pacemaker_controld::{Input as SessionInput, RemoteSession};
use scenario::Host;
use std::{rc::Rc, time::Duration};

/// Time for the way between two hosts in milliseconds.
const WAY: (u64, u64) = (0, 2);
/// Time after which a remote node gives up the connection of a host that has lost its power. A real one needs up to 15 minutes,
/// unless that host is back and resets the connection.
const PATIENCE: Duration = Duration::from_secs(60);

/// A controller's end of a connection.
#[derive(Clone)]
pub(crate) struct Link {
    /// The executor's id for it.
    client: ClientId,
    /// The life of that executor.
    life: u64,
    session: RemoteSession,
    /// The registration, until it has its reply.
    registration: Option<CallId>,
}

/// Returns the index of the remote node with a name.
pub(super) fn index_of(name: &str) -> usize {
    Host::named(name).expect("a remote node of the model cluster").0
}

impl Cluster {
    /// Returns whether a controller has yet to notice that the other end of a connection is gone.
    pub(crate) fn has_dead_link(&self) -> bool {
        let mut links = self.members().iter().filter_map(|node| node.controller.as_ref()).flat_map(|own| &own.links);
        links.any(|(remote, link)| link.registration.is_none() && link.life != self.nodes[*remote].life(Part::Executor))
    }

    /// Returns a controller's connection to a remote node.
    fn link(&mut self, node: usize, remote: usize) -> Option<&mut Link> {
        self.nodes[node].controller.as_mut()?.links.get_mut(&remote)
    }

    /// Queues an input for a daemon on the other end of a connection, in its life `life`.
    fn transmit(&mut self, from: usize, (to, part, life): (usize, Part, u64), input: Input) {
        let event = Event::Input(to, part, life, input);
        if self.nodes[from].is_cut_off || self.nodes[to].is_cut_off {
            return self.held_segments.push((from, event));
        }
        let delay = self.random_delay(WAY);
        self.queue.send(Some(Part::Tools), delay, event);
    }

    /// Delivers what has waited for the end of a split.
    pub(crate) fn deliver_held_segments(&mut self) {
        for (_, event) in std::mem::take(&mut self.held_segments) {
            let delay = self.random_delay(WAY);
            self.queue.send(Some(Part::Tools), delay, event);
        }
    }

    /// Drops what a host has yet to send, because it has lost its power. The other end still notices the end of a connection.
    pub(crate) fn drop_held_segments(&mut self, node: usize) {
        let is_end = |event: &Event| {
            matches!(event, Event::Input(.., Input::Disconnect(_) | Input::Remote(.., Segment::Closed)))
        };
        self.held_segments.retain(|(from, event)| *from != node || is_end(event));
    }

    /// Sends a segment from a remote executor to the controller with a connection, if that still runs.
    pub(super) fn send_to_link(&mut self, remote: usize, client: ClientId, segment: Segment) {
        let has_it = |node: &usize| {
            let link = self.nodes[*node].controller.as_ref().and_then(|own| own.links.get(&remote));
            link.is_some_and(|link| link.client == client)
        };
        if let Some(node) = (0..self.members().len()).find(has_it) {
            let to = (node, Part::Controller, self.nodes[node].life(Part::Controller));
            self.transmit(remote, to, Input::Remote(remote, client, segment));
        }
    }

    /// Carries out a controller's action for a remote node, on which no tools run.
    pub(super) fn carry_out_for_remote(&mut self, node: usize, remote: usize, action: &RemoteAction) {
        if let RemoteAction::TryPort { timeout, .. } = action {
            return self.try_port(node, remote, *timeout);
        }

        self.judge.record_connection(Host(remote), Host(node));
        if matches!(action, RemoteAction::Connect { .. } | RemoteAction::Disconnect) {
            self.close_link(node, remote);
        }
        if let (RemoteAction::Send(message), Some(link)) = (action, self.link(node, remote)) {
            let request = ClientRequest::post(link.client, link.session.relay(message.clone()));
            return self.send_on_link(node, remote, Input::Request(request));
        }
        let RemoteAction::Connect { address, port, timeout, tcp_timeout } = action else { return };
        let (client, life) = (self.nodes[remote].new_client_id(), self.nodes[remote].life(Part::Executor));
        let mut session = RemoteSession::new(Host(remote).name(), address, *port, self.nodes[node].release);
        let request = session.register();
        let Some(own) = &mut self.nodes[node].controller else { return };
        own.links.insert(remote, Link { client, life, session, registration: Some(request.call) });
        let timeout = (*timeout).min(*tcp_timeout).max(Duration::from_millis(1));
        let failure = Input::Remote(remote, client, Segment::Timeout);
        self.queue.add(timeout, Event::Input(node, Part::Controller, self.nodes[node].life(Part::Controller), failure));
        self.send_on_link(node, remote, Input::Connect(ClientRequest::post(client, request)));
    }

    /// Tells a controller whether a remote node listens. A host that it cannot reach gives no answer before the `timeout`.
    fn try_port(&mut self, node: usize, remote: usize, timeout: Duration) {
        let is_reached = self.reaches(node, remote);
        let is_open = is_reached && self.nodes[remote].executor.as_ref().is_some_and(|executor| executor.is_listening);
        let delay = if is_reached { Duration::from_millis(WAY.1) } else { timeout };

        let life = self.nodes[node].life(Part::Controller);
        self.queue.add(delay, Event::Input(node, Part::Controller, life, Input::Port(remote, is_open)));
    }

    /// Sends an input to a remote executor. Its host resets the connection if that executor has ended.
    fn send_on_link(&mut self, node: usize, remote: usize, input: Input) {
        let Some(&mut Link { client, life, .. }) = self.link(node, remote) else { return };
        let peer = &self.nodes[remote];
        let is_accepted = |executor: &super::Executor| executor.is_listening || !matches!(input, Input::Connect(_));
        if peer.executor.as_ref().is_some_and(is_accepted) && peer.life(Part::Executor) == life {
            self.transmit(node, (remote, Part::Executor, life), input);
        } else if peer.has_power {
            self.send_to_link(remote, client, Segment::Closed);
        }
    }

    /// Lets remote nodes notice in time that the connections of a host are dead, because it loses its power.
    pub(crate) fn abandon_links(&mut self, node: usize) {
        for (remote, link) in self.nodes[node].controller.iter().flat_map(|own| &own.links) {
            self.queue.add(PATIENCE, Event::Input(*remote, Part::Executor, link.life, Input::Disconnect(link.client)));
        }
    }

    /// Closes all connections of a controller.
    pub(super) fn close_links(&mut self, node: usize) {
        for remote in self.members().len()..self.nodes.len() {
            self.close_link(node, remote);
        }
    }

    /// Closes a controller's connection to a remote node, if it has one.
    fn close_link(&mut self, node: usize, remote: usize) {
        let Some(link) = self.nodes[node].controller.as_mut().and_then(|own| own.links.remove(&remote)) else { return };
        self.transmit(node, (remote, Part::Executor, link.life), Input::Disconnect(link.client));
    }

    /// Sends a controller's request to a remote executor. Without a connection, it fails at once.
    pub(super) fn execute_remotely(&mut self, node: usize, remote: usize, number: u32, command: &Command) {
        let post = |link: &mut Link| Some(ClientRequest::post(link.client, link.session.post(number, command)?));
        match self.link(node, remote).and_then(post) {
            Some(request) => self.send_on_link(node, remote, Input::Request(request)),
            None => self.pass_to_controller(node, [SessionInput::ExecutorReply(number, None)]),
        }
    }

    /// Passes what has happened on a connection to its controller.
    pub(super) fn handle_segment(&mut self, node: usize, remote: usize, client: ClientId, segment: Segment) {
        let (name, instant) = (Host(remote).name(), self.instant());
        let Some(link) = self.link(node, remote).filter(|link| link.client == client) else { return };
        let inputs = match (segment, link.registration) {
            (Segment::Message(message), Some(call)) if link.session.is_reply(call, &message) => {
                link.registration = None;
                let greeting = link.session.read_welcome(&message).expect("a welcome");
                vec![SessionInput::RemoteConnected(name.to_owned(), Ok(greeting))]
            }
            (Segment::Message(message), _) => {
                Vec::from_iter(link.session.handle_message(Rc::unwrap_or_clone(message), instant))
            }
            (Segment::Closed | Segment::Timeout, Some(_)) => {
                self.close_link(node, remote);
                let failure = ConnectFailure { reason: "no answer".to_owned(), is_final: false };
                vec![SessionInput::RemoteConnected(name.to_owned(), Err(failure))]
            }
            (Segment::Timeout, None) => return,
            (Segment::Closed, None) => {
                let inputs = link.session.close();
                self.close_link(node, remote);
                inputs
            }
        };
        self.pass_to_controller(node, inputs);
    }
}
