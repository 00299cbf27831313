//! Edits the status section of a copy of the CIB.

use core_cib_model::status::{NodeState, names};
use core_xml::{Document, Element};

fn find_state(cib: &Document, node: &str) -> Option<Element> {
    NodeState::find(cib, node).map(NodeState::element)
}

/// Returns the element at a path below `top`, and creates what is missing.
fn descend(cib: &mut Document, top: Element, path: [&str; 2]) -> Element {
    path.into_iter().fold(top, |parent, name| {
        cib.child(parent, Some(name)).unwrap_or_else(|| cib.append_element_with(parent, name, [("id", name)]))
    })
}

/// Sets or deletes a transient attribute.
pub(crate) fn set_attribute(cib: &mut Document, node: &str, name: &str, value: Option<&str>) {
    let Some(state) = find_state(cib, node) else { return };
    let old: Vec<Element> = cib.walk(state).nodes().filter(|pair| cib.attribute(*pair, "name") == Some(name)).collect();
    old.into_iter().for_each(|pair| cib.remove(pair));

    let Some(value) = value else { return };
    let set = descend(cib, state, [names::TRANSIENT_ATTRIBUTES, "instance_attributes"]);
    cib.append_element_with(set, "nvpair", [("id", &*format!("undo-{node}-{name}")), ("name", name), ("value", value)]);
}

/// Makes a node available for resources, or empty and unavailable. Standby does the latter for remote nodes too.
pub(super) fn set_membership(cib: &mut Document, node: &str, is_online: bool) {
    let Some(state) = find_state(cib, node) else { return };
    set_attribute(cib, node, "standby", (!is_online).then_some("true"));
    if is_online {
        for (name, value) in
            [(names::IN_CCM, "true"), (names::CRMD, "online"), (names::JOIN, "member"), (names::EXPECTED, "member")]
        {
            cib.set_attribute(state, name, value);
        }
    } else if let Some(history) = NodeState::new(cib, state).history() {
        cib.remove(history);
    }
}

pub(super) fn set_ticket(cib: &mut Document, name: &str, is_usable: bool) {
    let section = descend(cib, cib.root(), [names::STATUS, names::TICKETS]);
    let known = cib.elements(section).find(|ticket| cib.id(*ticket) == Some(name));
    let ticket = known.unwrap_or_else(|| cib.append_element(section, names::TICKET_STATE));
    for (field, value) in [("id", name), ("granted", if is_usable { "true" } else { "false" }), ("standby", "false")] {
        cib.set_attribute(ticket, field, value);
    }
}
