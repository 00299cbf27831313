//! The controller, and the scheduler that it asks.

use super::{
    connections::Client,
    fencer::process_id,
    remote::{Link, index_of},
};
use crate::{
    Cluster,
    agents::RESOURCE_METADATA,
    corosync::Delivery,
    events::{ClientRequest, Event, Input},
    mutation::Mutation,
    part::Part,
};
use core_controller::{Action, Controller as Machine, Load, Now, Settings};
use core_messages::{
    attributes::changes_in,
    cib::Kind,
    controller::{Header, TransitionKey, task},
    executor::{Command, Operation, Request as ExecutorRequest},
    fencer::Request,
};
use core_peers::Host;
use core_xml::Document;
use pacemaker_client::{cib, executor, session::Session as _};
use pacemaker_controld::{Exit, FencerSession, Input as SessionInput};
use scenario::Rule;
use std::{collections::BTreeMap, rc::Rc, time::Duration};
use sys_pacemaker_daemon::CibEvent;

/// Time between two attempts to connect to the fencer.
const RETRY_DELAY: Duration = Duration::from_millis(100);
/// Probability of a fault soon after a controller's state has changed, and after it has requested fencing, per mille.
const FAULT_CHANCE_AFTER_STATE_CHANGE: u32 = 60;
const FAULT_CHANCE_AFTER_FENCING: u32 = 400;

/// The controller with its connections.
#[derive(Clone)]
pub(crate) struct Controller {
    pub(crate) machine: Machine,
    started: Duration,
    /// Members of its partition, as corosync has reported them.
    reached: Vec<usize>,
    cib: Client<cib::Session>,
    executor: Client<executor::Session, u32>,
    has_inheritance: bool,
    fencer: Option<Client<FencerSession>>,
    /// Its connections, by the indices of their remote nodes.
    pub(crate) links: BTreeMap<usize, Link>,
    /// Its pending exit, and whether all nodes could reach it then. Otherwise, they may already have requested its fencing.
    exit: Option<(Exit, bool)>,
}

/// Returns the id of a controller, which is part of the keys of its transitions.
fn controller_id(node: usize, life: u64) -> String {
    format!("controller-{node}-{life}")
}

impl Cluster {
    /// Starts a node's controller and connects it to the CIB manager, the executor and, if it runs, the fencer.
    pub(super) fn start_controller(&mut self, node: usize, is_restarted: bool) {
        let life = self.nodes[node].life(Part::Controller);
        let settings = Settings {
            id: controller_id(node, life),
            fencer_client: format!("{}.{}", FencerSession::CLIENT, process_id(Part::Controller, life)),
            nodes: self.listed_hosts(),
            cluster_name: Some("sim".to_owned()),
            is_restarted,
            has_run_since_boot: std::mem::replace(&mut self.nodes[node].has_had_controller, true),
            has_stopped_cleanly: std::mem::take(&mut self.nodes[node].has_stopped_cleanly),
            uptime: self.queue.now - self.nodes[node].booted,
            is_stopping: self.nodes[node]
                .launcher
                .as_ref()
                .is_some_and(core_pacemaker_daemon::launcher::Launcher::is_stopping),
            cores: 2,
            release: self.nodes[node].release,
            ..Settings::default()
        };
        let cib = self.connect_to_cib(node, Part::Controller);
        let (executor, greeting) = self.connect_to_executor(node);
        let started = self.queue.now;
        let machine = Machine::new(self.host(node), settings, self.controller_now(node, started));
        self.nodes[node].controller = Some(Controller {
            machine,
            started,
            reached: Vec::new(),
            cib,
            executor,
            has_inheritance: greeting.has_inheritance,
            fencer: None,
            links: BTreeMap::new(),
            exit: None,
        });
        self.drive_controller(node, |machine, now| {
            machine.handle_start(now);
            machine.handle_load(Load::default(), now);
        });
        self.connect_controller_to_fencer(node);
    }

    /// Handles the end of the executor, the fencer or the scheduler in the controller.
    fn handle_lost_daemon(&mut self, node: usize, part: Part) {
        let instant = self.instant();
        let Some(own) = &mut self.nodes[node].controller else { return };
        match part {
            Part::Executor => {
                let code = own.machine.handle_executor_lost(own.has_inheritance);
                self.exit_daemon(node, Part::Controller, code);
            }
            Part::Fencer => {
                let inputs = own.fencer.take().map_or_default(|mut client| client.session.close(instant));
                self.pass_to_controller(node, inputs);
                self.connect_controller_to_fencer(node);
            }
            _ => self.drive_controller(node, Machine::handle_scheduler_lost),
        }
    }

    /// Connects the controller to the fencer, or schedules another attempt.
    fn connect_controller_to_fencer(&mut self, node: usize) {
        let client = self.connect_to_fencer::<()>(node, Part::Controller);
        let Some(own) = &mut self.nodes[node].controller else { return };
        own.fencer = client.map(|client| Client::new(client.id, FencerSession::new(client.session)));
        if own.fencer.is_some() {
            return self.drive_controller(node, Machine::handle_fencer_connected);
        }
        let life = self.nodes[node].life(Part::Controller);
        self.queue.add(RETRY_DELAY, Event::Input(node, Part::Controller, life, Input::Retry));
    }

    /// Returns the nodes in `corosync.conf`.
    fn listed_hosts(&self) -> Vec<Host> {
        self.nodes
            .iter()
            .filter_map(|node| Some(Host { node: node.listed_id?, name: node.name.as_str().into() }))
            .collect()
    }

    /// Returns whether the injected bug drops this input before it reaches the controller.
    fn is_dropped_by_mutation(&self, input: &Input) -> bool {
        match input {
            Input::Message(Part::Executor, _) => self.has_mutation(Mutation::LostResults),
            Input::Message(Part::Fencer, _) => self.has_mutation(Mutation::LostFencing),
            Input::Message(Part::Cib, message) => {
                let is_answer = Kind::of(message) == Ok(Kind::Reply);
                self.has_mutation(if is_answer { Mutation::LostAnswers } else { Mutation::LostNotifications })
            }
            Input::Planned(..) => self.has_mutation(Mutation::LostPlans),
            _ => false,
        }
    }

    /// Passes an input to the controller's state machine, unless the injected bug drops it.
    pub(super) fn handle_controller_input(&mut self, node: usize, input: Input) {
        if self.is_dropped_by_mutation(&input) {
            return;
        }
        let instant = self.instant();
        let Some(own) = &mut self.nodes[node].controller else { return };
        match input {
            Input::Tick(_) => {
                let timeout = own.fencer.as_mut().and_then(|client| client.session.tick(instant));
                self.pass_to_controller(node, timeout);
                self.drive_controller(node, Machine::tick);
            }
            Input::Corosync(Delivery::Members(members)) => {
                let hosts = self.hosts(&members);
                self.drive_controller(node, |machine, now| machine.handle_group(&hosts, now));
            }
            Input::Corosync(Delivery::Quorum(members, is_quorate)) => {
                let has_new = members.iter().any(|member| !own.reached.contains(member));
                own.reached.clone_from(&members);
                let hosts = self.hosts(&members);
                if has_new {
                    let listed = self.listed_hosts();
                    self.drive_controller(node, |machine, now| machine.handle_node_list(&listed, now));
                }
                self.drive_controller(node, |machine, now| machine.handle_quorum(&hosts, is_quorate, now));
            }
            Input::Corosync(Delivery::Message(from, message)) => {
                self.record_joined_dc(node, from, &message.content);
                let from = self.nodes[from].name.clone();
                if !self.drops_message(Mutation::MissedOrders) {
                    let message = Rc::unwrap_or_clone(message.content);
                    self.drive_controller(node, |machine, now| machine.handle_peer_message(&from, message, now));
                }
            }
            Input::Reply(.., reply) => {
                let (_, number) = own.executor.end_call();
                self.pass_to_controller(node, [SessionInput::ExecutorReply(number, Some(Rc::unwrap_or_clone(reply)))]);
            }
            Input::Message(Part::Cib, event) => {
                let Some(event) = own.cib.read_event(event, instant).and_then(CibEvent::of) else { return };
                if let CibEvent::Notification(_) = event {
                    // the other nodes get the same change
                    if own.machine.is_leader() {
                        self.moments.push(self.queue.now);
                    }
                    if self.has_mutation(Mutation::RepeatedNotifications) {
                        self.pass_to_controller(node, [SessionInput::Cib(event.clone())]);
                    }
                }
                self.pass_to_controller(node, [SessionInput::Cib(event)]);
            }
            Input::Message(Part::Executor, event) => {
                if let Some(executor::Incoming::Event(event)) = own.executor.read_event(event, instant) {
                    self.pass_to_controller(node, [SessionInput::ExecutorEvent(None, event)]);
                }
            }
            Input::Message(Part::Fencer, event) => {
                // without an input, the session's deadline may still have moved
                let input = own.fencer.as_mut().and_then(|client| client.read_event(event, instant));
                self.drive_controller(node, |machine, now| input.into_iter().for_each(|own| own.pass_to(machine, now)));
            }
            Input::Message(_, message) => {
                let message = Rc::unwrap_or_clone(message);
                self.drive_controller(node, |machine, now| machine.handle_client("tool", "root", message, now));
            }
            Input::Metadata(agent) => {
                let text = (agent.class == "ocf").then_some(RESOURCE_METADATA);
                self.drive_controller(node, |machine, now| machine.handle_metadata(&agent, text, now));
            }
            Input::Planned(reference, graph) => {
                let graph = Rc::unwrap_or_clone(graph);
                self.drive_controller(node, |machine, now| machine.handle_graph(&reference, graph, "a file", now));
            }
            Input::Lost(part) => self.handle_lost_daemon(node, part),
            Input::Retry => self.connect_controller_to_fencer(node),
            Input::Remote(remote, client, segment) => self.handle_segment(node, remote, client, segment),
            Input::Port(remote, is_open) => {
                let name = scenario::Host(remote).name();
                self.drive_controller(node, |machine, now| machine.handle_remote_port(name, is_open, now));
            }
            Input::Stop => self.drive_controller(node, Machine::handle_stop),
            _ => {}
        }
    }

    /// Passes the events of a session to the controller.
    pub(super) fn pass_to_controller(&mut self, node: usize, inputs: impl IntoIterator<Item = SessionInput>) {
        for input in inputs {
            self.drive_controller(node, |machine, now| input.pass_to(machine, now));
        }
    }

    /// Calls `act` on the controller, if it runs. Then carries out its actions, sets its timer and ends it if it wants
    /// to exit. A change of its state may schedule a fault.
    pub(super) fn drive_controller(&mut self, node: usize, act: impl FnOnce(&mut Machine, Now)) {
        let Some(started) = self.nodes[node].controller.as_ref().map(|own| own.started) else { return };
        let now = self.controller_now(node, started);
        let Some(own) = &mut self.nodes[node].controller else { return };
        let before = own.machine.state();
        act(&mut own.machine, now);
        let (actions, deadline) = (own.machine.take_actions(), own.machine.deadline());
        if own.machine.state() != before {
            self.moments.push(self.queue.now);
            self.maybe_schedule_targeted_fault(FAULT_CHANCE_AFTER_STATE_CHANGE);
        }
        self.carry_out_for_controller(node, actions);
        self.set_timer(node, Part::Controller, deadline);
        let limit = self.nodes[node].controller.as_ref().and_then(|own| own.fencer.as_ref()?.session.deadline());
        self.set_timer(node, Part::Controller, limit.map(|limit| limit - self.origin));
        self.finish_controller_exit(node);
    }

    /// Carries out the controller's actions, and reports votes, operations, fail counts and fencing requests to the
    /// observer. A reset cuts the node's power and drops the remaining actions.
    fn carry_out_for_controller(&mut self, node: usize, actions: Vec<Action>) {
        let instant = self.instant();
        for action in actions {
            let Some(own) = &mut self.nodes[node].controller else { return };
            match action {
                Action::Send(to, message) => {
                    if Header::of(&message).is_some_and(|header| header.task == task::VOTE) {
                        let calls = own.cib.session.open_calls() + own.executor.calls.len();
                        self.observer.check_vote(self.members().len(), calls, self.queue.now);
                    }
                    if Header::of(&message).is_some_and(|header| header.task == task::INVOKE) {
                        self.moments.push(self.queue.now);
                    }
                    self.multicast(node, Part::Controller, to, message);
                }
                Action::Cib(number, command) => {
                    let request = own.cib.session.post(number, command, None).expect("few open calls");
                    let request = ClientRequest::post(own.cib.id, request);
                    self.send_request(node, request);
                }
                Action::Execute { remote: Some(name), number, command } => {
                    self.execute_remotely(node, index_of(&name), number, &command);
                }
                Action::Remote(name, action) => self.carry_out_for_remote(node, index_of(&name), &action),
                Action::Execute { remote: None, number, command } => {
                    let is_leader = own.machine.is_leader();
                    let request = own.executor.session.request(&command).expect("a registered session");
                    let request = own.executor.call(request, number);
                    self.check_transition_key(node, is_leader, &command);
                    self.send_request(node, request);
                }
                Action::ReadMetadata(agent) => self.read_metadata(node, agent),
                Action::Fencer(purpose, call) => {
                    let (reached, client) = (own.reached.clone(), own.fencer.as_mut().expect("a connection"));
                    let request = client.session.post(purpose, call.clone(), instant).expect("few open calls");
                    let request = ClientRequest::post(client.id, request);
                    self.send_request(node, request);
                    if let Request::Fence { target, .. } = &call.request {
                        self.observer.check_fencing_request(&self.nodes, &reached, target, self.queue.now);
                        self.maybe_schedule_targeted_fault(FAULT_CHANCE_AFTER_FENCING);
                    }
                }
                Action::Plan(reference, cib) => {
                    self.check_evidence(node);
                    self.call_scheduler(node, reference, cib);
                }
                Action::SetAttributes(message) => {
                    self.check_fail_count_updates(&message);
                    self.nodes[node].outbox.push_back(Rc::new(message));
                    let delay = self.random_delay((0, 2));
                    self.queue_input(Some(Part::Controller), node, Part::Attributes, delay, Input::Outbox);
                }
                Action::Reset(_) => return self.reset(node),
                Action::Leave(code) => {
                    own.exit.get_or_insert((Exit::orderly(code, instant), self.network.is_in_full_ring(node)));
                }
                Action::Exit(code) => {
                    own.exit.get_or_insert((Exit::immediate(code, instant), self.network.is_in_full_ring(node)));
                }
                Action::Log(line) => self.log(node, Part::Controller, &line),
                Action::RecordCleanStop => self.nodes[node].has_stopped_cleanly = true,
                // tools do not wait for answers, and no simulated cluster has alerts or sbd
                Action::Respond(..) | Action::Alert(_) | Action::FindSbd => {}
            }
        }
    }

    /// Records `from` as the node's DC if the message accepts the node's request to join.
    fn record_joined_dc(&mut self, node: usize, from: usize, message: &Document) {
        let is_accepted = |header: &Header<'_>| {
            header.task == task::WELCOME && message.attribute(message.root(), task::WELCOME) == Some("true")
        };
        let is_for_node = |header: &Header<'_>| header.host == Some(self.nodes[node].name.as_str());
        if Header::of(message).is_some_and(|header| is_accepted(&header) && is_for_node(&header)) {
            self.nodes[node].leader = Some((from, self.nodes[from].life(Part::Controller)));
        }
    }

    /// Reports a violation if an operation's transition key is not from the DC that the node has joined last. On the
    /// DC, the key must be its own.
    fn check_transition_key(&mut self, node: usize, is_leader: bool, command: &Command) {
        if command.operation() != Operation::Execute {
            return;
        }
        let document = command.document("");
        let request = ExecutorRequest::new(&document);
        // A notification changes nothing, and no later DC would repeat it.
        let key = request.user_data().filter(|_| request.action() != Some("notify")).and_then(TransitionKey::parse);
        let own = Some((node, self.nodes[node].life(Part::Controller)));
        let leader = if is_leader { own } else { self.nodes[node].leader };
        let expected = leader.map(|(node, life)| controller_id(node, life));
        if let Some(key) = key.filter(|key| !expected.as_ref().is_some_and(|id| key.is_from(id))) {
            let text = format!("{} obeys {}, not {expected:?}", self.nodes[node].name, key.controller);
            self.observer.record_violation(Rule::Orders, text);
        }
    }

    /// Reports a violation if a DC plans without evidence of a resource that is active on one of its members. This finds a lost
    /// record even if no second start follows.
    fn check_evidence(&mut self, dc: usize) {
        let Some(own) = self.nodes[dc].controller.as_ref().filter(|_| self.mutation.is_none()) else { return };
        let leader = Some((dc, self.nodes[dc].life(Part::Controller)));

        for node in own.reached.iter().copied() {
            let member = &self.nodes[node];
            let is_fenced = self.judge.needs_reboot(member.host);
            if member.leader != leader || is_fenced {
                continue;
            }

            for resource in member.resources.keys() {
                let has_evidence = |node: &usize| {
                    own.machine.possible_role(&self.nodes[*node].name, resource.id()) != core_status::Role::Stopped
                };

                // A probe can overtake a migration. The DC probes the target again when it has settled the source.
                let source = self.observer.migration_sources.get(&(node, *resource));
                let is_unknown = !has_evidence(&node) && !source.is_some_and(has_evidence);
                if is_unknown && !self.observer.may_need_probe(&self.nodes, node, *resource) {
                    let text =
                        format!("{} has no evidence of {} on {}", self.nodes[dc].name, resource.id(), member.name);
                    self.trace(&text);
                    self.observer.lack_of_evidence.get_or_insert(text);
                }
            }
        }
    }

    /// Reports each increment of a fail count in an attribute update to the observer. Skips fence devices, which also
    /// fail if the fencer dies.
    fn check_fail_count_updates(&mut self, message: &Document) {
        for change in changes_in(message).into_iter().filter(|change| change.value.as_deref() == Some("value++")) {
            let name = change.name.as_deref().unwrap_or_default();
            let resource = name.strip_prefix("fail-count-").and_then(|name| name.split_once('#'));
            let resource = resource.and_then(|(id, _)| self.configuration().resource(id));
            if let (Some(resource), Some(host)) = (resource, &change.host) {
                self.observer.check_fail_count_increment(host, resource);
            }
        }
    }

    /// Ends the controller if it has requested its exit, and need not wait for its last requests.
    fn finish_controller_exit(&mut self, node: usize) {
        let own = &self.nodes[node];
        let Some(Controller { exit: Some((exit, was_reachable)), cib, .. }) = &own.controller else { return };
        if !exit.is_due(cib.session.is_idle() && own.outbox.is_empty(), self.instant()) {
            return self.set_timer(node, Part::Controller, Some(exit.deadline - self.origin));
        }
        let code = exit.code;
        if code == 0 && *was_reachable && self.network.is_in_full_ring(node) {
            self.observer.record_clean_stop(&self.nodes, node, self.queue.now);
            self.harm.record_shutdown(&self.nodes[node]);
        }
        self.exit_daemon(node, Part::Controller, code);
    }
}
