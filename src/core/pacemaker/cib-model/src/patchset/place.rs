//! Parses the path of a change, such as `/cib/status/node_state[@id='1']/lrm[@id='1']`.

use crate::status::names;

/// The part of a CIB that a path leads to, or into.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Place<'a> {
    /// The root, or something outside both sections.
    Top,
    /// The configuration, or a part of it.
    Configuration,
    /// The status section, or something in it that belongs to no node and no ticket.
    Status,
    /// The list of tickets, or a part of it.
    Tickets,
    /// A node's state, or a part of it.
    Node {
        /// The node's id.
        id: Option<&'a str>,
        /// The part of its state.
        part: NodePart<'a>,
    },
}

/// A part of a node's state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodePart<'a> {
    /// The whole state.
    State,
    /// All transient attributes.
    Attributes,
    /// A set of transient attributes, or a part of it.
    AttributeSet {
        /// The set's element name: `instance_attributes` or `utilization`.
        kind: &'a str,
        /// The id of the `nvpair`, if the path leads to one.
        pair: Option<&'a str>,
    },
    /// The whole history.
    History,
    /// The list of resources in the history.
    Resources,
    /// The history of one resource, or an entry in it.
    Resource {
        /// The resource's id.
        id: Option<&'a str>,
        /// The entry's id, if the path leads to one.
        entry: Option<&'a str>,
    },
    /// Something else, such as a comment.
    Other,
}

/// A step of a path: an element's name and its id.
type Step<'a> = (&'a str, Option<&'a str>);

/// Splits a path into its steps. An id may contain slashes.
fn steps(mut path: &str) -> impl Iterator<Item = Step<'_>> {
    std::iter::from_fn(move || {
        let step = path.strip_prefix('/')?;
        let (name, rest) = step.split_at(step.find(['/', '[']).unwrap_or(step.len()));
        let predicate = rest.strip_prefix("[@id='").and_then(|rest| rest.split_once("']"));

        path = predicate.map_or(rest, |(_, rest)| rest);
        Some((name, predicate.map(|(id, _)| id)))
    })
}

impl<'a> Place<'a> {
    /// Parses a path from the root of a CIB.
    #[must_use]
    pub fn of(path: &'a str) -> Place<'a> {
        let mut below_root = steps(path).skip(1);
        match below_root.next() {
            Some(("configuration", _)) => Place::Configuration,
            Some((names::STATUS, _)) => match below_root.next() {
                Some((names::NODE_STATE, id)) => Place::Node { id, part: NodePart::of(below_root) },
                Some((names::TICKETS, _)) => Place::Tickets,
                _ => Place::Status,
            },
            _ => Place::Top,
        }
    }

    /// Returns the id of the node whose state has this place.
    #[must_use]
    pub fn node(self) -> Option<&'a str> {
        match self {
            Place::Node { id, .. } => id,
            _ => None,
        }
    }

    /// Returns which part of a node's state this is.
    #[must_use]
    pub fn part(self) -> Option<NodePart<'a>> {
        match self {
            Place::Node { part, .. } => Some(part),
            _ => None,
        }
    }
}

impl<'a> NodePart<'a> {
    /// Reads the steps below a node's state.
    fn of(mut steps: impl Iterator<Item = Step<'a>>) -> NodePart<'a> {
        let id_of = |step: Option<Step<'a>>, name| step.filter(|(own, _)| *own == name).and_then(|(_, id)| id);
        let Some((name, _)) = steps.next() else { return NodePart::State };

        match (name, steps.next()) {
            (names::TRANSIENT_ATTRIBUTES, None) => NodePart::Attributes,
            (names::TRANSIENT_ATTRIBUTES, Some((kind, _))) => {
                NodePart::AttributeSet { kind, pair: id_of(steps.next(), "nvpair") }
            }
            (names::LRM, Some((names::LRM_RESOURCES, _))) => match steps.next() {
                Some((names::LRM_RESOURCE, id)) => {
                    NodePart::Resource { id, entry: id_of(steps.next(), names::LRM_RSC_OP) }
                }
                _ => NodePart::Resources,
            },
            (names::LRM, _) => NodePart::History,
            _ => NodePart::Other,
        }
    }

    /// Returns whether this is all transient attributes or some of them.
    #[must_use]
    pub fn is_in_attributes(self) -> bool {
        matches!(self, NodePart::Attributes | NodePart::AttributeSet { .. })
    }

    /// Returns whether this is the history or a part of it.
    #[must_use]
    pub fn is_in_history(self) -> bool {
        matches!(self, NodePart::History | NodePart::Resources | NodePart::Resource { .. })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_outside_a_node_name_their_section() {
        for (path, place) in [
            ("", Place::Top),
            ("/cib", Place::Top),
            ("/cib/configuration/resources/primitive[@id='tickets']", Place::Configuration),
            ("/cib/status", Place::Status),
            ("/cib/status/tickets/ticket_state[@id='a']", Place::Tickets),
            ("/cib/status[", Place::Status),
        ] {
            assert_eq!(Place::of(path), place, "{path}");
        }
    }

    #[test]
    fn paths_within_a_node_name_the_part_even_if_ids_have_slashes() {
        for (below, part) in [
            ("", NodePart::State),
            ("/comment", NodePart::Other),
            ("/transient_attributes[@id='2']", NodePart::Attributes),
            (
                "/transient_attributes[@id='2']/utilization[@id='s']/nvpair[@id='a/lrm']",
                NodePart::AttributeSet { kind: "utilization", pair: Some("a/lrm") },
            ),
            ("/lrm[@id='2']", NodePart::History),
            ("/lrm/lrm_resources", NodePart::Resources),
            ("/lrm/lrm_resources/lrm_resource[@id='r']", NodePart::Resource { id: Some("r"), entry: None }),
            (
                "/lrm[@id='2']/lrm_resources/lrm_resource[@id='r']/lrm_rsc_op[@id='r_last_0']",
                NodePart::Resource { id: Some("r"), entry: Some("r_last_0") },
            ),
        ] {
            let path = format!("/cib/status/node_state[@id='2']{below}");
            assert_eq!(Place::of(&path), Place::Node { id: Some("2"), part }, "{path}");
        }
    }
}
