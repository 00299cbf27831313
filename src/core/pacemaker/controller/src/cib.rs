//! Changes of the CIB, and the requests to the CIB manager that have not been answered.

use crate::{
    Action, Controller, Now,
    interface::parse_count,
    peers::{Entry, Health, Peer, Progress},
    timers::Timer,
};
use bitflags::bitflags;
use core_messages::{
    cib::{CallOptions, CibError, Command, Operation},
    exit,
};
use core_types::Level;
use core_values::{is_controller_online, is_member, is_true};
use core_xml::{Document, NodeId};
use std::{collections::BTreeMap, time::Duration};

pub(crate) const STATUS: &str = "status";
/// Attribute of a node's state or of a result that says why it was written.
pub(crate) const ORIGIN: &str = "crm-debug-origin";
pub(crate) const NODE_STATE: &str = "node_state";
/// Attribute that marks the state of a node with pacemaker_remote.
pub(crate) const IS_REMOTE: &str = "remote_node";
/// Options of changes that the DC makes. They do not need quorum.
pub(crate) const AS_DC: CallOptions = CallOptions::SCOPE_LOCAL.union(CallOptions::QUORUM_OVERRIDE);
/// Seconds that the CIB manager gets for an answer, for each node and once more.
const TIMEOUT_PER_NODE: u64 = 10;
/// Minimum number of seconds that the CIB manager gets for an answer.
const TIMEOUT_MIN: u64 = 30;

bitflags! {
    /// The attributes of a node's state that a change writes.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub(crate) struct Fields: u8 {
        /// Whether corosync counts it as a member.
        const CLUSTER = 1;
        /// `crmd`: whether its controller is in the group.
        const PEER = 2;
        /// Whether it has joined.
        const JOIN = 4;
        /// `expected`: the state that the cluster expects of it.
        const EXPECTED = 8;
    }
}

/// Why the CIB manager was called.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Call {
    /// To change something. Has a description of it.
    Write(String),
    /// To delete something that may not exist. Has a description of it.
    Delete(String),
    /// To read the cluster's options.
    Options,
    /// To learn the version of the local CIB for the join with this number.
    Version(i32),
    /// To send the newest CIB, which is this node's, to all.
    Synchronize(String),
    /// To store the history of a node that joins.
    Join(String),
    /// To read this node's attribute `standby` for `PCMK_node_start_state`.
    ReadStartState,
    /// To set that attribute.
    WriteStartState,
    /// To read the history of a remote node whose connection was another controller's.
    RemoteHistory(String),
    /// To read the CIB for the scheduler.
    Plan,
    /// To check whether a user may delete a resource's history. Has the number of the request that waits for it.
    Permission(u32),
}

impl Call {
    /// Returns whether the request changes the CIB. The scheduler must not read the CIB before such requests are done.
    fn is_change(&self) -> bool {
        matches!(self, Call::Write(_) | Call::Delete(_) | Call::Synchronize(_) | Call::Join(_))
    }
}

/// Open requests, by number.
#[derive(Clone, Debug, Default)]
pub(crate) struct Calls {
    last: u32,
    open: BTreeMap<u32, Call>,
    /// The request that the timer is for.
    watched: Option<u32>,
}

impl Calls {
    /// Returns the number of the last request.
    pub(crate) fn last(&self) -> u32 {
        self.last
    }

    /// Removes a request that was answered.
    pub(crate) fn take(&mut self, number: u32) -> Option<Call> {
        self.open.remove(&number)
    }

    /// Stops waiting for the requests that match `is_meant`. Their answers will be ignored.
    pub(crate) fn abandon(&mut self, is_meant: impl Fn(&Call) -> bool) {
        self.open.retain(|_, call| !is_meant(call));
    }

    /// Returns whether all changes up to and including the request with number `until` were answered.
    pub(crate) fn are_changes_done(&self, until: u32) -> bool {
        !self.open.range(..=until).any(|(_, call)| call.is_change())
    }

    /// Returns whether an unanswered request matches `is_meant`.
    pub(crate) fn has(&self, is_meant: impl Fn(&Call) -> bool) -> bool {
        self.open.values().any(is_meant)
    }
}

impl Controller {
    /// Sends a request to the CIB manager. `call` decides how [`Controller::cib_answered`] handles the answer.
    pub(crate) fn call_cib(&mut self, call: Call, command: Command) {
        self.calls.last = self.calls.last.wrapping_add(1);
        self.calls.open.insert(self.calls.last, call);
        self.add_action(Action::Cib(self.calls.last, command));
    }

    /// Handles the answer to [`Action::Cib`]. An error is a negative number.
    pub fn cib_answered(&mut self, number: u32, result: Result<Option<Document>, i32>, now: Now) {
        self.handle_event(now, |controller| controller.handle_cib_answer(number, result));
    }

    /// Passes the result of a request to the part that waits for it.
    fn handle_cib_answer(&mut self, number: u32, result: Result<Option<Document>, i32>) {
        let Some(call) = self.calls.take(number) else { return };
        let failed = result.as_ref().err().copied();
        match call {
            Call::Write(what) | Call::Delete(what) => self.handle_change_result(&what, failed),
            Call::Options => self.handle_options(result),
            Call::Version(join) => match result {
                Ok(Some(cib)) => self.send_join_request(join, &cib),
                _ => {
                    let text =
                        format!("Could not retrieve version details for join-{join} | rc={}", failed.unwrap_or(0));
                    self.log(Level::Error, "join_query_callback", text);
                    self.exit(exit::ERROR);
                }
            },
            Call::Synchronize(from) => self.handle_synchronized(&from, result.map(drop)),
            Call::Join(host) => {
                if let Some(rc) = failed {
                    let text = format!("Could not store the history of {host} | rc={rc}");
                    self.log(Level::Error, "join_update_complete_callback", text);
                    self.call_election("I_ELECTION");
                }
            }
            Call::ReadStartState => self.write_start_state(result.ok().flatten().as_ref()),
            Call::WriteStartState => {
                self.handle_change_result("the node's start state", failed);
                self.confirm_join();
            }
            Call::RemoteHistory(node) => {
                if let Ok(Some(history)) = result {
                    self.adopt_operations(&node, &history);
                }
            }
            Call::Plan => self.handle_plan_input(number, result),
            Call::Permission(deletion) => self.handle_permission(deletion, result.map(drop)),
        }
    }

    /// Logs a change that has failed. After a timeout, a join repeats what this and later changes may have left out.
    fn handle_change_result(&mut self, what: &str, failed: Option<i32>) {
        let Some(rc) = failed.filter(|rc| *rc != CibError::NotFound.rc()) else { return };
        self.log(Level::Warning, "cib_rsc_callback", format!("Could not change {what} in the CIB | rc={rc}"));
        if rc == CibError::TimedOut.rc() {
            self.calls.abandon(|call| matches!(call, Call::Write(_) | Call::Delete(_)));
            self.join_again();
        }
    }

    /// Keeps a timer for the oldest open request. Its time counts from the answer before it, so that a long queue at a
    /// working CIB manager is no timeout.
    pub(crate) fn watch_oldest_call(&mut self) {
        let oldest = self.calls.open.keys().next().copied();
        if std::mem::replace(&mut self.calls.watched, oldest) == oldest {
            return;
        }
        if oldest.is_none() {
            return self.stop_timer(Timer::Cib);
        }
        let nodes = (1 + self.peers.active_count() + self.remotes.count()) as u64;
        let configured = self.settings.cib_timeout.as_deref().map_or(0, parse_count);
        let seconds = (nodes * TIMEOUT_PER_NODE).max(configured.into()).max(TIMEOUT_MIN);
        self.start_timer(Timer::Cib, Duration::from_secs(seconds));
    }

    /// Fails the oldest open request.
    pub(crate) fn handle_cib_timeout(&mut self) {
        if let Some(number) = self.calls.watched {
            self.log(Level::Warning, "cib_async_timeout_handler", format!("Async call {number} timed out"));
            self.handle_cib_answer(number, Err(CibError::TimedOut.rc()));
        }
    }

    /// Sends a change to the CIB manager. A failure is only logged, with the description `what`.
    pub(crate) fn write_cib(&mut self, what: impl Into<String>, command: Command) {
        self.call_cib(Call::Write(what.into()), command);
    }

    /// Deletes all elements that match an XPath. A failure is only logged, with the description `what`.
    pub(crate) fn delete_from_cib(&mut self, what: impl Into<String>, path: String, options: CallOptions) {
        self.call_cib(Call::Delete(what.into()), delete(path, options));
    }

    /// Deletes a node's resource history and transient attributes in the CIB. [`Controller::former_history_path`] says
    /// what stays.
    pub(crate) fn delete_state(&mut self, host: &str, keeps_active: bool, options: CallOptions) {
        let path = self.state_path(host);
        let all = format!("{}|{path}/transient_attributes", self.former_history_path(&path, keeps_active));
        self.delete_from_cib(format!("all state for node {host}"), all, options);
    }

    /// Writes the state of some nodes. A node whose state is unknown only gets one if a controller has written one before.
    /// Otherwise, it has to join or be fenced before others start what may run there.
    pub(crate) fn write_states(&mut self, nodes: &[u32], fields: Fields, origin: &str) {
        let mut known = Document::new(STATUS);
        let mut unknown = Vec::new();
        for peer in nodes.iter().filter_map(|id| self.peers.get(*id)).filter(|peer| !peer.name().is_empty()) {
            let entry = Entry::of(peer);
            if peer.has_known_state() {
                append_state(&mut known, &entry, peer, fields, origin);
            } else {
                let mut status = Document::new(STATUS);
                let state = append_state(&mut status, &entry, peer, fields, origin);
                // attribute daemons add nodes, too
                unknown.push((format!("//{NODE_STATE}[@id='{}'][@in_ccm]", entry.id), status.extract(state)));
            }
        }
        if known.first_child(known.root()).is_some() {
            self.write_cib("the state of nodes", modify(STATUS, known, AS_DC | CallOptions::CAN_CREATE));
        }
        for (path, state) in unknown {
            self.write_cib("the state of a lost node", modify(&path, state, AS_DC | CallOptions::XPATH));
        }
    }

    /// Returns the name of a remote node as the configuration spells it. A member of the cluster is none, even if it once was.
    pub(crate) fn remote_name(&self, name: &str) -> Option<&str> {
        let is_member = self.peers.find(name).is_some_and(|peer| peer.is_present());
        self.remotes.find(name).filter(|_| !is_member).map(|(name, _)| name)
    }

    /// Returns the XPath of a node's `node_state`. It has the node's id if that is known: names in requests and in the CIB
    /// may differ in case. Removes single quotes.
    pub(crate) fn state_path(&self, name: &str) -> String {
        let id = self.remote_name(name).map(str::to_owned).or_else(|| Some(self.peers.entry_of(name)?.id));
        let (attribute, value) = id.as_deref().map_or(("uname", name), |id| ("id", id));
        format!("//{NODE_STATE}[@{attribute}='{}']", value.replace('\'', ""))
    }

    /// Returns the XPath of a resource's history on a node.
    pub(crate) fn history_path(&self, node: &str, resource: &str) -> String {
        format!("{}/lrm/lrm_resources/lrm_resource[@id='{}']", self.state_path(node), resource.replace('\'', ""))
    }
}

/// Appends a `node_state` element with the chosen `fields` of a node to a status section, and returns it.
pub(crate) fn append_state(document: &mut Document, node: &Entry, peer: &Peer, fields: Fields, origin: &str) -> NodeId {
    let state = append(document, document.root(), NODE_STATE, &[("id", &node.id), ("uname", &node.name)]);
    // if another one has left, the CIB may say that it had stopped
    let expected =
        peer.expected.filter(|expected| peer.is_online || peer.health == Health::Stalled || *expected == "down");
    let has_joined = peer.progress != Progress::None;
    let attributes = [
        (Fields::CLUSTER, "in_ccm", Some(if peer.is_member { "true" } else { "false" })),
        (Fields::PEER, "crmd", Some(if peer.is_online { "online" } else { "offline" })),
        (Fields::JOIN, "join", Some(if has_joined { "member" } else { "down" })),
        (Fields::EXPECTED, "expected", expected),
    ];
    for (field, name, value) in attributes {
        if let Some(value) = value.filter(|_| fields.contains(field)) {
            document.set_attribute(state, name, value);
        }
    }
    document.set_attribute(state, ORIGIN, origin);
    state
}

/// Appends an empty history to the state of the node with this id. Returns the element for its resources.
pub(crate) fn append_history(document: &mut Document, state: NodeId, id: &str) -> NodeId {
    let history = append(document, state, "lrm", &[("id", id)]);
    append(document, history, "lrm_resources", &[])
}

/// Appends an element with attributes to `parent`, and returns it.
pub(crate) fn append(document: &mut Document, parent: NodeId, name: &str, attributes: &[(&str, &str)]) -> NodeId {
    let node = document.append_element(parent, name);
    for (name, value) in attributes {
        document.set_attribute(node, name, value);
    }
    node
}

/// Creates a change that merges data into a section.
pub(crate) fn modify(section: &str, data: Document, options: CallOptions) -> Command {
    Command {
        operation: Operation::Modify.name().to_owned(),
        section: Some(section.to_owned()),
        data: Some(data),
        options,
        ..Command::default()
    }
}

/// Creates the command that deletes all elements that match an XPath. It does not need quorum.
pub(crate) fn delete(path: String, options: CallOptions) -> Command {
    let options = options | CallOptions::XPATH | CallOptions::MULTIPLE | CallOptions::QUORUM_OVERRIDE;
    Command { operation: Operation::Delete.name().to_owned(), section: Some(path), options, ..Command::default() }
}

/// Creates a query for a section or an XPath of the local CIB.
pub(crate) fn query(section: Option<&str>, options: CallOptions) -> Command {
    let options = options | CallOptions::SCOPE_LOCAL;
    let operation = Operation::Query.name().to_owned();
    Command { operation, section: section.map(str::to_owned), options, ..Command::default() }
}

/// Creates a request without data.
pub(crate) fn request(operation: Operation, options: CallOptions) -> Command {
    Command { operation: operation.name().to_owned(), options, ..Command::default() }
}

/// Returns the children of the element at the end of a path of element names, which begins below the root.
pub(crate) fn elements_at<'a>(cib: &'a Document, path: &[&str]) -> impl Iterator<Item = NodeId> + use<'a> {
    let parent = path.iter().try_fold(cib.root(), |node, name| cib.child(node, Some(name)));
    parent.into_iter().flat_map(|parent| cib.elements(parent))
}

/// Returns the elements with a name in the subtree of `top`.
pub(crate) fn descendants<'a>(cib: &'a Document, top: NodeId, name: &'a str) -> impl Iterator<Item = NodeId> + 'a {
    cib.walk(top).nodes().filter(move |node| cib.name(*node) == Some(name))
}

/// Returns whether a `node_state` says that its node is online.
pub(crate) fn is_online(cib: &Document, state: NodeId) -> bool {
    let has = |name, is_set: fn(&str) -> bool| cib.attribute(state, name).is_some_and(is_set);
    has("in_ccm", is_member) && (has("crmd", is_controller_online) || has(IS_REMOTE, is_true))
}
