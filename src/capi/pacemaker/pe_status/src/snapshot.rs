//! A cluster's state together with its nodes and resources in C.
//!
//! Callers may allocate a working set themselves, and 2.1 leaves no field of it to the library. So a table keeps the snapshots by
//! the address of their working set, until that is reset.

use crate::layout::{self, Node, Resource, WorkingSet};
use capi_ffi::pacemaker::OwnedList;
use capi_ffi::{Guard, In, Lock};
use capi_scheduling::Filled;
use core_status::{NodeIndex, RscId, Status};
use std::collections::BTreeMap;

/// Structures at fixed addresses, which start empty. C may change them, so only pointers to them are handed out.
struct Arena<T>(*mut [T]);

impl<T: Default> Arena<T> {
    fn new(count: usize) -> Arena<T> {
        Arena(Box::into_raw((0..count).map(|_| T::default()).collect()))
    }

    /// Returns the address of a structure.
    fn at(&self, index: usize) -> *mut T {
        assert!(index < self.0.len(), "ids belong to the snapshot's status");
        self.0.cast::<T>().wrapping_add(index)
    }

    /// Returns the index of a structure, or `None` if it is another arena's.
    fn index_of(&self, address: *const T) -> Option<usize> {
        Some(address.addr().checked_sub(self.0.addr())? / size_of::<T>()).filter(|index| *index < self.0.len())
    }
}

impl<T> Drop for Arena<T> {
    fn drop(&mut self) {
        // SAFETY: the box of `new`
        drop(unsafe { Box::from_raw(self.0) });
    }
}

/// A status, and the memory of its nodes and resources. It frees all that their fields own.
#[repr(C)]
pub(crate) struct Snapshot {
    /// Comes first, for `Filled::source` in other libraries.
    set: *const WorkingSet,
    pub(crate) status: Status,
    /// Is dropped before the details, because its tables of nodes borrow their ids.
    resources: Arena<layout::Slot>,
    nodes: Arena<Node>,
    details: Arena<layout::Details>,
}

/// Owns a snapshot, to which its resources point.
struct OwnedSnapshot(*mut Snapshot);

// SAFETY: a snapshot belongs to no thread, and callers use a working set in one thread at a time
unsafe impl Send for OwnedSnapshot {}

impl Drop for OwnedSnapshot {
    fn drop(&mut self) {
        // SAFETY: the box of `Snapshot::keep`
        drop(unsafe { Box::from_raw(self.0) });
    }
}

/// Returns the snapshots of each working set, oldest first.
fn kept() -> Guard<'static, BTreeMap<usize, Vec<OwnedSnapshot>>> {
    static KEPT: Lock<BTreeMap<usize, Vec<OwnedSnapshot>>> = Lock::new(BTreeMap::new());
    KEPT.lock()
}

impl Snapshot {
    /// Creates a snapshot with empty structures. It lives until [`Snapshot::free_all`] is called for the working set.
    pub(crate) fn keep(status: Status, set: *const WorkingSet) -> *const Snapshot {
        let snapshot = Box::into_raw(Box::new(Snapshot {
            set,
            resources: Arena::new(status.resources.ids().len()),
            nodes: Arena::new(status.nodes.count()),
            details: Arena::new(status.nodes.count()),
            status,
        }));
        kept().entry(set.addr()).or_default().push(OwnedSnapshot(snapshot));
        snapshot
    }

    /// Returns the newest snapshot of a working set, or null.
    pub(crate) fn newest(set: *const WorkingSet) -> *const Snapshot {
        kept().get(&set.addr()).and_then(|all| all.last()).map_or(std::ptr::null(), |newest| newest.0)
    }

    /// Frees the snapshots of a working set.
    ///
    /// # Safety
    /// Neither they nor their nodes and resources are used again.
    pub(crate) unsafe fn free_all(set: *const WorkingSet) {
        let removed = kept().remove(&set.addr());
        drop(removed);
    }

    /// Returns the snapshot and the id of a resource. Returns `None` for a resource that a caller has made.
    pub(crate) fn of(rsc: &Filled<Resource>) -> Option<(&Snapshot, RscId)> {
        // SAFETY: the private field is null or the resource's snapshot, which lives until the working set is reset
        let snapshot = unsafe { rsc.get(|fields| fields.private).cast::<Snapshot>().as_ref() }?;
        Some((snapshot, RscId::new(snapshot.resources.index_of(rsc.as_ptr().cast())?)?))
    }

    /// Returns the id of a node or of a copy of it. Returns `None` for null, and for nodes of other snapshots.
    pub(crate) fn id_of(&self, node: In<Filled<Node>>) -> Option<NodeIndex> {
        NodeIndex::new(self.details.index_of(node?.get(|fields| fields.details).cast())?)
    }

    /// Returns a node's structure, or null for `None`.
    pub(crate) fn node(&self, node: impl Into<Option<NodeIndex>>) -> *mut Node {
        node.into().map_or(std::ptr::null_mut(), |node| self.nodes.at(node.index()))
    }

    /// Returns the part of a node that its copies share.
    pub(crate) fn details(&self, node: NodeIndex) -> *mut layout::Details {
        self.details.at(node.index())
    }

    /// Returns a resource's structure, or null for `None`.
    pub(crate) fn resource(&self, rsc: impl Into<Option<RscId>>) -> *mut Resource {
        rsc.into().map_or(std::ptr::null_mut(), |rsc| self.resources.at(rsc.index()).cast())
    }

    /// Returns a resource's structure with its private part.
    pub(crate) fn slot(&self, rsc: RscId) -> *mut layout::Slot {
        self.resources.at(rsc.index())
    }

    /// Creates a list of nodes.
    pub(crate) fn node_list(&self, nodes: &[NodeIndex]) -> OwnedList<*mut Node> {
        nodes.iter().map(|node| self.node(*node)).collect()
    }

    /// Creates a list of resources.
    pub(crate) fn resource_list(&self, rscs: &[RscId]) -> OwnedList<*mut Resource> {
        rscs.iter().map(|rsc| self.resource(*rsc)).collect()
    }
}
