//! The view of a node's state, and the rules for whether the node is online.
//!
//! A DC up to 2.1.6 writes words into `in_ccm` and `crmd`. Since 2.1.7 it writes the time at which the node joined, or 0 if it has
//! left. Both forms are read.
//!
//! Left to others: the scheduler's verdict on a node (`core_status`). It builds on the same facts, but also depends on whether
//! fencing is enabled, on a requested shutdown, and for a remote node on the history of its connection.

use super::{history::ResourceHistory, names};
use crate::values::{is_true, parse_boolean};
use core_types::leading_integer;
use core_xml::{Document, Element};
use std::iter::successors;

/// Parses a value of `in_ccm`: whether the node is a member of the cluster. Other text than a boolean or a time means no.
#[must_use]
pub fn parse_membership(text: &str) -> bool {
    parse_boolean(text).unwrap_or_else(|| is_join_time(text))
}

/// Returns whether a text is a number of seconds since 1970 above 0.
fn is_join_time(text: &str) -> bool {
    text.parse().is_ok_and(|seconds: i64| seconds > 0)
}

/// How far a node's controller has joined the DC.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Join {
    /// It has not begun to join, or has left.
    Down,
    /// It is joining.
    Pending,
    /// It has joined.
    Member,
    /// The DC has refused it.
    Banned,
    /// The value is none of these.
    Unknown,
}

impl Join {
    /// Parses a value of `join` or `expected`. Ignores case.
    #[must_use]
    pub fn parse(text: &str) -> Join {
        let known =
            [("down", Join::Down), ("pending", Join::Pending), ("member", Join::Member), ("banned", Join::Banned)];
        known.into_iter().find(|(name, _)| name.eq_ignore_ascii_case(text)).map_or(Join::Unknown, |(_, join)| join)
    }
}

/// What the cluster has recorded about a node (`node_state`).
#[derive(Clone, Copy, Debug)]
pub struct NodeState<'a> {
    document: &'a Document,
    element: Element,
}

impl<'a> NodeState<'a> {
    /// Creates the view of an element that is known to be a node's state.
    #[must_use]
    pub fn new(document: &'a Document, element: Element) -> Self {
        NodeState { document, element }
    }

    /// Returns the view of an element, or `None` if it is something else.
    #[must_use]
    pub fn of(document: &'a Document, element: Element) -> Option<Self> {
        document.is_named(element, names::NODE_STATE).then_some(NodeState { document, element })
    }

    /// Returns the states in a whole CIB, in document order.
    pub fn all_in(cib: &'a Document) -> impl Iterator<Item = Self> {
        let section = cib.child(cib.root(), Some(names::STATUS));
        section.into_iter().flat_map(|section| cib.elements(section)).filter_map(|element| Self::of(cib, element))
    }

    /// Returns the first state in a whole CIB with exactly this node name.
    #[must_use]
    pub fn find(cib: &'a Document, name: &str) -> Option<Self> {
        Self::all_in(cib).find(|state| state.name() == Some(name))
    }

    /// Returns the state that contains an element.
    #[must_use]
    pub fn around(document: &'a Document, element: Element) -> Option<Self> {
        successors(Some(element), |element| document.parent(*element)).find_map(|element| Self::of(document, element))
    }

    /// Returns the element in the document.
    #[must_use]
    pub fn element(self) -> Element {
        self.element
    }

    /// Returns one of the attributes in [`names`] as it is written.
    #[must_use]
    pub fn text(self, name: &str) -> Option<&'a str> {
        self.document.attribute(self.element, name)
    }

    /// Returns the node's id. That of a remote node is its name.
    #[must_use]
    pub fn id(self) -> Option<&'a str> {
        self.document.id(self.element)
    }

    /// Returns the node's name.
    #[must_use]
    pub fn name(self) -> Option<&'a str> {
        self.text(names::UNAME)
    }

    /// Returns whether the state is marked as that of a remote node or a guest.
    #[must_use]
    pub fn is_remote(self) -> bool {
        self.text(names::REMOTE_NODE).is_some_and(is_true)
    }

    /// Returns whether the node is in Corosync's membership or, if it is remote, connected. Returns `None` if the DC has not
    /// recorded that: the node was never seen, or a user has erased the status.
    #[must_use]
    pub fn is_member(self) -> Option<bool> {
        self.text(names::IN_CCM).map(parse_membership)
    }

    /// Returns when the node became a member, in seconds since 1970. Returns `None` unless the DC records times.
    #[must_use]
    pub fn member_since(self) -> Option<i64> {
        // 1 is a boolean.
        self.text(names::IN_CCM)?.parse().ok().filter(|time| *time > 1)
    }

    /// Returns whether the node's controller runs. Other text than `online` or a time means no.
    #[must_use]
    pub fn has_controller(self) -> Option<bool> {
        self.text(names::CRMD).map(|text| text.eq_ignore_ascii_case("online") || is_join_time(text))
    }

    /// Returns whether the node is online: it is a member, and its controller runs unless it is a remote node. Returns `None` if
    /// its membership is not recorded.
    ///
    /// The join does not count, because each election makes all nodes join again.
    #[must_use]
    pub fn is_online(self) -> Option<bool> {
        Some(self.is_member()? && (self.has_controller() == Some(true) || self.is_remote()))
    }

    /// Returns how far the node's controller has joined the DC.
    #[must_use]
    pub fn join(self) -> Option<Join> {
        self.text(names::JOIN).map(Join::parse)
    }

    /// Returns the join state that the cluster expects. It is [`Join::Down`] after a clean shutdown or fencing.
    #[must_use]
    pub fn expected(self) -> Option<Join> {
        self.text(names::EXPECTED).map(Join::parse)
    }

    /// Returns whether a remote node is marked as fenced since it was last connected.
    #[must_use]
    pub fn is_fenced(self) -> bool {
        self.has_mark(names::NODE_FENCED)
    }

    /// Returns whether a remote node's connection is marked as being in maintenance mode.
    #[must_use]
    pub fn is_in_maintenance(self) -> bool {
        self.has_mark(names::NODE_IN_MAINTENANCE)
    }

    /// Returns whether an attribute begins with a positive number, which is how upstream's scheduler reads these marks.
    fn has_mark(self, name: &str) -> bool {
        self.text(name).and_then(leading_integer).is_some_and(|(number, _)| number > 0)
    }

    /// Returns the element that holds the sets of transient attributes.
    #[must_use]
    pub fn attribute_sets(self) -> Option<Element> {
        self.document.child(self.element, Some(names::TRANSIENT_ATTRIBUTES))
    }

    /// Returns the names and values of the transient attributes in all sets, without regard to rules.
    pub fn attributes(self) -> impl Iterator<Item = (&'a str, &'a str)> {
        let document = self.document;
        let elements = self.attribute_sets().into_iter().flat_map(|sets| document.walk(sets).nodes());
        elements.filter_map(|pair| document.attribute(pair, "name").zip(document.attribute(pair, "value")))
    }

    /// Returns the element that holds the node's whole history. A node has none before it joins and after it was fenced.
    #[must_use]
    pub fn history(self) -> Option<Element> {
        self.document.child(self.element, Some(names::LRM))
    }

    /// Returns the histories of the node's resources, in document order.
    pub fn resources(self) -> impl Iterator<Item = ResourceHistory<'a>> {
        let document = self.document;
        let list = self.history().and_then(|history| document.child(history, Some(names::LRM_RESOURCES)));
        let elements = list.into_iter().flat_map(|list| document.elements(list));
        elements.filter_map(|element| ResourceHistory::of(document, element))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::Limits;

    fn read<T>(attributes: &str, question: impl Fn(NodeState<'_>) -> T) -> T {
        let document = Document::parse(&format!("<node_state {attributes}/>"), Limits::default()).unwrap();
        question(NodeState::new(&document, document.root()))
    }

    #[test]
    fn words_and_times_are_read() {
        for (text, member, online) in [
            ("true", true, false),
            ("Online", false, true),
            ("1700000000", true, true),
            ("1", true, true),
            ("false", false, false),
            ("offline", false, false),
            ("0", false, false),
            ("-5", false, false),
            ("", false, false),
        ] {
            let found = read(&format!("in_ccm='{text}' crmd='{text}'"), |own| (own.is_member(), own.has_controller()));
            assert_eq!(found, (Some(member), Some(online)), "{text:?}");
        }
    }

    #[test]
    fn only_a_remote_member_is_online_without_a_controller() {
        for (attributes, expected) in [
            ("in_ccm='true' crmd='online' join='down'", Some(true)),
            ("in_ccm='true' remote_node='true'", Some(true)),
            ("in_ccm='true' crmd='offline'", Some(false)),
            ("in_ccm='true'", Some(false)),
            ("in_ccm='false' crmd='online'", Some(false)),
            ("crmd='online'", None),
        ] {
            assert_eq!(read(attributes, |state| state.is_online()), expected, "{attributes}");
        }
    }

    #[test]
    fn only_a_positive_time_marks_a_node_as_fenced() {
        let marks = ["node_fenced='1700000000'", "node_fenced='0'", "node_fenced='-1'", "node_fenced=''", ""];
        assert_eq!(marks.map(|mark| read(mark, |state| state.is_fenced())), [true, false, false, false, false]);
    }
}
