//! One node (`crm_node_t`), and the tables that own such nodes.
//!
//! Callers read and change both, so they are the only record of what the process knows. The status callback may even remove a node
//! from its table. The node's memory then stays until the last [`Peer`] of it is dropped.

use crate::{foreign, process_wide::ProcessWide};
use capi_ffi::{
    Text, call,
    pacemaker::{CText, allocate, c_text, malloc_text},
};
use core_types::text::to_bytes;
use glib_sys::{GHashTable, gboolean, gconstpointer, gpointer};
use std::{
    cell::Cell,
    collections::BTreeMap,
    ffi::{c_char, c_int, c_uint, c_void},
    mem::MaybeUninit,
    ops::Deref,
    ptr::{NonNull, null, null_mut},
    rc::Rc,
    sync::atomic::{AtomicPtr, Ordering},
};

/// The states of a node.
pub(crate) const MEMBER: &str = "member";
pub(crate) const LOST: &str = "lost";
/// `crm_remote_node`.
const REMOTE: u64 = 0x01;
/// The bit of `processes` for a process in the group.
const IN_GROUP: u32 = 0x0400_0000;

/// The function of `crm_set_status_callback()`. Only C callers create one.
#[repr(transparent)]
#[derive(Clone, Copy, Debug)]
pub(crate) struct OnChange(unsafe extern "C-unwind" fn(Changed, *mut Node, *const c_void));

pub(crate) static ON_CHANGE: ProcessWide<Option<OnChange>> = ProcessWide::new(None);
/// The tables' shares of their nodes.
static SHARES: ProcessWide<BTreeMap<NonNull<WholeNode>, Peer>> = ProcessWide::new(BTreeMap::new());

/// The cluster's nodes. Each key is a string of its own.
#[unsafe(no_mangle)]
static crm_peer_cache: AtomicPtr<GHashTable> = AtomicPtr::new(null_mut());
/// The remote nodes. Each key is the node's `uuid`.
#[unsafe(no_mangle)]
static crm_remote_peer_cache: AtomicPtr<GHashTable> = AtomicPtr::new(null_mut());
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
enum Changed {
    Name,
    State,
    Processes,
}

/// A change of a node, with the former value.
enum Change<'a> {
    Name,
    State(Text<'a>),
    Processes(&'a u32),
}

/// The beginning of `crm_node_t`, which is all of it in 2.1.5.
#[repr(C)]
#[derive(Debug)]
pub(crate) struct Node {
    name: CText,
    /// Never replaced, because it is a remote node's key.
    uuid: CText,
    state: CText,
    flags: Cell<u64>,
    last_seen: Cell<u64>,
    processes: Cell<u32>,
    pub(crate) id: Cell<u32>,
    pub(crate) lost_since: Cell<libc::time_t>,
    join: Cell<c_int>,
    expected: CText,
}

impl Node {
    pub(crate) fn name(&self) -> Option<String> {
        self.name.text()
    }

    pub(crate) fn name_ptr(&self) -> *const c_char {
        self.name.as_ptr()
    }

    pub(crate) fn uuid(&self) -> Option<String> {
        self.uuid.text()
    }

    pub(crate) fn uuid_ptr(&self) -> *const c_char {
        self.uuid.as_ptr()
    }

    /// Sets the id in the CIB, unless the node has one.
    pub(crate) fn complete_uuid(&self, uuid: &str) {
        if self.uuid_ptr().is_null() {
            self.uuid.set(&to_bytes(uuid));
        }
    }

    pub(crate) fn state(&self) -> Option<String> {
        self.state.text()
    }

    pub(crate) fn is_named(&self, name: &str) -> bool {
        self.name().is_some_and(|own| own.eq_ignore_ascii_case(name))
    }

    pub(crate) fn has_state(&self, state: &str) -> bool {
        self.state().is_some_and(|own| own.eq_ignore_ascii_case(state))
    }

    pub(crate) fn is_remote(&self) -> bool {
        self.flags.get() & REMOTE != 0
    }

    pub(crate) fn is_in_group(&self) -> bool {
        self.processes.get() & IN_GROUP != 0
    }

    /// Returns whether the node is a member of the cluster with a process in the group.
    pub(crate) fn is_active(&self) -> bool {
        self.has_state(MEMBER) && self.is_in_group()
    }
}

/// `crm_node_t` with the fields of 2.1.6 and 2.1.7. Only the nodes in the tables are known to have them.
#[repr(C)]
struct WholeNode {
    first: Node,
    peer_lost: Cell<libc::time_t>,
    conn_host: CText,
    when_member: Cell<libc::time_t>,
    when_online: Cell<libc::time_t>,
}

/// Returns the current time for a state that begins, and 0 for one that ends.
fn time_if(begins: bool) -> libc::time_t {
    if begins { foreign::time(None) } else { 0 }
}

/// A node from malloc(3), which is freed on drop.
#[derive(PartialEq, Eq)]
struct Allocation(NonNull<WholeNode>);

impl Allocation {
    fn get(&self) -> &WholeNode {
        // SAFETY: only the drop frees the node; callers may write its fields, which are cells
        unsafe { self.0.as_ref() }
    }
}

impl Drop for Allocation {
    fn drop(&mut self) {
        let WholeNode { first, conn_host, .. } = self.get();
        for text in [&first.name, &first.uuid, &first.state, &first.expected, conn_host] {
            text.clear();
        }

        // SAFETY: crm/cluster.h: a table frees its nodes with free(3); this was the last share
        unsafe { libc::free(self.0.as_ptr().cast()) };
    }
}

/// A share of a node that is or was in a table. Its changes return `None` if the status callback has removed it.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Peer(Rc<Allocation>);

impl Deref for Peer {
    type Target = Node;

    fn deref(&self) -> &Node {
        &self.0.get().first
    }
}

impl Peer {
    /// Returns a share of a table's value. Callers may have inserted it themselves.
    ///
    /// # Safety
    /// `node` is null, or a node from malloc(3) that only [`release_node`] frees.
    unsafe fn of(node: gpointer) -> Option<Peer> {
        let node = NonNull::new(node)?.cast();
        Some(SHARES.with(|shares| shares.entry(node).or_insert_with(|| Peer(Rc::new(Allocation(node)))).clone()))
    }

    pub(crate) fn as_ptr(&self) -> *mut Node {
        self.0.0.as_ptr().cast()
    }

    /// Gives a node without a name its name.
    pub(crate) fn set_name(&self, name: &str) -> Option<&Peer> {
        self.name.set(&to_bytes(name));
        self.report(Change::Name)
    }

    /// Sets the state.
    pub(crate) fn set_state(&self, state: &str) -> Option<&Peer> {
        if state == MEMBER {
            self.lost_since.set(0);
        }
        if self.has_state(state) {
            return Some(self);
        }

        let former = self.state.get();
        self.state.set(state.as_bytes());
        self.0.get().when_member.set(time_if(state == MEMBER));

        self.report(Change::State(former.as_deref().into()))
    }

    /// Records that the node's process has joined or left.
    pub(crate) fn set_in_group(&self, is_in: bool) -> Option<&Peer> {
        let former = self.processes.get();
        self.processes.set(if is_in { former | IN_GROUP } else { former & !IN_GROUP });
        self.0.get().when_online.set(time_if(is_in));

        self.report(Change::Processes(&former))
    }

    /// Tells the status callback about a change.
    fn report(&self, change: Change) -> Option<&Peer> {
        let Some(OnChange(on_change)) = ON_CHANGE.with(|callback| *callback) else { return Some(self) };
        let table = if self.is_remote() { Table::Remote } else { Table::Cluster };
        let (changed, former) = match change {
            Change::Name => (Changed::Name, null()),
            Change::State(state) => (Changed::State, state.as_ptr().cast()),
            Change::Processes(bits) => (Changed::Processes, std::ptr::from_ref(bits).cast()),
        };

        // SAFETY: `crm_set_status_callback()` in crm/cluster.h: a living node, and its former state or processes
        call(|| unsafe { on_change(changed, self.as_ptr(), former) });
        table.peers().any(|peer| peer == *self).then_some(self)
    }
}

/// One of the two public tables. Each is null, or has strings as keys, and nodes as values that [`release_node`] frees.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Table {
    Cluster,
    Remote,
}

impl Table {
    /// Returns the variable, which may be the program's copy.
    fn variable(self) -> &'static AtomicPtr<GHashTable> {
        if self == Table::Cluster { &crm_peer_cache } else { &crm_remote_peer_cache }
    }

    fn get(self) -> *mut GHashTable {
        self.variable().load(Ordering::Relaxed)
    }

    /// Creates the table unless it exists.
    pub(crate) fn create(self) {
        if !self.get().is_null() {
            return;
        }

        let free_key = (self == Table::Cluster).then_some(libc::free as unsafe extern "C" fn(gpointer));
        // SAFETY: g_hash_table_new_full(): the functions are for strings as keys and nodes as values
        let table = unsafe {
            glib_sys::g_hash_table_new_full(
                Some(crm_strcase_hash),
                Some(crm_strcase_equal),
                free_key,
                Some(release_node),
            )
        };
        self.variable().store(table, Ordering::Relaxed);
    }

    /// Frees the table with its nodes.
    pub(crate) fn destroy(self) {
        let table = self.variable().swap(null_mut(), Ordering::Relaxed);
        if !table.is_null() {
            // SAFETY: g_hash_table_destroy(): the variable had the only pointer to the table
            unsafe { glib_sys::g_hash_table_destroy(table) };
        }
    }

    /// Returns the keys and nodes that the table has now.
    fn entries(self) -> Vec<(gpointer, Peer)> {
        let mut entries = Vec::new();
        if self.get().is_null() {
            return entries;
        }

        let mut position = MaybeUninit::uninit();
        let [mut key, mut node] = [null_mut(); 2];
        // SAFETY: g_hash_table_iter_init() fills the iterator, and nothing changes the table meanwhile; its values are nodes
        unsafe {
            glib_sys::g_hash_table_iter_init(position.as_mut_ptr(), self.get());
            while glib_sys::g_hash_table_iter_next(position.as_mut_ptr(), &mut key, &mut node) != 0 {
                entries.extend(Peer::of(node).map(|peer| (key, peer)));
            }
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
        // SAFETY: g_hash_table_lookup(): the table's keys are strings, and its values are nodes
        unsafe { Peer::of(glib_sys::g_hash_table_lookup(table.as_ptr(), c_text(key).as_ptr().cast())) }
    }

    /// Adds an empty node under a new key.
    pub(crate) fn add(self, key: &str) -> Option<Peer> {
        self.create();
        // SAFETY: null, or a cleared node from malloc(3), which the table gets below
        let peer = unsafe { Peer::of(allocate::<WholeNode>().cast()) }?;

        let key = if self == Table::Remote {
            peer.flags.set(REMOTE);
            peer.complete_uuid(key);
            peer.uuid.as_ptr()
        } else {
            malloc_text(key)
        };

        // SAFETY: g_hash_table_replace(): the table now owns the node, and it or the node owns the key
        unsafe { glib_sys::g_hash_table_replace(self.get(), key.cast(), peer.as_ptr().cast()) };
        Some(peer)
    }

    /// Removes the nodes for which a condition holds, and returns their number.
    pub(crate) fn remove(self, is_unwanted: impl Fn(&Peer) -> bool) -> usize {
        let unwanted: Vec<Peer> = self.peers().filter(is_unwanted).collect();

        for (key, _) in self.entries().iter().filter(|(_, peer)| unwanted.contains(peer)) {
            // SAFETY: g_hash_table_remove(): one of the table's keys; since they were listed, only others were removed
            unsafe { glib_sys::g_hash_table_remove(self.get(), *key) };
        }
        unwanted.len()
    }
}

/// Drops the share of a table that has removed a node.
unsafe extern "C" fn release_node(node: gpointer) {
    // SAFETY: GLib passes a value of the table, once
    if let Some(peer) = unsafe { Peer::of(node) } {
        SHARES.with(|shares| shares.remove(&peer.0.0));
    }
}
