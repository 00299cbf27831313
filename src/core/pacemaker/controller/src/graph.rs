//! What the actions of a transition graph ask for.

use crate::cib::{IN_MAINTENANCE, append};
use core_values::NodeName;
use core_xml::{Document, Element};

/// A remote node that enters or leaves maintenance mode.
#[derive(Clone, Debug)]
pub(crate) struct Maintenance {
    pub(crate) node: String,
    pub(crate) is_in_maintenance: bool,
}

impl Maintenance {
    /// Reads the nodes that an action of a transition lists.
    pub(crate) fn read_all(document: &Document, action: Element) -> Vec<Maintenance> {
        let list = document.child(action, Some("maintenance"));
        let read = |node| {
            let is_in_maintenance = document.integer(node, IN_MAINTENANCE).unwrap_or(0) != 0;
            Some(Maintenance { node: document.id(node)?.to_owned(), is_in_maintenance })
        };
        list.into_iter().flat_map(|list| document.elements(list)).filter_map(read).collect()
    }
}

/// What the fencer is to do.
#[derive(Clone, Debug)]
pub(crate) struct FencingOrder {
    pub(crate) target: NodeName,
    /// `off`, `reboot` or `on`.
    pub(crate) action: String,
    /// Timeout in seconds.
    pub(crate) timeout: i32,
    /// Delay in seconds.
    pub(crate) delay: i32,
}

impl FencingOrder {
    /// Returns whether the order gives the node its access back.
    pub(crate) fn is_unfencing(&self) -> bool {
        self.action.eq_ignore_ascii_case("on")
    }
}

/// Returns the id of the resource that an action of a graph is for.
pub(crate) fn resource_of(graph: &Document, action: Element) -> Option<&str> {
    graph.id(graph.child(action, Some("primitive"))?)
}

/// Makes an action of a graph wait for the actions with these ids.
pub(crate) fn add_inputs(graph: &mut Document, action: Element, ids: &[String]) {
    let Some(synapse) = graph.parent(action).and_then(|set| graph.parent(set)) else { return };
    let inputs = append(graph, synapse, "inputs", &[]);
    let trigger = append(graph, inputs, "trigger", &[]);
    for id in ids {
        append(graph, trigger, "rsc_op", &[("id", id)]);
    }
}

/// Returns whether the element of an action is that of a probe.
pub(crate) fn is_probe(graph: &Document, action: Element) -> bool {
    graph.attribute(action, "operation_key").is_some_and(|key| key.ends_with("_monitor_0"))
}
