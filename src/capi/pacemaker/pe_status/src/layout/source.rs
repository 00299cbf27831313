//! Fills all structures from a snapshot and the input that it was read from.

use super::{WorkingSet, cluster, node, resource};
use crate::snapshot::Snapshot;
use core_xml::Element;
use std::collections::HashMap;
use std::ptr::null_mut;
use sys_xml::node::XmlNode;

/// `pe_rsc_stopping`.
const STOPPING: u64 = 1 << 21;

/// What the structures are made from.
#[derive(Clone, Copy)]
pub(super) struct Source<'a> {
    pub(super) set: *mut WorkingSet,
    pub(super) snapshot: &'a Snapshot,
    /// The node in the working set's input for each element of the status.
    pub(super) input: &'a HashMap<Element, *mut XmlNode>,
}

impl Source<'_> {
    /// Returns an element's node in the input, or null for `None`.
    pub(super) fn xml(self, element: Option<Element>) -> *mut XmlNode {
        element.and_then(|element| self.input.get(&element).copied()).unwrap_or(null_mut())
    }
}

/// Fills the nodes and resources of a snapshot, and the fields of a working set that only this generation has.
///
/// # Safety
/// The snapshot is new, and was read from `input`. No reference to the working set is in use.
pub(crate) unsafe fn fill(set: *mut WorkingSet, snapshot: &Snapshot, input: &HashMap<Element, *mut XmlNode>) {
    let source = Source { set, snapshot, input };
    // SAFETY: the structures of a new snapshot are empty; resources have copies of nodes, so these come first
    unsafe {
        snapshot.status.nodes.ids().for_each(|node| node::fill(source, node));
        snapshot.status.resources.ids().for_each(|rsc| resource::fill(source, rsc));
        snapshot.status.demands.stops().for_each(|rsc| (*snapshot.resource(rsc)).flags |= STOPPING);
        cluster::fill(source, &mut *set);
    }
}
