//! Changes of the CIB, and the requests to the CIB manager that have not been answered.

use crate::{Action, Controller, Now, peers::Peer};
use bitflags::bitflags;
use core_messages::cib::{CallOptions, CibError, Command, Operation};
use core_types::Level;
use core_xml::{Document, NodeId};
use std::collections::BTreeMap;

pub(crate) const STATUS: &str = "status";
/// Attribute of a node's state or of a result that says why it was written.
pub(crate) const ORIGIN: &str = "crm-debug-origin";
pub(crate) const NODE_STATE: &str = "node_state";
/// Attribute that marks the state of a node with pacemaker_remote.
pub(crate) const IS_REMOTE: &str = "remote_node";
/// Options of changes that the DC makes. They do not need quorum.
pub(crate) const AS_DC: CallOptions = CallOptions::SCOPE_LOCAL.union(CallOptions::QUORUM_OVERRIDE);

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
        self.handle_event(now, |controller| {
            let Some(call) = controller.calls.take(number) else { return };
            let failed = result.as_ref().err().copied();
            match call {
                Call::Write(what) | Call::Delete(what) => {
                    if let Some(rc) = failed.filter(|rc| *rc != CibError::NotFound.rc()) {
                        let text = format!("Could not change {what} in the CIB | rc={rc}");
                        controller.log(Level::Warning, "cib_rsc_callback", text);
                    }
                }
                Call::Options => controller.handle_options(result),
                Call::Version(join) => {
                    if let Ok(Some(cib)) = result {
                        controller.send_join_request(join, &cib);
                    }
                }
                Call::Synchronize(from) => controller.handle_synchronized(&from, result.map(drop)),
                Call::Join(host) => {
                    if let Some(rc) = failed {
                        let text = format!("Could not store the history of {host} | rc={rc}");
                        controller.log(Level::Error, "join_update_complete_callback", text);
                        controller.call_election("I_ELECTION");
                    }
                }
                Call::RemoteHistory(node) => {
                    if let Ok(Some(history)) = result {
                        controller.adopt_operations(&node, &history);
                    }
                }
                Call::Plan => controller.handle_plan_input(number, result),
                Call::Permission(deletion) => controller.continue_deletion(deletion, result.map(drop)),
            }
        });
    }

    /// Sends a change to the CIB manager. A failure is only logged, with the description `what`.
    pub(crate) fn write_cib(&mut self, what: impl Into<String>, command: Command) {
        self.call_cib(Call::Write(what.into()), command);
    }

    /// Deletes all elements that match an XPath. A failure is only logged, with the description `what`.
    pub(crate) fn delete_from_cib(&mut self, what: impl Into<String>, path: String, options: CallOptions) {
        self.call_cib(Call::Delete(what.into()), delete(path, options));
    }

    /// Deletes a node's resource history and transient attributes in the CIB. With `shutdown-lock`, the entries of
    /// locked resources stay.
    pub(crate) fn delete_state(&mut self, host: &str, options: CallOptions) {
        let path = state_path(host);
        let all = if self.options.locks_at_shutdown {
            format!("{path}//lrm_rsc_op|{path}//lrm_resource[not(@shutdown-lock)]|{path}/transient_attributes")
        } else {
            format!("{path}/*")
        };
        self.delete_from_cib(format!("all state for node {host}"), all, options);
    }

    /// Writes the state of some nodes. A node whose state is unknown only gets one if a controller has written one before.
    /// Otherwise, it has to join or be fenced before others start what may run there.
    pub(crate) fn write_states(&mut self, nodes: &[u32], fields: Fields, origin: &str) {
        let is_known = |id: &&u32| self.peers.0.get(id).is_some_and(Peer::has_known_state);
        let (known, lost): (Vec<u32>, Vec<u32>) = nodes.iter().partition(is_known);
        let mut status = Document::new(STATUS);
        let root = status.root();
        for (id, peer) in known.into_iter().filter_map(|id| Some((id, self.peers.0.get(&id)?))) {
            append_state(&mut status, root, id, peer, fields, origin);
        }
        if status.first_child(root).is_some() {
            self.write_cib("the state of nodes", modify(STATUS, status, AS_DC | CallOptions::CAN_CREATE));
        }
        for id in lost {
            let Some(peer) = self.peers.0.get(&id).cloned() else { continue };
            let mut status = Document::new(STATUS);
            let root = status.root();
            let state = append_state(&mut status, root, id, &peer, fields, origin);
            // attribute daemons add nodes, too
            let path = format!("//{NODE_STATE}[@id='{id}'][@in_ccm]");
            let options = AS_DC | CallOptions::XPATH;
            if peer.is_unaccounted() && !peer.is_online {
                // corosync may have reported the node before its controller. That state says that nothing runs there
                let mut unclean = status.extract(state);
                unclean.set_attribute(unclean.root(), "expected", "member");
                self.write_cib(
                    "the state of a lost node",
                    modify(&format!("{path}[not(@expected)]"), unclean, options),
                );
            }
            self.write_cib("the state of a lost node", modify(&path, status.extract(state), options));
        }
    }
}

/// Appends a `node_state` element with the chosen `fields` of a node, and returns it.
pub(crate) fn append_state(
    document: &mut Document,
    parent: NodeId,
    id: u32,
    peer: &Peer,
    fields: Fields,
    origin: &str,
) -> NodeId {
    let state = append(document, parent, NODE_STATE, &[("id", &id.to_string()), ("uname", &peer.name)]);
    // if another one has left, the CIB may say that it had stopped
    let expected = peer.expected.filter(|expected| peer.is_online || *expected == "down");
    let has_joined = peer.progress != crate::peers::Progress::None;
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

/// Returns the XPath of a node's `node_state`. Removes single quotes from the name.
pub(crate) fn state_path(host: &str) -> String {
    format!("//{NODE_STATE}[@uname='{}']", host.replace('\'', ""))
}

/// Returns the XPath of a resource's history on a node.
pub(crate) fn history_path(host: &str, resource: &str) -> String {
    format!("{}/lrm/lrm_resources/lrm_resource[@id='{}']", state_path(host), resource.replace('\'', ""))
}
