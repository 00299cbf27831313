//! Which notifications of the CIB manager mean that nodes or their states were replaced.
//!
//! Up to 2.1.6, the CIB manager has a notification for that. Later, the controller infers it from each patch (`do_cib_updated()`).

use core_cib_model::{
    patchset::{Change as CibChange, NodePart},
    status::{Join, names},
};
use core_messages::cib::{
    CLIENT_NAME, Notification, SECTIONS, SUBTYPE, changes_in, is_replacement, may_have_lost_states,
};
use core_types::{Change, Release};
use core_xml::Document;

/// The sections that only a join can restore.
const RELEVANT: [&str; 2] = ["nodes", "status"];

/// Returns whether a notification reports a replacement that a user has requested, and no controller.
pub(crate) fn is_replaced_by_user(notification: &Document) -> bool {
    let attribute = |name| notification.attribute(notification.root(), name);
    is_replacement(notification) && attribute(CLIENT_NAME).is_some_and(|name| name != "crmd")
}

/// Returns whether a notification reports that nodes or states were replaced, or were changed by an unknown program.
pub(super) fn are_nodes_replaced(notification: &Document, release: Release) -> bool {
    let root = notification.root();
    let is_replacement = notification.attribute(root, SUBTYPE) == Some(Notification::Replace.name());
    if release.has(Change::ControllerWatchesPatches) {
        return may_have_lost_states(notification);
    }
    let sections = notification.integer(root, "cib_change_section").unwrap_or(-1).cast_unsigned();
    is_replacement && SECTIONS.iter().any(|(name, bit)| RELEVANT.contains(name) && sections & bit != 0)
}

/// Returns the ids of the nodes that a notification's patch turns into ones that have stopped.
pub(super) fn declared_down(notification: &Document) -> Vec<u32> {
    let is_down =
        |(name, value): (&str, Option<&str>)| name == names::EXPECTED && value.map(Join::parse) == Some(Join::Down);
    let changes = changes_in(notification).unwrap_or_default().into_iter();
    let places = changes.filter(|change| change.attributes().any(is_down)).map(CibChange::place);
    let states = places.filter(|place| place.part() == Some(NodePart::State));
    states.filter_map(|place| place.node()?.parse().ok()).collect()
}
