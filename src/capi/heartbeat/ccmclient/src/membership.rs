//! Events in the layout of `oc_ev_membership_t`. The library owns them, and callbacks only read them.

use core_heartbeat_messages::client::ccm::{Event, EventKind, NODES_MAX, Snapshot};
use std::ffi::{CString, c_char, c_uint, c_void};
use std::{mem::offset_of, ptr::null, sync::Arc};

/// `oc_node_t`.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct CNode {
    name: *const c_char,
    pub(crate) id: c_uint,
    born: c_uint,
}

/// A part of the array: a pair of fields such as `m_n_in` and `m_in_idx`.
#[repr(C)]
struct Part {
    count: c_uint,
    start: c_uint,
}

/// `oc_ev_membership_t` with room for three full lists, followed by the names to which it points.
#[repr(C)]
struct CMembership {
    instance: c_uint,
    members: Part,
    left: Part,
    joined: Part,
    array: [CNode; 3 * NODES_MAX],
    names: Vec<CString>,
    /// The size that callbacks get, in bytes.
    size: usize,
}

// SAFETY: the pointers lead into `names`, and nothing changes after construction
unsafe impl Send for CMembership {}
// SAFETY: as for `Send`
unsafe impl Sync for CMembership {}

impl CMembership {
    /// Puts the lists at the same positions as the reference.
    fn new(snapshot: &Snapshot) -> CMembership {
        let count = snapshot.members.len();
        let mut array = [CNode { name: null(), id: 0, born: 0 }; 3 * NODES_MAX];
        let mut names = Vec::new();
        let lists = [
            (&snapshot.members, 0),
            (&snapshot.joined, if snapshot.is_first { 0 } else { count }),
            (&snapshot.left, count + snapshot.configured),
        ];
        let [members, joined, left] = lists.map(|(list, start)| {
            for (slot, member) in array[start..].iter_mut().zip(list) {
                names.push(CString::new(member.name.as_str()).unwrap_or_default());
                *slot = CNode { name: names[names.len() - 1].as_ptr(), id: member.id, born: member.born };
            }
            Part { count: list.len() as c_uint, start: start as c_uint }
        });
        let size = offset_of!(CMembership, array) + (1 + 2 * snapshot.configured) * size_of::<CNode>();
        CMembership { instance: snapshot.instance, members, left, joined, array, names, size }
    }
}

/// An event for a callback.
#[derive(Clone)]
pub(crate) struct Delivery {
    kind: EventKind,
    membership: Option<Arc<CMembership>>,
}

impl Delivery {
    /// Converts an event. One without a new membership shares that of the previous event.
    pub(crate) fn new(event: &Event, previous: Option<Delivery>) -> Delivery {
        let membership = match event.kind {
            EventKind::InFlux => previous.and_then(|previous| previous.membership),
            _ => event.snapshot.as_deref().map(CMembership::new).map(Arc::new),
        };
        Delivery { kind: event.kind, membership }
    }

    pub(crate) fn kind(&self) -> EventKind {
        self.kind
    }

    /// Returns the callback's data and their size. They are valid as long as any clone of this value.
    pub(crate) fn data(&self) -> (*const c_void, usize) {
        self.membership.as_ref().map_or((null(), 0), |membership| (Arc::as_ptr(membership).cast(), membership.size))
    }
}
