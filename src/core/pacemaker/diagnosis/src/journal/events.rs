//! Finds the events in the changes of the CIB.
//!
//! Daemons write the same facts again and again, for example the whole history after each election. An event is therefore a
//! difference from what is known, not an element of a patchset.

use super::{Operation, Presence};
use core_agents::ocf;
use core_cib_model::values::{is_controller_online, is_member, is_true};
use core_messages::controller::TransitionKey;
use core_scheduler_base::history::REPEATED;
use core_status::Task;
use core_xml::{Document, Element};
use std::{
    collections::{BTreeMap, HashSet},
    hash::{BuildHasher, BuildHasherDefault, DefaultHasher},
    iter::successors,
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
        /// The value, unless it refers to a secret.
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

/// Returns what tells an `lrm_rsc_op` from all others.
fn identity(document: &Document, element: Element) -> u64 {
    let field = |name| document.attribute(element, name);
    let names = ["operation_key", "on_node", "transition-key", "op-status", "rc-code", "call-id"];
    // a recurring operation keeps its call id
    let is_repeated =
        field("op-status") != Some("-1") && field("operation_key").is_some_and(|key| !key.ends_with("_0"));
    hash((names.map(field), field("last-rc-change").filter(|_| is_repeated)))
}

/// Returns the id of the element with this name in the path of a change.
pub(super) fn id_in<'a>(path: &'a str, name: &str) -> Option<&'a str> {
    path.split('/').find_map(|step| step.strip_prefix(name)?.strip_prefix("[@id='")?.split('\'').next())
}

/// Returns each `lrm_rsc_op` in a patchset or a CIB, with the path of its change and the id of its node.
fn entries_in(document: &Document) -> impl Iterator<Item = (Element, &str, &str)> {
    document.elements(document.root()).flat_map(move |change| {
        let path = document.attribute(change, "path").unwrap_or_default();
        let in_path = id_in(path, "node_state");
        let entries = document.walk(change).nodes().filter(|element| document.is_named(*element, "lrm_rsc_op"));
        entries.filter_map(move |entry| {
            let mut owners = successors(Some(entry), |element| document.parent(*element));
            let holder = in_path.or_else(|| document.id(owners.find(|owner| document.is_named(*owner, "node_state"))?));
            Some((entry, path, holder?))
        })
    })
}

/// Returns the states of all nodes.
pub(crate) fn node_states(cib: &Document) -> impl Iterator<Item = Element> {
    let states = cib.child(cib.root(), Some("status")).into_iter().flat_map(|section| cib.elements(section));
    states.filter(|state| cib.is_named(*state, "node_state"))
}

/// Returns the names and values of the transient attributes in a node's state.
pub(crate) fn transient_attributes(cib: &Document, state: Element) -> impl Iterator<Item = (&str, &str)> {
    let elements = cib.child(state, Some("transient_attributes")).into_iter().flat_map(|all| cib.walk(all).nodes());
    elements.filter_map(|pair| cib.attribute(pair, "name").zip(cib.attribute(pair, "value")))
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
        let new = entries_in(patchset).filter(|(entry, ..)| !self.seen.contains(&identity(patchset, *entry)));
        new.filter_map(|(entry, _, holder)| Operation::read(patchset, entry, node_name(cib, holder))).collect()
    }

    /// Returns the events in a patchset, with the operations of a node in the order of their calls. `cib` is the CIB afterwards.
    /// If patchsets were missed, it can take their place.
    pub fn events_in(&mut self, patchset: &Document, cib: &Document) -> Vec<Event> {
        let (mut events, mut past, mut operations) = (Vec::new(), Vec::new(), Vec::new());
        let mut renewals = BTreeMap::new();
        self.compare_states(cib, &mut events);
        for (entry, path, holder) in entries_in(patchset) {
            let node = node_name(cib, holder);
            let is_new = self.seen.insert(identity(patchset, entry));
            // a whole CIB also has the entries from before a node's loss
            *renewals.entry(node).or_insert(true) &=
                is_new || patchset.attribute(entry, "crm-debug-origin") == Some(REPEATED);
            if is_new {
                let is_current =
                    path.contains("/lrm_resources") || self.nodes.get(node).is_some_and(|own| own.has_history);
                operations.extend(Operation::read(patchset, entry, node).map(|operation| (operation, is_current)));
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
        let names = node_states(cib).filter(|state| cib.child(*state, Some("lrm")).is_some());
        for name in names.filter_map(|state| cib.attribute(state, "uname")) {
            self.nodes.entry(name.to_owned()).or_default().has_history = true;
        }
    }

    /// Adds the changes of the DC, the quorum, the membership and the transient attributes.
    fn compare_states(&mut self, cib: &Document, events: &mut Vec<Event>) {
        let states: BTreeMap<&str, Element> =
            node_states(cib).filter_map(|state| Some((cib.attribute(state, "uname")?, state))).collect();
        for (name, node) in &mut self.nodes {
            node.was_erased = states
                .get(name.as_str())
                .is_none_or(|state| node.was_erased && cib.child(*state, Some("lrm")).is_none());
        }
        for state in node_states(cib) {
            let Some(name) = cib.attribute(state, "uname") else { continue };
            let node = self.nodes.entry(name.to_owned()).or_default();
            node.compare_attributes(name, cib, state, events);
            // the results of its connection say more about a remote node, in all releases
            if !cib.attribute(state, "remote_node").is_some_and(is_true) {
                events.extend(node.enter(name, node.membership(cib, state)));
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
    cib.with_id(&format!("{connection}_last_0")).iter().any(|entry| {
        let field = |name| cib.attribute(*entry, name);
        field("operation") == Some("migrate_from") && field("on_node") != Some(host)
    })
}

impl Node {
    /// Returns the state that a cluster node has entered, if any. An election makes all nodes join again, which is none.
    fn membership(&self, cib: &Document, state: Element) -> Option<Presence> {
        let field = |name| cib.attribute(state, name);
        // without it, a user has erased the status
        let is_in_cluster = is_member(field("in_ccm")?);
        let was_active = matches!(self.state, Some(Presence::Joining | Presence::Online));
        match (is_in_cluster && field("crmd").is_some_and(is_controller_online), was_active) {
            (true, _) if field("join") == Some("member") => Some(Presence::Online),
            (true, false) => Some(Presence::Joining),
            (false, true) if field("expected") == Some("down") || (self.is_leaving && is_in_cluster) => {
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

    /// Adds an event for each transient attribute with a new value. Values that start with `lrm://` are left out.
    fn compare_attributes(&mut self, node: &str, cib: &Document, state: Element, events: &mut Vec<Event>) {
        let pairs: BTreeMap<&str, &str> = transient_attributes(cib, state).collect();
        self.attributes.retain(|name, value| pairs.get(name.as_str()) == Some(&value.as_str()));
        for (name, value) in pairs {
            if self.attributes.contains_key(name) {
                continue;
            }
            self.attributes.insert(name.to_owned(), value.to_owned());
            if name == "shutdown" {
                self.is_leaving = value != "0";
            }
            let value = Some(value).filter(|value| !value.starts_with("lrm://")).map(str::to_owned);
            events.push(Event::Attribute { node: node.to_owned(), name: name.to_owned(), value });
        }
    }
}
