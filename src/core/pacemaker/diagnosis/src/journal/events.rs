//! Finds the events in the changes of the CIB.
//!
//! Daemons write the same facts again and again, for example the whole history after each election. An event is therefore a
//! difference from what is known, not an element of a patchset.

use super::{Operation, Presence};
use core_agents::{ExecStatus, ocf};
use core_cib_model::{
    patchset::{Change, NodePart, Place},
    status::{Join, NodeState, OperationEntry},
    values::is_true,
};
use core_messages::controller::TransitionKey;
use core_scheduler_base::history::REPEATED;
use core_secrets::{Quoter, is_secret};
use core_status::Task;
use core_xml::{Document, Element};
use std::{
    collections::{BTreeMap, HashSet},
    hash::{BuildHasher, BuildHasherDefault, DefaultHasher},
};

/// Number of results after which those are forgotten that the CIB no longer has.
const RESULTS_MAX: usize = 1_000_000;

/// A change of the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// A node has entered a state.
    Membership(String, Presence),
    /// The cluster has another DC, or none.
    Dc(Option<String>),
    /// The cluster has quorum, or has lost it.
    Quorum(bool),
    /// The first action of a transition is recorded.
    Transition {
        /// Its number.
        number: i64,
        /// The id of the DC's controller.
        controller: String,
    },
    /// An operation has begun or ended.
    Operation(Operation),
    /// A transient attribute has a new value.
    Attribute {
        /// The node.
        node: String,
        /// The attribute's name.
        name: String,
        /// The value, unless it is a secret or refers to one.
        value: Option<String>,
    },
}

/// What is known about a node.
#[derive(Clone, Debug, Default)]
struct Node {
    /// `None` while it has not been seen active.
    state: Option<Presence>,
    attributes: BTreeMap<String, String>,
    /// Whether it has asked to shut down since it joined.
    is_leaving: bool,
    /// Whether its history was seen. Until then, a whole history is about the past.
    has_history: bool,
    /// Whether nothing was written to its history since it was lost.
    has_old_history: bool,
    /// Whether the CIB has lacked its state since it last joined.
    was_erased: bool,
}

/// What is known about a cluster.
#[derive(Clone, Debug, Default)]
pub struct Finder {
    dc: Option<String>,
    has_quorum: Option<bool>,
    nodes: BTreeMap<String, Node>,
    /// The hashes of the known results and transitions.
    seen: HashSet<u64>,
}

fn hash(value: impl std::hash::Hash) -> u64 {
    BuildHasherDefault::<DefaultHasher>::default().hash_one(value)
}

/// Returns what tells a history entry from all others.
fn identity(entry: OperationEntry<'_>) -> u64 {
    // a recurring operation keeps its call id
    let has_ended = entry.status() != Some(ExecStatus::Pending as i32);
    let is_repeated = has_ended && entry.key().is_some_and(|key| !key.ends_with("_0"));
    let time = if is_repeated { entry.changed_at() } else { None };
    hash((entry.key(), entry.node(), entry.transition_key(), entry.status(), entry.code(), entry.call(), time))
}

/// A history entry in a patchset or a CIB.
struct Found<'a> {
    entry: OperationEntry<'a>,
    /// The id of its node.
    holder: &'a str,
    /// Whether it was written into an existing history, and not together with a whole one.
    is_addition: bool,
}

/// Returns each history entry in a patchset or a CIB.
fn entries_in(document: &Document) -> impl Iterator<Item = Found<'_>> {
    document.elements(document.root()).flat_map(move |top| {
        let place = Change::of(document, top).map_or(Place::Top, Change::place);
        let is_addition = matches!(place.part(), Some(NodePart::Resources | NodePart::Resource { .. }));
        OperationEntry::all_below(document, top).filter_map(move |entry| {
            let holder = place.node().or_else(|| NodeState::around(document, entry.element())?.id())?;
            Some(Found { entry, holder, is_addition })
        })
    })
}

/// Returns the `uname` of the node with this id, or the id itself if the CIB has none.
pub(super) fn node_name<'a>(cib: &'a Document, id: &'a str) -> &'a str {
    cib.with_id(id).iter().find_map(|element| cib.attribute(*element, "uname")).unwrap_or(id)
}

impl Finder {
    /// Creates a finder that knows everything in a CIB.
    #[must_use]
    pub fn knowing(cib: &Document) -> Finder {
        let mut finder = Finder::default();
        finder.events_in(cib, cib);
        finder
    }

    /// Returns the operations in a patchset that are not known yet. `cib` is the CIB before or afterwards.
    pub(super) fn new_operations(&self, patchset: &Document, cib: &Document) -> Vec<Operation> {
        let new = entries_in(patchset).filter(|found| !self.seen.contains(&identity(found.entry)));
        let quoter = Quoter::new(cib);
        new.filter_map(|found| Operation::read(found.entry, node_name(cib, found.holder), &quoter)).collect()
    }

    /// Returns the events in a patchset, with the operations of a node in the order of their calls. `cib` is the CIB afterwards.
    /// If patchsets were missed, it can take their place.
    pub fn events_in(&mut self, patchset: &Document, cib: &Document) -> Vec<Event> {
        let (mut events, mut past, mut operations) = (Vec::new(), Vec::new(), Vec::new());
        let mut renewals = BTreeMap::new();
        let quoter = Quoter::new(cib);
        self.compare_states(cib, &mut events);
        for Found { entry, holder, is_addition } in entries_in(patchset) {
            let node = node_name(cib, holder);
            let is_new = self.seen.insert(identity(entry));
            // a whole CIB also has the entries from before a node's loss
            *renewals.entry(node).or_insert(true) &= is_new || entry.origin() == Some(REPEATED);
            if is_new {
                let is_current = is_addition || self.nodes.get(node).is_some_and(|own| own.has_history);
                operations.extend(Operation::read(entry, node, &quoter).map(|operation| (operation, is_current)));
            }
        }
        for (node, is_renewed) in renewals {
            if let Some(own) = self.nodes.get_mut(node).filter(|own| own.state != Some(Presence::Lost)) {
                own.has_old_history &= !is_renewed;
            }
        }
        operations.sort_by_key(|(operation, _)| (operation.code.is_none(), operation.call < 0, operation.call));
        for (operation, is_current) in operations {
            self.add_operation(operation, cib, if is_current { &mut events } else { &mut past });
        }
        self.note_histories(cib);
        if self.seen.len() > RESULTS_MAX {
            *self = Finder::knowing(cib);
        }
        events
    }

    /// Returns the state of a node, if it has been active.
    pub(super) fn presence(&self, node: &str) -> Option<Presence> {
        self.nodes.get(node)?.state
    }

    /// Returns whether a user has erased a node's state, and it has not joined since. Its loss is then recorded late.
    pub(super) fn was_erased(&self, node: &str) -> bool {
        self.nodes.get(node).is_some_and(|own| own.was_erased)
    }

    /// Returns whether a node's history is still the one from before its loss.
    pub(super) fn has_old_history(&self, node: &str) -> bool {
        self.nodes.get(node).is_some_and(|own| own.has_old_history)
    }

    /// Returns whether the cluster has a DC.
    pub(super) fn has_dc(&self) -> bool {
        self.dc.is_some()
    }

    fn note_histories(&mut self, cib: &Document) {
        let states = NodeState::all_in(cib).filter(|state| state.history().is_some());
        for name in states.filter_map(NodeState::name) {
            self.nodes.entry(name.to_owned()).or_default().has_history = true;
        }
    }

    /// Adds the changes of the DC, the quorum, the membership and the transient attributes.
    fn compare_states(&mut self, cib: &Document, events: &mut Vec<Event>) {
        let states: BTreeMap<&str, NodeState<'_>> =
            NodeState::all_in(cib).filter_map(|state| Some((state.name()?, state))).collect();
        for (name, node) in &mut self.nodes {
            node.was_erased =
                states.get(name.as_str()).is_none_or(|state| node.was_erased && state.history().is_none());
        }
        for state in NodeState::all_in(cib) {
            let Some(name) = state.name() else { continue };
            let node = self.nodes.entry(name.to_owned()).or_default();
            node.compare_attributes(name, state, events);
            // the results of its connection say more about a remote node, in all releases
            if !state.is_remote() {
                events.extend(node.enter(name, node.membership(state)));
            }
        }
        let dc = cib.attribute(cib.root(), "dc-uuid").filter(|id| !id.is_empty()).map(|id| node_name(cib, id));
        if self.dc.as_deref() != dc {
            self.dc = dc.map(str::to_owned);
            events.push(Event::Dc(self.dc.clone()));
        }
        let has_quorum = cib.attribute(cib.root(), "have-quorum").map(is_true);
        events.extend(has_quorum.filter(|new| self.has_quorum.replace(*new) != Some(*new)).map(Event::Quorum));
    }

    /// Adds the events for a new operation: its transition if that is new, too, the operation, and what it means for a remote node.
    fn add_operation(&mut self, mut operation: Operation, cib: &Document, events: &mut Vec<Event>) {
        if let Some(TransitionKey { transition, controller, .. }) = operation.key.clone()
            && self.seen.insert(hash((transition, &controller)))
        {
            events.push(Event::Transition { number: transition, controller });
        }
        if operation.interval > 0 && operation.code.is_some() {
            let order = operation.key.as_ref().map(|key| (key.transition, &key.controller));
            let series = (&operation.resource, &operation.node, operation.call, order);
            operation.has_run_before = !self.seen.insert(hash(series));
        }

        let membership = self.follow_connection(&operation, cib);
        events.push(Event::Operation(operation));
        events.extend(membership);
    }

    /// Returns the event of a remote node if an operation of its connection has changed its state.
    fn follow_connection(&mut self, operation: &Operation, cib: &Document) -> Option<Event> {
        let (name, code) = (&operation.resource, operation.code?);
        let is_connection = |own: &Element| {
            cib.attribute(*own, "type") == Some("remote") && cib.attribute(*own, "provider") == Some("pacemaker")
        };
        cib.with_id(name).iter().find(|own| is_connection(own))?;
        let node = self.nodes.entry(name.clone()).or_default();
        let state = match (&operation.task, code, node.state) {
            (Task::Start | Task::MigrateFrom | Task::Monitor, ocf::OK, _) => Presence::Online,
            (Task::Monitor, _, Some(Presence::Online)) if operation.interval > 0 => Presence::Lost,
            (Task::Stop, ocf::OK, Some(Presence::Online)) if !is_active_elsewhere(cib, name, &operation.node) => {
                Presence::Stopped
            }
            _ => return None,
        };
        node.enter(name, Some(state))
    }
}

/// Returns whether a connection has migrated from `host` to another node, so that its stop there means nothing.
fn is_active_elsewhere(cib: &Document, connection: &str, host: &str) -> bool {
    let elements = cib.with_id(&format!("{connection}_last_0"));
    let mut entries = elements.iter().filter_map(|element| OperationEntry::of(cib, *element));
    entries.any(|entry| entry.task() == Some(Task::MigrateFrom.name()) && entry.node() != Some(host))
}

impl Node {
    /// Returns the state that a cluster node has entered, if any. An election makes all nodes join again, which is none.
    fn membership(&self, state: NodeState<'_>) -> Option<Presence> {
        // without it, a user has erased the status
        let is_in_cluster = state.is_member()?;
        let was_active = matches!(self.state, Some(Presence::Joining | Presence::Online));
        match (state.is_online()?, was_active) {
            (true, _) if state.join() == Some(Join::Member) => Some(Presence::Online),
            (true, false) => Some(Presence::Joining),
            (false, true) if state.expected() == Some(Join::Down) || (self.is_leaving && is_in_cluster) => {
                Some(Presence::Stopped)
            }
            (false, true) => Some(Presence::Lost),
            _ => None,
        }
    }

    /// Stores a state. Returns its event unless the node had it already.
    fn enter(&mut self, name: &str, state: Option<Presence>) -> Option<Event> {
        let state = state.filter(|state| self.state != Some(*state))?;
        self.state = Some(state);
        self.has_old_history |= state == Presence::Lost;
        self.is_leaving &= state == Presence::Online;
        Some(Event::Membership(name.to_owned(), state))
    }

    /// Adds an event for each transient attribute with a new value. Secrets and references to them are left out.
    fn compare_attributes(&mut self, node: &str, state: NodeState<'_>, events: &mut Vec<Event>) {
        let pairs: BTreeMap<&str, &str> = state.attributes().collect();
        self.attributes.retain(|name, value| pairs.get(name.as_str()) == Some(&value.as_str()));
        for (name, value) in pairs {
            if self.attributes.contains_key(name) {
                continue;
            }
            self.attributes.insert(name.to_owned(), value.to_owned());
            if name == "shutdown" {
                self.is_leaving = value != "0";
            }
            let is_shown = !is_secret(name, value) && value != core_agents::SECRET;
            let value = is_shown.then(|| value.to_owned());
            events.push(Event::Attribute { node: node.to_owned(), name: name.to_owned(), value });
        }
    }
}
