//! The scheduler's structures in pacemaker 3.0 (crm/common/{scheduler,nodes,resources}.h). libpe_status creates and frees them,
//! and libcrmcommon has functions that read them.

use crate::{Filled, OwnedXml};
use capi_ffi::pacemaker::{List, OwnedList, OwnedText};
use capi_ffi::{In, Text};
use core_cib_model::values::DateTime;
use core_types::Release;
use core_xml::Document;
use glib_sys::gboolean;
use std::ffi::{c_uint, c_void};

/// The bit of [`Scheduler::flags`] for a partition with quorum, also in pacemaker 2.1.
pub const HAS_QUORUM: u64 = 1;
/// The bit of [`Resource::flags`] for a managed resource, also in pacemaker 2.1.
pub const IS_MANAGED: u64 = 1 << 1;
/// The default of [`Scheduler::no_quorum_policy`], also in pacemaker 2.1.
pub const NO_QUORUM_STOP: c_uint = 1;

/// The bit of [`Scheduler::flags`] for `symmetric-cluster`.
pub const SYMMETRIC: u64 = 1 << 1;
/// The bit for `concurrent-fencing`.
pub const CONCURRENT_FENCING: u64 = 1 << 7;
/// The bit for `stop-orphan-resources`.
pub const STOP_ORPHANS: u64 = 1 << 8;
/// The bit for `stop-orphan-actions`.
pub const CANCEL_ORPHAN_OPERATIONS: u64 = 1 << 9;

/// Returns the flags of an empty scheduler, also in pacemaker 2.1.
#[must_use]
pub fn default_flags(release: Release) -> u64 {
    let fencing = if release.fences_concurrently() { CONCURRENT_FENCING } else { 0 };
    SYMMETRIC | STOP_ORPHANS | CANCEL_ORPHAN_OPERATIONS | fencing
}

/// `pcmk_scheduler_t`.
#[repr(C)]
#[derive(Debug, Default)]
pub struct Scheduler {
    /// Null or the CIB, which the structure owns.
    pub input: OwnedXml,
    /// Null or the designated controller.
    pub dc_node: *mut Node,
    /// Options and facts about the cluster.
    pub flags: u64,
    /// An `enum pe_quorum_policy`.
    pub no_quorum_policy: c_uint,
    /// All nodes.
    pub nodes: OwnedList<*mut Node>,
    /// The function that resets the structure, once libpe_status has filled it. libcrmcommon cannot link that library.
    pub private: Option<unsafe extern "C-unwind" fn(*mut Scheduler)>,
}

/// `pcmk_node_t`.
#[repr(C)]
#[derive(Debug, Default)]
pub struct Node {
    /// Unused.
    pub assign: *mut c_void,
    /// Its state.
    pub details: *mut NodeDetails,
    /// Its id and its name.
    pub private: *mut NodeNames,
}

/// `struct pcmk__node_details`.
#[repr(C)]
#[derive(Debug, Default)]
pub struct NodeDetails {
    /// Whether the node is an active member, or its connection is established.
    pub online: gboolean,
    /// Whether it is joining.
    pub pending: gboolean,
    /// Whether its state is unsafe until it is fenced.
    pub unclean: gboolean,
    /// Whether it is shutting down.
    pub shutdown: gboolean,
    /// Whether its resources are left alone.
    pub maintenance: gboolean,
    /// The primitives that are active on it.
    pub running_rsc: OwnedList<*mut Resource>,
}

/// `pcmk__node_private_t`, in a layout of our own. It is opaque to callers.
#[repr(C)]
#[derive(Debug, Default)]
pub struct NodeNames {
    /// The id in the CIB.
    pub id: OwnedText,
    /// Null or the name.
    pub uname: OwnedText,
}

/// `pcmk_resource_t`.
#[repr(C)]
#[derive(Debug, Default)]
pub struct Resource {
    /// Data of libpe_status, which begins with a pointer to the resource's scheduler.
    pub private: *mut c_void,
    /// The id, for instances of clones with their number.
    pub id: OwnedText,
    /// Properties that are set or not.
    pub flags: u64,
}

impl Filled<Scheduler> {
    /// Returns all nodes.
    #[must_use]
    pub fn nodes(&self) -> List<'_, Filled<Node>> {
        // SAFETY: the header describes a list of nodes, which stays until the scheduler is reset
        unsafe { List::from_ptr(self.get(|scheduler| scheduler.nodes.as_ptr())) }
    }
}

impl Filled<NodeDetails> {
    /// Returns the primitives that are active on the node.
    #[must_use]
    pub fn active_resources(&self) -> List<'_, Filled<Resource>> {
        // SAFETY: the header describes a list of resources, which stays until the scheduler is reset
        unsafe { List::from_ptr(self.get(|details| details.running_rsc.as_ptr())) }
    }
}

impl Filled<Node> {
    /// Returns the part that all copies of the node share.
    #[must_use]
    pub fn details(&self) -> In<'_, Filled<NodeDetails>> {
        // SAFETY: null, or details that stay until the scheduler is reset
        unsafe { self.get(|node| node.details).cast::<Filled<NodeDetails>>().as_ref() }
    }

    fn names(&self) -> In<'_, Filled<NodeNames>> {
        // SAFETY: null, or names that libpe_status keeps until the scheduler is reset
        unsafe { self.get(|node| node.private).cast::<Filled<NodeNames>>().as_ref() }
    }

    /// Returns the id.
    #[must_use]
    pub fn id(&self) -> Text<'_> {
        self.names().map_or_default(|names| names.text(|names| &names.id))
    }

    /// Returns the name, or null.
    #[must_use]
    pub fn name(&self) -> Text<'_> {
        self.names().map_or_default(|names| names.text(|names| &names.uname))
    }
}

impl Filled<Resource> {
    /// Returns a copy of the CIB that the resource was read from, and no time, because this generation keeps none.
    #[must_use]
    pub fn source(&self) -> Option<(Document, Option<DateTime>)> {
        let private = self.get(|rsc| rsc.private).cast::<*const Scheduler>();
        // SAFETY: null, or the data of libpe_status, which begins with a pointer to the living scheduler
        let scheduler = unsafe { private.as_ref()?.as_ref() }?;
        Some((scheduler.input.read()?, None))
    }
}
