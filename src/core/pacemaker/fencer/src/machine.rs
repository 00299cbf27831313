//! The fencer as a whole: passes requests and messages to its halves, and their messages to clients.

use crate::Output;
use crate::action::{Action, AgentExit, RunId};
use crate::clients::{Address, ClientIdentity, Clients};
use crate::configuration::Configuration;
use crate::delegate::Delegate;
use crate::held::{HeldRequest, HeldRequests};
use crate::nodes::Nodes;
use crate::owner::{Owner, Watchdog};
use crate::usable::UsableDevices;
use core_agents::{ExecStatus, Outcome};
use core_cib::{Follower, Update};
use core_cib_model::values::{DateTime, NodeName};
use core_ipc::{ClientId, Flags};
use core_messages::fencer::{
    ACK, Event, FenceResult, NACK, Operation, Options, Report, call_in, client_name, client_of, code, device_change,
    identify_client, is_reply, node_to_forget, options_in, poke, reply_to, welcome,
};
use core_peers::Host;
use core_types::{Level, LogLine, Now, Release};
use core_xml::Document;
use std::collections::BTreeSet;
use std::time::Duration;

/// What does not change while the fencer runs.
#[derive(Clone, Debug, Default)]
pub struct Settings {
    /// Name of this node.
    pub node: NodeName,
    /// Whether there are no other fencers. Clients' requests are then carried out at once.
    pub is_alone: bool,
    /// Whether there is a CIB. Requests then wait until the fencer has a current copy of it.
    pub follows_cib: bool,
    /// Timeout of sbd (`SBD_WATCHDOG_TIMEOUT`).
    pub sbd_timeout: Option<String>,
    /// The release of pacemaker that the fencer behaves as.
    pub release: Release,
}

/// The fencer of one node.
///
/// The calls, in order:
/// 1. [`Fencer::new`].
/// 2. One event, or [`Fencer::tick`] at [`Fencer::next_timer`]:
///    - of clients: [`Fencer::connect`], [`Fencer::receive`], [`Fencer::disconnect`];
///    - of the cluster: [`Fencer::set_members`], [`Fencer::receive_from_peer`];
///    - of the CIB: [`Fencer::replace_cib`], [`Fencer::follow_cib`];
///    - of agents: [`Fencer::handle_agent_exit`], once for each [`Action::Run`].
/// 3. [`Fencer::take_actions`]. [`Fencer::reply_address`], [`Fencer::client_address`] and [`Fencer::subscribers`] return
///    the receivers of messages. Continue with 2.
///
/// # Example
/// A client registers a device. The fencer runs its agent to learn what the device can do.
/// ```
/// use core_fencer::{Action, ClientIdentity, Fencer, Now, Settings};
/// use core_ipc::{ClientId, Flags};
/// use core_xml::{Document, Limits};
///
/// let mut fencer = Fencer::new(Settings { node: "n1".into(), is_alone: true, ..Settings::default() });
/// fencer.connect(ClientId(1), ClientIdentity { uuid: "a".into(), pid: 7, is_privileged: true });
/// let request = r#"<stonith_command st_op="st_device_register" st_callid="1"><st_calldata>
///     <st_device_id id="power" agent="fence_ipmilan"><attributes pcmk_host_list="n2"/></st_device_id>
///     </st_calldata></stonith_command>"#;
/// let request = Document::parse(request, Limits::default()).unwrap();
/// fencer.receive(ClientId(1), (1, Flags::empty()), request, Now::default());
/// let actions = fencer.take_actions();
/// assert!(actions.iter().any(|action| matches!(action, Action::Run(_, agent) if agent.action() == "metadata")));
/// ```
#[derive(Clone, Debug)]
pub struct Fencer {
    settings: Settings,
    cib: Follower,
    devices: UsableDevices,
    clients: Clients,
    owner: Owner,
    delegate: Delegate,
    /// The nodes in the group of fencers; empty until corosync has reported them.
    members: Vec<Host>,
    nodes: Nodes,
    held: HeldRequests,
    output: Output,
}

/// Returns the text for errors about an operation that only privileged clients may request; `None` if all clients may.
fn privileged_task(operation: Operation) -> Option<&'static str> {
    match operation {
        Operation::AddDevice => Some("register device"),
        Operation::RemoveDevice => Some("delete device"),
        Operation::AddLevel => Some("add level"),
        Operation::RemoveLevel => Some("delete level"),
        _ => None,
    }
}

impl Fencer {
    /// Creates the fencer of a node.
    #[must_use]
    pub fn new(settings: Settings) -> Fencer {
        Fencer {
            cib: Follower::default(),
            devices: UsableDevices::default(),
            clients: Clients::default(),
            owner: Owner::new(&settings.node, settings.release),
            delegate: Delegate::new(settings.node.clone(), settings.is_alone, settings.release),
            members: Vec::new(),
            nodes: Nodes::default(),
            held: HeldRequests::default(),
            settings,
            output: Output::default(),
        }
    }

    /// Handles the whole CIB. `local` is the time in this node's time zone, for rules.
    pub fn replace_cib(&mut self, cib: Document, local: DateTime, now: Now) {
        let update = self.cib.replace(cib);
        self.cib_changed(update, local, now);
    }

    /// Handles the notification of a change of the CIB.
    pub fn follow_cib(&mut self, notification: &Document, local: DateTime, now: Now) {
        let update = self.cib.follow(notification);
        self.cib_changed(update, local, now);
    }

    /// Reads the configuration again if it has changed, or requests the whole CIB if the local copy is lost.
    fn cib_changed(&mut self, update: Update, local: DateTime, now: Now) {
        match (update, self.cib.cib()) {
            (Update::Configuration, Some(cib)) => {
                let mut lines = vec![LogLine::new(Level::Info, "cib_devices_update", "Updating device list from CIB")];
                let mut found = Configuration::read(cib, &self.settings, local, &mut lines);
                found.devices = self.devices.update(cib, found.is_symmetric, found.devices, &mut lines);
                self.output.extend(lines.into_iter().map(Action::Log));
                self.configure(found, now);
            }
            (Update::Lost, _) => self.output.push(Action::RequestCib),
            _ => {}
        }
        self.release_requests(now);
        self.collect_actions();
    }

    /// Passes nodes, devices, levels and watchdog settings from the CIB to the owner and the delegate.
    fn configure(&mut self, found: Configuration, now: Now) {
        let Configuration { devices, levels, attributes, nodes, watchdog_timeout, safeguards, .. } = found;
        self.change_nodes(|known| known.configure(nodes));
        self.delegate.configure(devices, watchdog_timeout.is_some(), now);
        self.owner.set_levels(levels);
        self.delegate.set_safeguards(safeguards.clone());
        self.owner.set_safeguards(safeguards);
        self.delegate.set_node_names(attributes.keys().map(|name| name.as_str().into()).collect());
        self.owner.set_node_attributes(attributes);
        let nodes = self.delegate.watchdog_nodes().filter(|nodes| !nodes.is_empty());
        let nodes = nodes.map(|nodes| nodes.iter().cloned().collect());
        self.owner.set_watchdog(Watchdog { timeout: watchdog_timeout, nodes });
        self.owner.set_devices_staying_off(self.delegate.devices_staying_off());
    }

    /// Changes the ids and names of nodes, in both halves.
    fn change_nodes(&mut self, change: impl FnOnce(&mut Nodes)) {
        change(&mut self.nodes);
        self.owner.set_nodes(self.nodes.clone());
        self.delegate.set_nodes(self.nodes.clone());
    }

    /// Handles a change of the group of fencers. The names of new members may still be empty.
    pub fn set_members(&mut self, members: &[Host], now: Now) {
        self.change_nodes(|nodes| nodes.set_members(members));
        // a node that has a new id is another machine: the old one has left
        let is_rebuilt = |host: &Host| self.members.iter().any(|old| old.name == host.name && old.node != host.node);
        let names = |is_wanted: &dyn Fn(&Host) -> bool| -> BTreeSet<NodeName> {
            let named = members.iter().filter(|host| !host.name.is_empty() && is_wanted(host));
            named.map(|host| host.name.clone()).collect()
        };
        for names in [names(&|host| !is_rebuilt(host)), names(&|_| true)] {
            self.delegate.set_members(names.clone());
            self.owner.set_members(names, now);
        }
        if members.iter().any(|host| !self.members.iter().any(|old| old.node == host.node)) {
            // new members learn this node's name from any message
            self.output.send(None, poke());
        }
        self.members = members.to_vec();
        self.release_requests(now);
        self.collect_actions();
    }

    /// Handles a message of the fencer of a node, also of this one.
    pub fn receive_from_peer(&mut self, peer: &str, message: &Document, now: Now) {
        // a node may write its own name in another case than this node's corosync.conf
        let member = self.members.iter().find(|member| member.name == peer);
        let peer = member.map_or(peer, |member| &member.name).to_owned();
        if let Some((id, name)) = node_to_forget(message) {
            self.change_nodes(|nodes| nodes.forget(id, name));
        }
        let operation = Operation::of(message);
        if operation != Some(Operation::Relay) {
            self.owner.receive_from_peer(&peer, message, now);
        }
        match operation {
            Some(Operation::Query | Operation::Fence | Operation::Relay) if !is_reply(message) => {
                self.handle_or_hold(Some(&peer), message.clone(), now);
            }
            Some(Operation::Notify) => {
                if let Some(report) =
                    Report::of(message).filter(|report| report.is_final && !report.result.is_success())
                {
                    self.held.forget_operation(&report.fencing.id);
                    self.delegate.forget_operation(&report.fencing.id);
                }
            }
            _ => {}
        }
        self.collect_actions();
    }

    /// Returns whether the fencer knows its devices, levels and peers.
    fn is_ready(&self) -> bool {
        let has_cib = !self.settings.follows_cib || self.cib.cib().is_some();
        has_cib && (self.settings.is_alone || !self.members.is_empty())
    }

    /// Handles the request of a peer, or of a client for `None`. Holds it back until the fencer is ready.
    fn handle_or_hold(&mut self, peer: Option<&str>, request: Document, now: Now) {
        match peer {
            _ if !self.is_ready() => {
                if let Some(refused) = self.held.add(peer, request, now.monotonic) {
                    self.fail_held(&refused);
                }
            }
            Some(peer) if Operation::of(&request) == Some(Operation::Relay) => {
                self.owner.receive_from_peer(peer, &request, now);
            }
            Some(peer) => self.delegate.receive_from(peer, &request, now),
            None => self.handle_client_request(&request, now),
        }
    }

    /// Handles the requests that were held back, if the fencer is ready now.
    fn release_requests(&mut self, now: Now) {
        if self.is_ready() {
            for HeldRequest { peer, message, .. } in self.held.take_all() {
                self.handle_or_hold(peer.as_deref(), message, now);
            }
        }
    }

    /// Gives up a request that was held back. A peer gets no answer, which it must not take for "no device", and has a
    /// timer for that.
    fn fail_held(&mut self, request: &HeldRequest) {
        const REASON: &str = "The fencer has not read the cluster's configuration and membership yet";
        let sender = request.peer.as_deref().or_else(|| client_name(&request.message)).unwrap_or("unknown");
        self.output.log(Level::Warning, "stonith_command", format!("Could not handle request of {sender}: {REASON}"));
        if request.peer.is_none() {
            let result = Outcome::with_reason(code::ERROR, ExecStatus::Timeout, REASON).into();
            self.reply_with_result(&request.message, &result);
        }
    }

    /// Removes and returns the pending actions.
    pub fn take_actions(&mut self) -> Vec<Action> {
        self.output.take()
    }

    /// Returns when [`Fencer::tick`] is due.
    #[must_use]
    pub fn next_timer(&self) -> Option<Duration> {
        [self.delegate.next_timer(), self.owner.deadline(), self.held.deadline()].into_iter().flatten().min()
    }

    /// Returns the number of connected clients.
    #[must_use]
    pub fn client_count(&self) -> usize {
        self.clients.count()
    }

    /// Adds a client.
    pub fn connect(&mut self, id: ClientId, identity: ClientIdentity) {
        self.clients.add(id, identity);
    }

    /// Removes a client. Its requests continue.
    pub fn disconnect(&mut self, id: ClientId) {
        self.clients.remove(id);
    }

    /// Returns where a client's reply goes; `None` if the client is gone.
    pub fn reply_address(&mut self, client: &str, options: Options, reply: &Document) -> Option<Address> {
        self.clients.take_reply_address(client, options, reply)
    }

    /// Returns where a message for one client goes; `None` if the client is gone.
    pub fn client_address(&mut self, client: &str) -> Option<Address> {
        self.clients.address_for_event(client)
    }

    /// Returns the addresses of all clients that want an event.
    #[must_use]
    pub fn subscribers(&self, event: Event) -> Vec<Address> {
        self.clients.subscribers(event)
    }

    /// Handles a client's request (`st_ipc_dispatch()`). `id` and `flags` are those of the message.
    pub fn receive(&mut self, from: ClientId, (id, flags): (i32, Flags), mut request: Document, now: Now) {
        let given = client_name(&request).map(str::to_owned);
        let Some((identity, name)) = self.clients.identify(from, given.as_deref()) else { return };
        let (client, is_privileged, name) = (identity.uuid.clone(), identity.is_privileged, name.to_owned());
        identify_client(&mut request, &client, &name, &self.settings.node);
        let operation = Operation::of(&request);
        let awaits_reply = flags.contains(Flags::CLIENT_RESPONSE);
        let has_result = options_in(&request).contains(Options::SYNCHRONOUS);
        let is_greeting = matches!(operation, Some(Operation::Register | Operation::Notify));
        let call = call_in(&request).filter(|_| has_result && !is_greeting).unwrap_or(0);
        if awaits_reply && !self.clients.await_reply(from, call, id) {
            let text = format!("Ignoring request of client {name}: it waits for too many replies");
            return self.output.log(Level::Warning, "st_ipc_dispatch", text);
        }
        if awaits_reply && !has_result && !is_greeting {
            // the result follows as an event
            self.send_response(&client, ACK.document());
        }
        match operation {
            _ if node_to_forget(&request).is_some() => {
                // without an operation, the reference's fencers log a failed assertion and keep the node
                let root = request.root();
                request.set_attribute(root, "t", core_messages::fencer::NAME);
                request.set_attribute(root, "st_op", "rm_node_cache");
                self.output.send(None, request);
            }
            Some(Operation::Register) => self.send_response(&client, welcome(&client)),
            Some(Operation::Notify) => {
                if let Some((event, is_wanted)) = Event::of_subscription(&request) {
                    self.clients.subscribe(from, event, is_wanted);
                }
                self.send_response(&client, ACK.document());
            }
            Some(operation) if !is_privileged && privileged_task(operation).is_some() => {
                self.refuse_unprivileged(&name, operation, &request);
            }
            Some(Operation::History) if !options_in(&request).contains(Options::NODE_ID) => {
                self.handle_client_request(&request, now);
            }
            _ => self.handle_or_hold(None, request, now),
        }
        self.collect_actions();
    }

    /// Passes a client's request to the owner or the delegate.
    fn handle_client_request(&mut self, request: &Document, now: Now) {
        match Operation::of(request) {
            Some(Operation::AddDevice | Operation::RemoveDevice) => {
                self.delegate.receive(request, now);
                self.owner.set_devices_staying_off(self.delegate.devices_staying_off());
            }
            Some(Operation::Execute | Operation::Query) => self.delegate.receive(request, now),
            Some(Operation::Fence) if self.settings.is_alone => self.delegate.receive(request, now),
            _ if self.owner.receive_from_client(request, now) => {}
            _ => {
                let text =
                    format!("Unknown or incomplete request from client {}", client_name(request).unwrap_or("unknown"));
                self.output.log(Level::Error, "handle_unknown_request", text);
                self.reply_with_result(request, &FenceResult::refused(code::PROTOCOL, "Unknown or incomplete request"));
            }
        }
    }

    /// Sends a negative acknowledgement for a message that cannot be read, if the client waits for a response.
    pub fn reject(&mut self, from: ClientId, (id, flags): (i32, Flags)) {
        if flags.contains(Flags::CLIENT_RESPONSE)
            && self.clients.await_reply(from, 0, id)
            && let Some((identity, _)) = self.clients.identify(from, None)
        {
            let client = identity.uuid.clone();
            self.send_response(&client, NACK.document());
        }
    }

    /// Handles the end of an agent that [`Action::Run`] started.
    pub fn handle_agent_exit(&mut self, run: RunId, ending: AgentExit, now: Now) {
        self.delegate.handle_agent_exit(run, ending, now);
        self.collect_actions();
    }

    /// Handles expired timers. Must be called at the time of [`Fencer::next_timer`].
    pub fn tick(&mut self, now: Now) {
        for request in self.held.take_expired(now.monotonic) {
            self.fail_held(&request);
        }
        self.delegate.tick(now);
        self.owner.tick(now);
        self.collect_actions();
    }

    /// Moves the pending actions of the owner and the delegate to the fencer's output.
    fn collect_actions(&mut self) {
        self.output.extend(self.owner.take_actions());
        self.output.extend(self.delegate.take_actions());
    }

    /// Refuses an operation that only privileged clients may do.
    fn refuse_unprivileged(&mut self, name: &str, operation: Operation, request: &Document) {
        let text = format!("Rejecting IPC request '{}' from unprivileged client {name}", operation.name());
        self.output.log(Level::Warning, "is_privileged", text);
        let what = privileged_task(operation).unwrap_or_default();
        let result = FenceResult::refused(code::DENIED, format!("Unprivileged users must {what} via CIB"));
        if let Some(event) = Event::named(operation.name()) {
            let change = device_change(event, &result, None, self.delegate.device_count());
            self.output.push(Action::Notify(event, change));
        }
        self.reply_with_result(request, &result);
    }

    /// Answers a client's call with a result, as a response or an event according to the call's options.
    fn reply_with_result(&mut self, request: &Document, result: &FenceResult) {
        let client = client_of(request).unwrap_or_default();
        let (options, message) = (options_in(request), reply_to(request, result));
        self.output.push(Action::Reply { client: client.to_owned(), options, message });
    }

    /// Sends a message as the direct response to a client's IPC request, such as an acknowledgement.
    fn send_response(&mut self, client: &str, message: Document) {
        self.output.push(Action::Reply { client: client.to_owned(), options: Options::SYNCHRONOUS, message });
    }
}
