//! The nodes in the CIB: each controller adds them at its start, and the DC corrects them before the scheduler reads them.
//!
//! Entries can be wrong for many reasons: a node was rebuilt under another id, a user has deleted the entry of a running node, or
//! a former DC has written late. The scheduler would then fence a healthy node, or overlook the resources on it.

use crate::{
    cib::{AS_DC, Fields, NODE_ENTRIES, append, append_state, elements_at, modify},
    context::Context,
    decision::JoinDecision,
    history::Histories,
    peers::{Entry, Expected, Peer, Progress},
};
use core_cib_model::status::{
    NodeState,
    names::{
        EXPECTED, IN_CCM, LRM, LRM_RESOURCE, LRM_RSC_OP, NODE_STATE, NODE_STATES, SHUTDOWN_LOCK, STATUS,
        TRANSIENT_ATTRIBUTES,
    },
};
use core_messages::{cib::CallOptions, departure::Departure};
use core_types::Level;
use core_xml::{Document, Element, XPath};

/// Path of the section with the nodes.
const NODES: [&str; 2] = ["configuration", "nodes"];

/// Reads a `node` or `node_state` element. Returns `None` without an id or a name.
fn read_entry(cib: &Document, element: Element) -> Option<Entry> {
    Some(Entry { id: cib.id(element)?.to_owned(), name: cib.attribute(element, "uname")?.into() })
}

/// Returns whether a `node` or `node_state` element is that of a remote node.
fn is_remote(cib: &Document, element: Element) -> bool {
    cib.attribute(element, "type") == Some("remote") || NodeState::of(cib, element).is_some_and(NodeState::is_remote)
}

/// Returns the state of the node with this id.
fn find_state(cib: &Document, id: u32) -> Option<NodeState<'_>> {
    let id = id.to_string();
    NodeState::all_in(cib).find(|state| state.id() == Some(&id))
}

/// Writes the state of some nodes. A node whose state is unknown only gets one if a controller has written one before.
/// Otherwise, it has to join or be fenced before others start what may run there.
pub(crate) fn write_states(nodes: &[u32], fields: Fields, origin: &str, context: &mut Context) {
    let mut known = Document::new(STATUS);
    let mut unknown = Vec::new();
    for peer in nodes.iter().filter_map(|id| context.peers.get(*id)).filter(|peer| !peer.name().is_empty()) {
        let entry = Entry::of(peer);
        if peer.has_known_state() || !context.options.safeguards.is_on(Departure::UnaccountedNodesAreLost) {
            append_state(&mut known, &entry, peer, fields, context.state_form(), origin);
        } else {
            let mut status = Document::new(STATUS);
            let state = append_state(&mut status, &entry, peer, fields, context.state_form(), origin);
            // attribute daemons add nodes, too
            unknown.push((format!("{NODE_STATES}[@id='{}'][@{IN_CCM}]", entry.id), status.extract(state)));
        }
    }
    if known.first_child(known.root()).is_some() {
        context.write_cib("the state of nodes", modify(STATUS, known, AS_DC | CallOptions::CAN_CREATE));
    }
    for (path, state) in unknown {
        context.write_cib("the state of a lost node", modify(&path, state, AS_DC | CallOptions::XPATH));
    }
}

/// Writes the entries of all known nodes. Tools such as pcs look for them long before a new cluster has a DC.
pub(crate) fn write_entries(context: &mut Context) {
    let mut nodes = Document::new("nodes");
    let root = nodes.root();
    for Entry { id, name } in context.peers.iter().map(Entry::of).filter(|entry| !entry.name.is_empty()) {
        append(&mut nodes, root, "node", &[("id", &id), ("uname", &name)]);
    }
    context.write_cib("the list of nodes", modify("nodes", nodes, AS_DC | CallOptions::CAN_CREATE));
}

/// Writes all nodes and their states, as the DC.
pub(crate) fn write_nodes(context: &mut Context) {
    write_entries(context);
    write_known_states(context);
}

/// Writes the states of all nodes that the DC knows enough about.
pub(crate) fn write_known_states(context: &mut Context) {
    // nodes that were never there have no state, and a new controller's follows with its join
    let known = context.peers.ids(|peer| {
        let is_joining = peer.is_online() && peer.is_unaccounted();
        peer.was_seen() && !is_joining && !context.may_return(peer.id())
    });
    write_states(&known, Fields::all(), "populate_cib_nodes", context);
}

/// Corrects the CIB where the scheduler's input contradicts what the DC knows about nodes. Returns whether it did, so that
/// the input must be read again.
pub(crate) fn correct_nodes(cib: &Document, context: &mut Context) -> bool {
    let entries = elements_at(cib, &NODES).filter(|node| !is_remote(cib, *node));
    let entries: Vec<Entry> = entries.filter_map(|node| read_entry(cib, node)).collect();
    let is_listed = |id: u32| context.peers.get(id).is_some_and(|peer| entries.contains(&Entry::of(peer)));
    let has_state = |id: u32| find_state(cib, id).is_some_and(|state| state.is_online() == Some(true));
    let has_joined = context.peers.ids(|peer| peer.progress() == Progress::Confirmed && peer.is_active());
    let mut missing: Vec<u32> = has_joined.into_iter().filter(|id| !is_listed(*id) || !has_state(*id)).collect();
    missing.retain(|id| context.depart(Departure::DeletedNodesRejoin, format!("node {id}")));

    let has_new_names = context.peers.set_entries(entries);
    let has_changed = delete_former_identities(cib, context)
        || record_absent_nodes(cib, context)
        || delete_refuted_histories(cib, context);
    for peer in context.peers.iter_mut().filter(|peer| missing.contains(&peer.id())) {
        peer.set_progress(Progress::None);
    }

    let has_unaccounted = mark_unaccounted_nodes(cib, context);
    let is_wrong = has_unaccounted || has_new_names || has_changed || !missing.is_empty();
    if is_wrong {
        write_nodes(context);
        context.decide(JoinDecision::SendOffers);
    }
    is_wrong
}

/// Records nodes as absent that are members according to the CIB alone: it was restored, or is older than this controller.
/// Returns whether there were any.
fn record_absent_nodes(cib: &Document, context: &mut Context) -> bool {
    let states = NodeState::all_in(cib).filter(|state| state.is_member() == Some(true) && !state.is_remote());
    let is_absent = |entry: &Entry| {
        entry
            .id
            .parse()
            .is_ok_and(|id| !context.may_return(id) && context.peers.get(id).is_none_or(|peer| !peer.is_present()))
    };
    let absent: Vec<Entry> = states.filter_map(|state| read_entry(cib, state.element())).filter(is_absent).collect();
    for entry in &absent {
        let mut status = Document::new(STATUS);
        append_state(&mut status, entry, &Peer::default(), Fields::all(), context.state_form(), "populate_cib_nodes");
        context.write_cib("the state of an absent node", modify(STATUS, status, AS_DC));
        delete_attributes(&entry.name, context);
    }
    !absent.is_empty()
}

/// Deletes what a restored CIB shows as active on members and remote nodes that have stopped it and left. No join replaces their histories. Returns
/// whether there was anything.
fn delete_refuted_histories(cib: &Document, context: &mut Context) -> bool {
    let has_left = |node: &str| {
        context.peers.find(node).is_some_and(|peer| !peer.is_online() && peer.expected() == Expected::Down)
            || context.remote_nodes.find(node).is_some_and(|(_, is_up)| !is_up)
    };
    let histories = Histories::of_nodes(cib, has_left);

    let mut refuted = context.evidence.refuted(&histories);
    refuted
        .retain(|(node, resource)| context.depart(Departure::EvidenceOutlivesHistory, format!("{resource} on {node}")));
    for (node, resource) in &refuted {
        let path = format!("{}//{LRM_RESOURCE}[@id={}]", context.state_path(node), XPath::literal(resource));
        context.delete_from_cib(format!("the outdated history of {resource}"), path, AS_DC);
    }
    !refuted.is_empty()
}

/// Deletes the entries and states that have the name of a node but another id. Returns whether there were any.
fn delete_former_identities(cib: &Document, context: &mut Context) -> bool {
    let mut former = Vec::new();
    for element in elements_at(cib, &NODES).chain(elements_at(cib, &[STATUS])) {
        let Some(entry) = read_entry(cib, element) else { continue };
        let Some(peer) = context.peers.find(&entry.name) else { continue };
        // an absent cluster node may have become a remote one
        let is_current = peer.is_present() || ((peer.is_configured() || peer.was_seen()) && !is_remote(cib, element));
        // an entry with the id of a known node only needs its name
        if is_current && context.peers.name_of(&entry.id).is_none() && !former.contains(&entry) {
            former.push(entry);
        }
    }
    for Entry { id, name } in &former {
        let text = format!("Deleting unknown node {id}/{name} which has the name of a node with another id");
        context.log(Level::Notice, "search_conflicting_node_callback", text);
        let id = XPath::literal(id);
        let path = format!("{NODE_ENTRIES}[@id={id}]|{NODE_STATES}[@id={id}]");
        context.delete_from_cib(format!("the former entry of {name}"), path, AS_DC);
    }
    !former.is_empty()
}

/// Marks nodes as expected members whose controllers were lost before they answered an offer. Their states from the time when only
/// corosync ran say that nothing runs there. Returns whether there were any.
fn mark_unaccounted_nodes(cib: &Document, context: &mut Context) -> bool {
    let is_trusted = |state: NodeState<'_>| state.is_member().is_some() && state.expected().is_none();
    let mut lost = context
        .peers
        .ids(|peer| peer.is_unaccounted() && !peer.is_online() && find_state(cib, peer.id()).is_some_and(is_trusted));

    lost.retain(|id| expect_member(*id, context));
    !lost.is_empty()
}

/// Records that resources may run on a node whose controller this one has seen, unless it knows that the node is down. Only a node's
/// own shutdown or its fencing show that, and a restored CIB does not. Returns whether it did.
pub(crate) fn expect_member(id: u32, context: &mut Context) -> bool {
    let may_be_up =
        context.peers.get(id).is_some_and(|peer| peer.is_unaccounted() || peer.expected() == Expected::Member);
    if !may_be_up || !context.depart(Departure::UnaccountedNodesAreLost, format!("node {id}")) {
        return false;
    }

    let mut status = Document::new(STATUS);
    let root = status.root();
    append(&mut status, root, NODE_STATE, &[("id", &id.to_string()), (EXPECTED, "member")]);
    context.write_cib("the state of a lost node", modify(STATUS, status, AS_DC));
    true
}

/// Removes a node's transient attributes.
pub(crate) fn delete_attributes(name: &str, context: &mut Context) {
    let path = format!("{}/{TRANSIENT_ATTRIBUTES}", context.state_path(name));
    context.delete_from_cib(format!("the transient attributes of {name}"), path, CallOptions::SCOPE_LOCAL);
}

/// Deletes a fenced node's resource history, shutdown locks and transient attributes in the CIB.
pub(crate) fn delete_state(name: &str, options: CallOptions, context: &mut Context) {
    let path = format!("{0}/{LRM}|{0}/{TRANSIENT_ATTRIBUTES}", context.state_path(name));
    context.delete_from_cib(format!("all state for node {name}"), path, options);
}

/// Returns the XPath of a node's resource history, apart from its shutdown locks.
pub(crate) fn former_history_path(name: &str, context: &Context) -> String {
    let state = context.state_path(name);
    if context.options.locks_at_shutdown {
        format!("{state}//{LRM_RSC_OP}|{state}//{LRM_RESOURCE}[not(@{SHUTDOWN_LOCK} != '0')]")
    } else {
        format!("{state}/{LRM}")
    }
}
