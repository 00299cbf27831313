//! One node (`crm_node_t`), and the tables that own such nodes.
//!
//! Callers read and change both, so they are the only record of what the process knows. The status callback may even free them. Code
//! that goes on after a change of a node therefore uses the node that the change returns.

use crate::process_wide::ProcessWide;
use capi_ffi::{
    call,
    pacemaker::{allocate, c_text, free, malloc_text, text},
};
use glib_sys::{GHashTable, gboolean, gconstpointer, gpointer};
use std::{
    ffi::{c_char, c_int, c_uint, c_void},
    ptr::{NonNull, null, null_mut},
};

/// The states of a node.
pub(crate) const MEMBER: &str = "member";
pub(crate) const LOST: &str = "lost";
/// `crm_remote_node`.
const REMOTE: u64 = 0x01;
/// The bit of `processes` for a process in the group.
const IN_GROUP: u32 = 0x0400_0000;

/// The function of `crm_set_status_callback()`.
pub(crate) type OnChange = unsafe extern "C-unwind" fn(Changed, *mut Node, *const c_void);

pub(crate) static ON_CHANGE: ProcessWide<Option<OnChange>> = ProcessWide::new(None);

/// The cluster's nodes. Each key is a string of its own.
#[unsafe(no_mangle)]
static mut crm_peer_cache: *mut GHashTable = null_mut();
/// The remote nodes. Each key is the node's `uuid`.
#[unsafe(no_mangle)]
static mut crm_remote_peer_cache: *mut GHashTable = null_mut();
/// For the program's own use. Only the reference's internal functions for quorum set them.
#[unsafe(no_mangle)]
static mut crm_have_quorum: gboolean = 0;
#[unsafe(no_mangle)]
static mut crm_peer_seq: std::ffi::c_ulonglong = 0;

unsafe extern "C" {
    fn crm_strcase_hash(key: gconstpointer) -> c_uint;
    fn crm_strcase_equal(one: gconstpointer, other: gconstpointer) -> gboolean;
}

/// `enum crm_status_type`.
#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub(crate) enum Changed {
    Name,
    State,
    Processes,
}

/// The beginning of `crm_node_t`, which is all of it in 2.1.5. It and its strings are from malloc(3).
#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub(crate) struct Node {
    pub(crate) name: *mut c_char,
    pub(crate) uuid: *mut c_char,
    state: *mut c_char,
    flags: u64,
    last_seen: u64,
    processes: u32,
    pub(crate) id: u32,
    pub(crate) lost_since: libc::time_t,
    join: c_int,
    expected: *mut c_char,
}

/// `crm_node_t` with the fields of 2.1.6 and 2.1.7. Only the nodes in the tables are known to have them.
#[repr(C)]
struct WholeNode {
    first: Node,
    peer_lost: libc::time_t,
    conn_host: *mut c_char,
    when_member: libc::time_t,
    when_online: libc::time_t,
}

/// Returns the current time for a state that begins, and 0 for one that ends.
fn time_if(begins: bool) -> libc::time_t {
    // SAFETY: time(2) accepts null
    if begins { unsafe { libc::time(null_mut()) } } else { 0 }
}

/// A pointer to a node that lives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Peer(NonNull<Node>);

impl Peer {
    /// Converts a caller's pointer.
    ///
    /// # Safety
    /// `node` is null or a node whose strings are null or valid.
    pub(crate) unsafe fn of(node: *const Node) -> Option<Peer> {
        NonNull::new(node.cast_mut()).map(Peer)
    }

    pub(crate) fn as_ptr(self) -> *mut Node {
        self.0.as_ptr()
    }

    /// Returns a copy of the fields.
    pub(crate) fn get(self) -> Node {
        // SAFETY: the node lives
        unsafe { self.0.read() }
    }

    /// Changes fields.
    pub(crate) fn change(mut self, change: impl FnOnce(&mut Node)) {
        // SAFETY: the node lives, and no other reference to it exists
        change(unsafe { self.0.as_mut() });
    }

    pub(crate) fn name(self) -> Option<String> {
        // SAFETY: null or a string
        unsafe { text(self.get().name) }
    }

    pub(crate) fn uuid(self) -> Option<String> {
        // SAFETY: null or a string
        unsafe { text(self.get().uuid) }
    }

    pub(crate) fn state(self) -> Option<String> {
        // SAFETY: null or a string
        unsafe { text(self.get().state) }
    }

    pub(crate) fn is_named(self, name: &str) -> bool {
        self.name().is_some_and(|own| own.eq_ignore_ascii_case(name))
    }

    pub(crate) fn has_state(self, state: &str) -> bool {
        self.state().is_some_and(|own| own.eq_ignore_ascii_case(state))
    }

    pub(crate) fn is_remote(self) -> bool {
        self.get().flags & REMOTE != 0
    }

    pub(crate) fn is_in_group(self) -> bool {
        self.get().processes & IN_GROUP != 0
    }

    /// Returns whether the node is a member of the cluster with a process in the group.
    pub(crate) fn is_active(self) -> bool {
        self.has_state(MEMBER) && self.is_in_group()
    }

    /// Gives a node without a name its name. Returns the node unless the callback has freed it.
    pub(crate) fn set_name(self, name: &str) -> Option<Peer> {
        self.change(|node| node.name = malloc_text(name));
        self.report(Changed::Name, null())
    }

    /// Sets the state. Returns the node unless the callback has freed it.
    pub(crate) fn set_state(self, state: &str) -> Option<Peer> {
        if state == MEMBER {
            self.change(|node| node.lost_since = 0);
        }
        if self.has_state(state) {
            return Some(self);
        }
        let former = self.get().state;
        self.change(|node| node.state = malloc_text(state));
        // SAFETY: only the nodes in the tables change their state
        unsafe { (*self.as_ptr().cast::<WholeNode>()).when_member = time_if(state == MEMBER) };
        let left = self.report(Changed::State, former.cast());
        // SAFETY: the node no longer has this string
        unsafe { free(former) };
        left
    }

    /// Records that the node's process has joined or left. Returns the node unless the callback has freed it.
    pub(crate) fn set_in_group(self, is_in: bool) -> Option<Peer> {
        let former = self.get().processes;
        self.change(|node| node.processes = if is_in { former | IN_GROUP } else { former & !IN_GROUP });
        // SAFETY: only the nodes in the tables join and leave
        unsafe { (*self.as_ptr().cast::<WholeNode>()).when_online = time_if(is_in) };
        self.report(Changed::Processes, (&raw const former).cast())
    }

    fn report(self, changed: Changed, former: *const c_void) -> Option<Peer> {
        let Some(on_change) = ON_CHANGE.with(|callback| *callback) else { return Some(self) };
        let table = if self.is_remote() { Table::Remote } else { Table::Cluster };
        // SAFETY: the user's function gets the arguments that crm/cluster.h promises
        call(|| unsafe { on_change(changed, self.as_ptr(), former) });
        table.peers().find(|peer| *peer == self)
    }
}

/// One of the two public tables.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Table {
    Cluster,
    Remote,
}

impl Table {
    /// Returns the place of the variable, which may be the program's copy.
    fn variable(self) -> *mut *mut GHashTable {
        if self == Table::Cluster { &raw mut crm_peer_cache } else { &raw mut crm_remote_peer_cache }
    }

    fn get(self) -> *mut GHashTable {
        // SAFETY: only one thread at a time uses the library
        unsafe { self.variable().read() }
    }

    /// Creates the table unless it exists.
    pub(crate) fn create(self) {
        if self.get().is_null() {
            let free_key = (self == Table::Cluster).then_some(libc::free as unsafe extern "C" fn(gpointer));
            // SAFETY: functions for strings and nodes; only one thread at a time uses the library
            unsafe {
                let (hash, is_equal) = (crm_strcase_hash, crm_strcase_equal);
                *self.variable() =
                    glib_sys::g_hash_table_new_full(Some(hash), Some(is_equal), free_key, Some(free_node));
            }
        }
    }

    /// Frees the table with its nodes.
    pub(crate) fn destroy(self) {
        // SAFETY: null or a table, which nothing refers to afterwards
        unsafe {
            let table = self.variable().replace(null_mut());
            if !table.is_null() {
                glib_sys::g_hash_table_destroy(table);
            }
        }
    }

    /// Returns the keys and nodes that the table has now.
    fn entries(self) -> Vec<(gpointer, Peer)> {
        unsafe extern "C" fn collect(key: gpointer, node: gpointer, entries: gpointer) {
            // SAFETY: the vector below, and a node of the table
            unsafe { (*entries.cast::<Vec<(gpointer, Peer)>>()).extend(Peer::of(node.cast()).map(|peer| (key, peer))) };
        }
        let mut entries: Vec<(gpointer, Peer)> = Vec::new();
        if !self.get().is_null() {
            // SAFETY: a table, and the data that `collect` expects
            unsafe { glib_sys::g_hash_table_foreach(self.get(), Some(collect), (&raw mut entries).cast()) };
        }
        entries
    }

    /// Returns the nodes that the table has now.
    pub(crate) fn peers(self) -> impl Iterator<Item = Peer> {
        self.entries().into_iter().map(|(_, peer)| peer)
    }

    /// Returns the node with a key.
    pub(crate) fn lookup(self, key: &str) -> Option<Peer> {
        let table = NonNull::new(self.get())?;
        // SAFETY: a table of nodes with strings as keys
        unsafe { Peer::of(glib_sys::g_hash_table_lookup(table.as_ptr(), c_text(key).as_ptr().cast()).cast()) }
    }

    /// Adds an empty node under a new key.
    pub(crate) fn add(self, key: &str) -> Option<Peer> {
        self.create();
        let peer = Peer(NonNull::new(allocate::<WholeNode>())?.cast());
        let key = malloc_text(key);
        if self == Table::Remote {
            peer.change(|node| *node = Node { flags: REMOTE, uuid: key, ..*node });
        }
        // SAFETY: the table now owns the node, and it or the node owns the key
        unsafe { glib_sys::g_hash_table_replace(self.get(), key.cast(), peer.as_ptr().cast()) };
        Some(peer)
    }

    /// Frees the nodes for which a condition holds, and returns their number.
    pub(crate) fn remove(self, is_unwanted: impl Fn(Peer) -> bool) -> usize {
        let mut entries = self.entries();
        entries.retain(|(_, peer)| is_unwanted(*peer));
        for (key, _) in &entries {
            // SAFETY: a table, and one of its keys
            unsafe { glib_sys::g_hash_table_remove(self.get(), *key) };
        }
        entries.len()
    }
}

/// Frees a node that its table has removed.
unsafe extern "C" fn free_node(node: gpointer) {
    // SAFETY: a node, which is from malloc(3) like its strings
    unsafe {
        let WholeNode { first, conn_host, .. } = node.cast::<WholeNode>().read();
        for allocation in [first.name, first.uuid, first.state, first.expected, conn_host, node.cast()] {
            free(allocation);
        }
    }
}
