//! What Systole's controller knows beyond the histories. Upstream has no counterpart.
//!
//! The DC lists its doubts in the status section of the scheduler's input, where upstream's scheduler and tools ignore them. The
//! list is never stored in the CIB. Even an empty one says that the controller understands holds in a graph.

use crate::{Input, NodeIndex, Role, RscId, Status};
use core_cib_model::status::NodeState;
use core_xml::{Document, Element};

const LIST: &str = "doubts";
/// The attribute of a `node_state` that [`mark_awaited_nodes`] sets.
pub(crate) const AWAITED: &str = "awaited";

/// The meta-attribute of an unfencing that the DC carries out only if the node does not answer the start of its connection.
pub const IF_UNREACHABLE: &str = "if_unreachable";

/// A resource whose history on a node may be out of date.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Doubt {
    /// The name of the node.
    pub node: String,
    /// The resource's name in histories.
    pub resource: String,
    /// The highest role that it may have there. Unless the doubt `awaits` a result, `Stopped` means that the node was fenced during
    /// a migration towards it.
    pub role: Role,
    /// The transition key of an operation under way, whose result will settle the doubt.
    pub awaits: Option<String>,
    /// Whether the node was fenced since the resource had that role, but may not have rebooted.
    pub was_fenced: bool,
    /// Whether a failure of the remote node's connection was cleared after that fencing.
    pub is_cleaned_up: bool,
}

impl Doubt {
    /// Makes these the doubts in a scheduler input.
    pub fn write_all(doubts: &[Doubt], cib: &mut Document) {
        Doubt::remove_all(cib);
        let Some(status) = cib.child(cib.root(), Some("status")) else { return };

        let list = cib.append_element(status, LIST);
        for Doubt { node, resource, role, awaits, was_fenced, is_cleaned_up } in doubts {
            let role = format!("{role:?}");
            let element =
                cib.append_element_with(list, "doubt", [("node", &**node), ("resource", resource), ("role", &role)]);
            if let Some(key) = awaits {
                cib.set_attribute(element, "awaits", key);
            }
            if *was_fenced {
                cib.set_attribute(element, "fenced", "true");
            }
            if *is_cleaned_up {
                cib.set_attribute(element, "cleaned-up", "true");
            }
        }
    }

    /// Removes the list from a scheduler input, whose histories are about to change.
    pub fn remove_all(cib: &mut Document) {
        if let Some(list) = find_list(cib) {
            cib.remove(list);
        }
    }

    /// Returns the doubts in a scheduler input, or `None` if it does not come from Systole's controller.
    #[must_use]
    pub fn read_all(cib: &Document) -> Option<Vec<Doubt>> {
        let read = |element| {
            let text = |name| cib.attribute(element, name).map(str::to_owned);
            Some(Doubt {
                node: text("node")?,
                resource: text("resource")?,
                role: Role::parse(cib.attribute(element, "role")?)?,
                awaits: text("awaits"),
                was_fenced: text("fenced").is_some(),
                is_cleaned_up: text("cleaned-up").is_some(),
            })
        };
        Some(cib.elements(find_list(cib)?).filter_map(read).collect())
    }
}

fn find_list(cib: &Document) -> Option<Element> {
    cib.child(cib.child(cib.root(), Some("status"))?, Some(LIST))
}

/// Marks the remote nodes in a scheduler input that have shut down in order and do not listen yet. Their connections stay stopped.
pub fn mark_awaited_nodes(cib: &mut Document, is_awaited: impl Fn(&str) -> bool) {
    let states = NodeState::all_in(cib).filter(|state| state.id().is_some_and(&is_awaited));
    let states: Vec<Element> = states.map(NodeState::element).collect();
    for state in states {
        cib.set_attribute(state, AWAITED, "true");
    }
}

/// Returns whether the controller that has sent an input can hold actions back.
pub(crate) fn can_hold(input: &Input) -> bool {
    find_list(&input.cib).is_some()
}

/// What shows the true state of a resource in doubt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Remedy {
    /// The result of the operation with this transition key.
    Await(String),
    /// A probe.
    Probe,
    /// The deletion of its outdated history. The next transition probes it.
    Refresh,
}

/// A resource in doubt on a node. What depends on it waits for the remedy, if that is possible.
#[derive(Clone, Debug)]
pub struct Unsettled {
    /// The primitive.
    pub rsc: RscId,
    /// The node.
    pub node: NodeIndex,
    /// See [`Remedy`].
    pub remedy: Remedy,
    /// See [`Basis`].
    pub basis: Basis,
    /// The controller's doubt; `None` if the histories alone leave the state open, for example without a connection to the node.
    pub doubt: Option<Doubt>,
}

/// Why the plan counts a resource in doubt as active on its node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Basis {
    /// Its history shows its role, so upstream counts it, too.
    History,
    /// Only the controller's evidence shows its role.
    Evidence,
    /// It may have a higher role than the plan assumes.
    Uncounted,
    /// It may have outlived a fencing from the disks, and does no harm until its node is unfenced. Its probe must come first.
    Survivor,
}

impl Status {
    /// Reads the state again, as if the controller did not have these doubts.
    #[must_use]
    pub fn without_doubts(&self, dropped: &[&Doubt]) -> Status {
        let mut input = Input::clone(&self.input);
        let mut doubts = Doubt::read_all(&input.cib).unwrap_or_default();
        doubts.retain(|doubt| !dropped.contains(&doubt));
        Doubt::write_all(&doubts, &mut input.cib);
        Status::read(input)
    }
}
