//! Decodes what a change does to tickets, transient attributes and histories.

use super::{
    change::{Change, ChangeKind},
    place::{NodePart, Place},
};
use crate::status::{NodeState, OperationEntry, ResourceHistory, names};
use core_xml::{Document, Element};

/// Something that a patchset does to the status section. `node` is a node's id.
///
/// A modification of a node's own attributes is none of these. [`Change::attributes`] lists those.
#[derive(Clone, Debug)]
pub enum StatusChange<'a> {
    /// Tickets were added, changed or removed.
    Tickets,
    /// The transient attribute with this name was set.
    Attribute(&'a str),
    /// Transient attributes were written in another way, such as a whole set at once.
    Attributes,
    /// A node's list of resources was written, as after a join.
    Resources {
        /// The node.
        node: Option<&'a str>,
        /// The histories in the list.
        histories: Vec<ResourceHistory<'a>>,
    },
    /// The history of one resource was added with its entries, or its own attributes were changed.
    Resource {
        /// The node.
        node: Option<&'a str>,
        /// The history. After a modification it has no entries.
        history: ResourceHistory<'a>,
    },
    /// One history entry was added or changed.
    Entry {
        /// The node.
        node: Option<&'a str>,
        /// The entry as it is now.
        entry: OperationEntry<'a>,
    },
    /// Something was removed that is neither a ticket nor in the configuration.
    Removal(Place<'a>),
}

impl<'a> StatusChange<'a> {
    /// Decodes a change. A new element can hold several things, which come in document order. A move changes nothing.
    #[must_use]
    pub fn decode(change: Change<'a>) -> Vec<Self> {
        let document = change.document;
        let place = change.place();
        if place == Place::Configuration {
            return Vec::new();
        }
        if change.kind == ChangeKind::Delete {
            return vec![if place == Place::Tickets { StatusChange::Tickets } else { StatusChange::Removal(place) }];
        }
        if change.kind == ChangeKind::Move {
            return Vec::new();
        }

        match place {
            Place::Tickets => vec![StatusChange::Tickets],
            Place::Node { part: NodePart::AttributeSet { kind: "instance_attributes", .. }, .. } => {
                let pair = change.result().filter(|result| document.is_named(*result, "nvpair"));
                let name = pair.and_then(|pair| document.attribute(pair, "name"));
                vec![name.map_or(StatusChange::Attributes, StatusChange::Attribute)]
            }
            Place::Node { part, .. } if part.is_in_attributes() => vec![StatusChange::Attributes],
            _ => {
                let mut found = Vec::new();
                if let Some(result) = change.result() {
                    collect(document, result, place.node(), &mut found);
                }
                found
            }
        }
    }

    /// Decodes the added part of a patchset in format 1, whose elements are nested below `cib` as in a CIB.
    #[must_use]
    pub fn decode_additions(document: &'a Document, cib: Element) -> Vec<Self> {
        let mut found = Vec::new();
        collect(document, cib, None, &mut found);
        found
    }
}

/// Adds what a new or modified element holds to `found`. `node` is the id of the node that it belongs to, if its path says so.
fn collect<'a>(document: &'a Document, element: Element, node: Option<&'a str>, found: &mut Vec<StatusChange<'a>>) {
    let child = |name| document.child(element, Some(name));
    match document.name(element).unwrap_or_default() {
        "cib" => {
            if let Some(status) = child(names::STATUS) {
                collect(document, status, None, found);
            }
        }
        names::STATUS => document.elements(element).for_each(|child| collect(document, child, None, found)),
        names::TICKETS => found.push(StatusChange::Tickets),
        names::NODE_STATE => {
            let state = NodeState::new(document, element);
            for part in [state.attribute_sets(), state.history()].into_iter().flatten() {
                collect(document, part, state.id(), found);
            }
        }
        names::TRANSIENT_ATTRIBUTES => found.push(StatusChange::Attributes),
        names::LRM => {
            if let Some(list) = child(names::LRM_RESOURCES) {
                collect(document, list, node, found);
            }
        }
        names::LRM_RESOURCES => {
            let histories = document.elements(element).filter_map(|child| ResourceHistory::of(document, child));
            found.push(StatusChange::Resources { node, histories: histories.collect() });
        }
        names::LRM_RESOURCE => {
            found.push(StatusChange::Resource { node, history: ResourceHistory::new(document, element) });
        }
        names::LRM_RSC_OP => found.push(StatusChange::Entry { node, entry: OperationEntry::new(document, element) }),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::Limits;

    const NODE: &str = "/cib/status/node_state[@id='2']";

    fn change(operation: &str, path: &str, content: &str) -> Document {
        let text = format!("<change operation='{operation}' path=\"{path}\">{content}</change>");
        Document::parse(&text, Limits::default()).unwrap()
    }

    fn decode(document: &Document) -> Vec<StatusChange<'_>> {
        StatusChange::decode(Change::of(document, document.root()).unwrap())
    }

    #[test]
    fn a_new_status_section_is_decoded_down_to_the_histories() {
        let history = "<lrm><lrm_resources><lrm_resource id='a'/><lrm_resource id='b'/></lrm_resources></lrm>";
        let status =
            format!("<status><node_state id='2'><transient_attributes/>{history}</node_state><tickets/></status>");
        let document = change("create", "/cib", &status);

        let found = decode(&document);
        let [StatusChange::Attributes, StatusChange::Resources { node, histories }, StatusChange::Tickets] = &found[..]
        else {
            panic!("{found:?}");
        };
        assert_eq!(*node, Some("2"));
        assert_eq!(histories.len(), 2);
    }

    #[test]
    fn only_a_pair_among_the_instance_attributes_is_a_named_attribute() {
        let create = |set| change("create", &format!("{NODE}/transient_attributes/{set}"), "<nvpair name='ping'/>");
        assert!(matches!(decode(&create("instance_attributes"))[..], [StatusChange::Attribute("ping")]));
        assert!(matches!(decode(&create("utilization"))[..], [StatusChange::Attributes]));
    }

    #[test]
    fn moves_and_the_configuration_do_not_change_the_status() {
        assert!(decode(&change("move", &format!("{NODE}/transient_attributes"), "")).is_empty());
        assert!(decode(&change("delete", "/cib/configuration/resources", "")).is_empty());
    }
}
