//! What each step of a part gets from the controller, and where it leaves its decisions.

use crate::{
    cib::{Call, Calls, StateForm, delete},
    decision::{Decision, Decisions, Next},
    evidence::Evidence,
    interface::{Action, Settings},
    message::Message,
    options::Options,
    peers::Peers,
    remote_nodes::RemoteNodes,
    state::State,
    timers::{Timer, Timers},
};
use core_cib_model::status::names::{LRM, LRM_RESOURCE, LRM_RESOURCES, NODE_STATES, TRANSIENT_ATTRIBUTES, UNAME};
use core_messages::{
    attributes::{self, Change, Task},
    cib::{CallOptions, Command},
    departure::Departure,
};
use core_peers::Host;
use core_types::{Level, LogLine, Now};
use core_xml::XPath;
use std::{sync::Arc, time::Duration};

/// The value that adds 1 to an attribute.
pub(crate) const INCREMENT: &str = "value++";

/// What the steps of a part need.
///
/// The facts are those at the start of the step. A [`Decision`] has no effect until the step has ended, so a step must
/// not depend on the result of its own decisions. It ends with a decision for another step instead.
pub(crate) struct Context<'a> {
    pub(crate) own: &'a Host,
    pub(crate) settings: &'a Settings,
    pub(crate) options: &'a Options,
    pub(crate) now: Now,
    pub(crate) state: State,
    /// Whether this controller is the DC.
    pub(crate) leads: bool,
    /// The feature set of the DC, or of the last one. Its scheduler must understand what this node writes to the CIB.
    pub(crate) dc_feature_set: Arc<str>,
    /// Whether this node has sent its vote and waits for those of the others.
    pub(crate) is_voting: bool,
    /// Whether this node has joined since this controller started.
    pub(crate) has_joined: bool,
    /// Whether this controller is to end.
    pub(crate) is_stopping: bool,
    pub(crate) timers: &'a Timers,
    pub(crate) calls: &'a Calls,
    /// The cluster nodes. Changes have effect at once.
    pub(crate) peers: &'a mut Peers,
    /// The remote nodes. Changes have effect at once.
    pub(crate) remote_nodes: &'a mut RemoteNodes,
    /// Where resources may be active. Changes have effect at once.
    pub(crate) evidence: &'a mut Evidence,
    /// The step's decisions so far.
    pub(crate) decisions: &'a mut Decisions,
}

impl Context<'_> {
    /// Returns whether `host` is the name of this node, ignoring case.
    pub(crate) fn is_local_node(&self, host: &str) -> bool {
        self.own.name == host
    }

    /// Returns the feature set of this controller.
    pub(crate) fn feature_set(&self) -> String {
        self.settings.release.feature_set().to_string()
    }

    /// Returns the form in which this controller writes the states of nodes.
    pub(crate) fn state_form(&self) -> StateForm {
        StateForm::of(self.settings.release, &self.dc_feature_set)
    }

    /// Adds a decision. The controller carries it out after the step's earlier ones.
    pub(crate) fn decide(&mut self, decision: impl Into<Decision>) {
        self.decisions.push(decision.into());
    }

    /// Adds an action for the daemon.
    pub(crate) fn add_action(&mut self, action: Action) {
        self.decide(Decision::Act(action));
    }

    /// Adds a log line. `function` is the reference's function that logs it.
    pub(crate) fn log(&mut self, level: Level, function: &'static str, text: impl Into<String>) {
        self.add_action(Action::Log(LogLine::new(level, function, text)));
    }

    /// Returns whether a safeguard decides about `subject`, and logs that if so.
    pub(crate) fn depart(&mut self, departure: Departure, subject: impl std::fmt::Display) -> bool {
        self.options.safeguards.apply(departure, subject, |line| self.add_action(Action::Log(line)))
    }

    /// Sends a message; see [`Decision::Send`].
    pub(crate) fn send(&mut self, message: Message) {
        self.decide(Decision::Send(message));
    }

    /// Makes a timer expire after `delay`. Restarts it if it is running.
    pub(crate) fn start_timer(&mut self, timer: Timer, delay: Duration) {
        self.decide(Decision::StartTimer(timer, delay));
    }

    /// Stops a timer, if it is running.
    pub(crate) fn stop_timer(&mut self, timer: Timer) {
        self.decide(Decision::StopTimer(timer));
    }

    /// Stops all timers of the pending operation with this number on a connection.
    pub(crate) fn stop_connection_timers(&mut self, number: u32) {
        self.decide(Decision::StopConnectionTimers(number));
    }

    /// Aborts the running transition with the highest priority, and has a new one computed. Only has an effect on the
    /// DC.
    pub(crate) fn abort_transition(&mut self, reason: &'static str) {
        self.decide(Decision::Abort { next: Next::Plan, reason });
    }

    /// Returns whether the lost controller of a node still has time to return. It counts as online until then.
    pub(crate) fn may_return(&self, id: u32) -> bool {
        self.timers.is_running(Timer::Return(id))
    }

    /// Sends a request to the CIB manager. `call` says which part gets the answer.
    pub(crate) fn call_cib(&mut self, call: Call, command: Command) {
        self.decide(Decision::CallCib(call, command));
    }

    /// Sends a change to the CIB manager. A failure is only logged, with the description `what`.
    pub(crate) fn write_cib(&mut self, what: impl Into<String>, command: Command) {
        self.call_cib(Call::Write(what.into()), command);
    }

    /// Deletes all elements that match an XPath. A failure is only logged, with the description `what`.
    pub(crate) fn delete_from_cib(&mut self, what: impl Into<String>, path: String, options: CallOptions) {
        self.call_cib(Call::Delete(what.into()), delete(path, options));
    }

    /// Returns the name of a remote node as the configuration spells it. A member of the cluster is none, even if it once was.
    pub(crate) fn remote_name(&self, name: &str) -> Option<&str> {
        let is_member = self.peers.find(name).is_some_and(|peer| peer.is_present());
        self.remote_nodes.find(name).filter(|_| !is_member).map(|(name, _)| name)
    }

    /// Returns the XPath of a node's `node_state`. It has the node's id if that is known: names in requests and in the CIB
    /// may differ in case.
    pub(crate) fn state_path(&self, name: &str) -> String {
        let id = self.remote_name(name).map(str::to_owned).or_else(|| Some(self.peers.entry_of(name)?.id));
        let (attribute, value) = id.as_deref().map_or((UNAME, name), |id| ("id", id));
        format!("{NODE_STATES}[@{attribute}={}]", XPath::literal(value))
    }

    /// Returns the XPath of a resource's history on a node.
    pub(crate) fn history_path(&self, node: &str, resource: &str) -> String {
        format!("{}/{LRM}/{LRM_RESOURCES}/{LRM_RESOURCE}[@id={}]", self.state_path(node), XPath::literal(resource))
    }

    /// Returns the XPath of a node's transient attribute.
    pub(crate) fn attribute_path(&self, node: &str, name: &str) -> String {
        format!("{}/{TRANSIENT_ATTRIBUTES}/*/nvpair[@name={}]", self.state_path(node), XPath::literal(name))
    }

    /// Returns the CIB options for changing the status of this node and its remote nodes. During an election, and while
    /// the node waits to join, only the local CIB changes.
    pub(crate) fn history_options(&self) -> CallOptions {
        let is_alone = matches!(self.state, State::Electing | State::Pending);
        let scope = if is_alone { CallOptions::SCOPE_LOCAL } else { CallOptions::empty() };
        scope | CallOptions::QUORUM_OVERRIDE
    }

    /// Sets a node's transient attribute through the attribute daemon. `None` removes it.
    pub(crate) fn set_node_attribute(&mut self, host: &str, name: &str, value: Option<&str>) {
        self.set_node_attributes(host, &[(name, value)]);
    }

    /// Sets several transient attributes of a node with one request to the attribute daemon. `None` removes a value. The DC's
    /// next plan waits for the new values.
    pub(crate) fn set_node_attributes(&mut self, host: &str, values: &[(&str, Option<&str>)]) {
        let mut changes = Vec::new();
        for (name, value) in values {
            if self.leads && value.is_some_and(|value| value != INCREMENT) {
                let value = value.map(str::to_owned);
                self.decide(Decision::AwaitAttribute { node: host.to_owned(), name: (*name).to_owned(), value });
            }
            changes.push(Change {
                task: Some(Task::Update),
                name: Some((*name).to_owned()),
                value: value.map(str::to_owned),
                host: Some(host.to_owned()),
                is_remote: self.remote_name(host).is_some(),
                ..Change::default()
            });
        }
        self.add_action(Action::SetAttributes(attributes::update(&changes)));
    }
}
