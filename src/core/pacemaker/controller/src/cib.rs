//! Changes of the CIB, and the requests to the CIB manager that have not been answered.

use crate::{
    interface::Settings,
    peers::{Entry, Expected, Health, Peer, Progress},
    timers::{Timer, Timers},
};
use bitflags::bitflags;
use core_cib_model::{
    status::names::{CRMD, DEBUG_ORIGIN, EXPECTED, IN_CCM, JOIN, LRM, LRM_RESOURCES, NODE_STATE, UNAME},
    values::{NodeName, parse_count},
};
use core_messages::cib::{CallOptions, Command, Operation};
use core_types::{Change, Now, Release};
use core_xml::{Document, Element, compare_versions};
use std::{collections::BTreeMap, time::Duration};

/// XPath of the configured nodes.
pub(crate) const NODE_ENTRIES: &str = "/cib/configuration/nodes/node";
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

/// How `in_ccm` and `crmd` of a node's state are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StateForm {
    /// `true` or `false`, and `online` or `offline`.
    Words,
    /// The time of joining in seconds since 1970, or 0.
    Times,
}

impl StateForm {
    /// Returns the form for a controller of `release`. An older DC would fence a node whose state has times.
    pub(crate) fn of(release: Release, dc_feature_set: &str) -> StateForm {
        let has_times = release.has(Change::TimesInNodeState) && compare_versions(dc_feature_set, "3.18.0").is_ge();
        if has_times { StateForm::Times } else { StateForm::Words }
    }

    /// Returns the value for something that has held `since` a time, or does not hold. `words` are those for yes and no.
    fn text(self, since: Option<i64>, [yes, no]: [&str; 2]) -> String {
        match self {
            StateForm::Words => if since.is_some() { yes } else { no }.to_owned(),
            StateForm::Times => since.unwrap_or(0).to_string(),
        }
    }
}

/// Why the CIB manager was called.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Call {
    /// To change something. Has a description of it.
    Write(String),
    /// To delete something that may not exist. Has a description of it.
    Delete(String),
    /// To store the pending entry that an operation waits for. Has the entry's number.
    Intent(u32),
    /// To read the cluster's options.
    Options,
    /// To learn the version of the local CIB for the join with this number.
    Version(i32),
    /// To send the newest CIB, which is this node's, to all.
    Synchronize(NodeName),
    /// To store the history of a node that joins.
    Join(String),
    /// To read this node's attribute `standby` for `PCMK_node_start_state`.
    ReadStartState,
    /// To set that attribute.
    WriteStartState,
    /// To read the history of a remote node whose connection was another controller's.
    RemoteHistory(String),
    /// To read which remote nodes are in maintenance mode.
    Maintenance,
    /// To find out whether the DC has recorded this node as fenced.
    OwnFencing,
    /// To read the histories that a crashed controller has left, before a join deletes them.
    Evidence,
    /// To read the CIB for the scheduler.
    Plan,
    /// To check whether a user may delete a resource's history. Has the number of the request that waits for it.
    Permission(u32),
}

impl Call {
    /// Returns whether the request changes the CIB. The scheduler must not read the CIB before such requests are done.
    fn is_change(&self) -> bool {
        matches!(self, Call::Write(_) | Call::Delete(_) | Call::Intent(_) | Call::Synchronize(_) | Call::Join(_))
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

    /// Returns the number that the next request gets.
    pub(crate) fn next(&self) -> u32 {
        self.last.wrapping_add(1)
    }

    /// Adds a request, and returns its number.
    pub(crate) fn add(&mut self, call: Call) -> u32 {
        self.last = self.next();
        self.open.insert(self.last, call);
        self.last
    }

    /// Returns the number of the request that [`Timer::Cib`] is for.
    pub(crate) fn watched(&self) -> Option<u32> {
        self.watched
    }

    /// Keeps a timer for the oldest open request. Its time counts from the answer before it, so that a long queue at a
    /// working CIB manager is no timeout. `node_count` includes remote nodes.
    pub(crate) fn watch_oldest(&mut self, node_count: usize, settings: &Settings, timers: &mut Timers, now: Now) {
        let oldest = self.open.keys().next().copied();
        if std::mem::replace(&mut self.watched, oldest) == oldest {
            return;
        }
        if oldest.is_none() {
            timers.stop(Timer::Cib);
            return;
        }
        let configured = settings.cib_timeout.as_deref().map_or(0, parse_count);
        let seconds = ((1 + node_count as u64) * TIMEOUT_PER_NODE).max(configured.into()).max(TIMEOUT_MIN);
        timers.start(Timer::Cib, Duration::from_secs(seconds), now);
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

/// Appends a `node_state` element with the chosen `fields` of a node to a status section, and returns it.
pub(crate) fn append_state(
    document: &mut Document,
    node: &Entry,
    peer: &Peer,
    fields: Fields,
    form: StateForm,
    origin: &str,
) -> Element {
    let state = append(document, document.root(), NODE_STATE, &[("id", &node.id), (UNAME, &node.name)]);
    // if another one has left, the CIB may say that it had stopped
    let expected = peer.expected().name();
    let expected =
        expected.filter(|_| peer.is_online() || peer.health() == Health::Stalled || peer.expected() == Expected::Down);
    let has_joined = peer.progress() != Progress::None;
    let member = form.text(peer.member_since(), ["true", "false"]);
    let online = form.text(peer.online_since(), ["online", "offline"]);
    let attributes = [
        (Fields::CLUSTER, IN_CCM, Some(member.as_str())),
        (Fields::PEER, CRMD, Some(online.as_str())),
        (Fields::JOIN, JOIN, Some(if has_joined { "member" } else { "down" })),
        (Fields::EXPECTED, EXPECTED, expected),
    ];
    for (field, name, value) in attributes {
        if let Some(value) = value.filter(|_| fields.contains(field)) {
            document.set_attribute(state, name, value);
        }
    }
    document.set_attribute(state, DEBUG_ORIGIN, origin);
    state
}

/// Appends an empty history to the state of the node with this id. Returns the element for its resources.
pub(crate) fn append_history(document: &mut Document, state: Element, id: &str) -> Element {
    let history = append(document, state, LRM, &[("id", id)]);
    append(document, history, LRM_RESOURCES, &[])
}

/// Appends an element with attributes to `parent`, and returns it.
pub(crate) fn append(document: &mut Document, parent: Element, name: &str, attributes: &[(&str, &str)]) -> Element {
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

/// Returns the children of the element at the end of a path of element names, which begins below the root.
pub(crate) fn elements_at<'a>(cib: &'a Document, path: &[&str]) -> impl Iterator<Item = Element> + use<'a> {
    let parent = path.iter().try_fold(cib.root(), |node, name| cib.child(node, Some(name)));
    parent.into_iter().flat_map(|parent| cib.elements(parent))
}

/// Returns the elements with a name in the subtree of `top`.
pub(crate) fn descendants<'a>(cib: &'a Document, top: Element, name: &'a str) -> impl Iterator<Item = Element> + 'a {
    cib.walk(top).nodes().filter(move |node| cib.name(*node) == Some(name))
}
