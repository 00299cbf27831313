//! The remote nodes and guests that a CIB names (`crm_remote_peer_cache_refresh()`).

use core_cib_model::status::{NodeState, names};
use core_xml::{Document, Element};

/// A remote node or a guest.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RemoteNode<'a> {
    /// Its name.
    pub name: &'a str,
    /// Whether it is up; `None` where the configuration names it.
    pub is_member: Option<bool>,
}

/// Returns whether an agent is the one that connects to a remote node.
#[must_use]
pub fn is_connection(provider: Option<&str>, kind: Option<&str>) -> bool {
    provider == Some("pacemaker") && kind == Some("remote")
}

/// Returns the nodes in a CIB's status, and then those in its configuration. Most nodes are in both.
pub fn remote_nodes(cib: &Document) -> impl Iterator<Item = RemoteNode<'_>> {
    let resources = cib.child(cib.root(), Some("configuration")).and_then(|top| cib.child(top, Some("resources")));
    let configured = resources.into_iter().flat_map(|top| cib.walk(top).nodes());
    NodeState::all_in(cib).filter_map(in_status).chain(configured.filter_map(|node| in_configuration(cib, node)))
}

fn in_status(state: NodeState<'_>) -> Option<RemoteNode<'_>> {
    // Upstream selects these states by an XPath, which knows no other spelling of true.
    let name = state.id().filter(|_| state.text(names::REMOTE_NODE) == Some("true"))?;
    Some(RemoteNode { name, is_member: Some(state.is_member().unwrap_or(true)) })
}

fn in_configuration(cib: &Document, node: Element) -> Option<RemoteNode<'_>> {
    let attribute = |name| cib.attribute(node, name);
    let name = match cib.name(node)? {
        "primitive" if is_connection(attribute("provider"), attribute("type")) => attribute("id"),
        "nvpair" if attribute("name") == Some("remote-node") => attribute("value"),
        _ => None,
    };
    Some(RemoteNode { name: name?, is_member: None })
}
