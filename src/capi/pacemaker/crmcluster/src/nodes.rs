//! Finds, adds and removes the cluster's nodes in `crm_peer_cache`.
//!
//! A caller may know only a node's id or only its name. Entries are completed and merged when both become known. The id decides if
//! the two contradict each other.

use crate::{
    identity::node_name,
    layer::is_corosync,
    peer::{Node, ON_CHANGE, OnChange, Peer, Table},
};
use capi_ffi::{In, Text, entry, log, pacemaker::c_text};
use glib_sys::gboolean;
use std::{
    ffi::{c_char, c_int, c_uint},
    ptr::{null, null_mut},
    sync::atomic::{AtomicU64, Ordering},
};
use sys_xml::live;

/// The bits of `enum crm_get_peer_flags`.
const IN_CLUSTER: c_int = 1;
const IN_REMOTE: c_int = 2;

unsafe extern "C-unwind" {
    safe fn crm_xml_add(element: Option<live::Node>, name: Text, value: Text) -> *const c_char;
}

pub(crate) fn create_tables() {
    Table::Cluster.create();
    Table::Remote.create();
}

pub(crate) fn destroy_tables() {
    Table::Cluster.destroy();
    Table::Remote.destroy();
}

/// Returns the node with an id. No node has the id 0.
pub(crate) fn with_id(id: u32) -> Option<Peer> {
    Table::Cluster.peers().find(|peer| id != 0 && peer.id.get() == id)
}

/// Returns the node with an id, or else the one with a name that has no other id. Merges two halves of the same node.
fn find(id: u32, name: Option<&str>) -> Option<Peer> {
    let fits = |peer: &Peer| name.is_some_and(|name| peer.is_named(name)) && (id == 0 || peer.id.get() == 0);
    let by_id = with_id(id);
    let by_name = Table::Cluster.peers().find(fits);

    if by_id.as_ref().is_some_and(|peer| peer.name().is_none()) {
        Table::Cluster.remove(|peer| Some(peer) == by_name.as_ref());
    }
    by_id.or(by_name)
}

/// Returns the node with an id or a name, after adding it or what it lacks. Asks corosync for a missing name.
pub(crate) fn get_or_add(id: u32, name: Option<&str>) -> Option<Peer> {
    static KEYS: AtomicU64 = AtomicU64::new(0);
    if id == 0 && name.is_none() {
        return None;
    }
    create_tables();
    let name = name.map(str::to_owned).or_else(|| with_id(id)?.name()).or_else(|| node_name(id));
    let add = || Table::Cluster.add(&KEYS.fetch_add(1, Ordering::Relaxed).to_string());
    let peer = find(id, name.as_deref()).or_else(add)?;
    if id != 0 {
        peer.id.set(id);
    }

    if let Some(name) = name
        && peer.name().is_none()
    {
        peer.set_name(&name)?;
        if id != 0 {
            log!(Info, c"crm_get_peer", "Node {id} is now known as {name}");
            // the node was rebuilt with a new id
            Table::Cluster
                .remove(|other| ![0, id].contains(&other.id.get()) && other.is_named(&name) && !is_active(other));
        }
    }
    uuid_of(&peer);
    Some(peer)
}

/// Returns a node's id in the CIB, which is that in corosync. Stores it in the node.
fn uuid_of(node: &Node) -> *const c_char {
    let id = node.id.get();
    if node.uuid_ptr().is_null() && id != 0 && is_corosync() {
        node.complete_uuid(&id.to_string());
    }
    node.uuid_ptr()
}

fn is_active(node: &Node) -> bool {
    !node.is_remote() && node.is_active() && is_corosync()
}

/// Frees the inactive nodes with an id, or else with a name, and returns their number.
pub(crate) fn reap(id: u32, name: Option<&str>) -> usize {
    let is_meant =
        |peer: &Peer| if id == 0 { name.is_some_and(|name| peer.is_named(name)) } else { peer.id.get() == id };
    let count = Table::Cluster.remove(|peer| is_meant(peer) && !is_active(peer));
    if count > 0 {
        let plural = if count == 1 { "" } else { "s" };
        let name = name.map_or_default(|name| format!(" and/or uname={name}"));
        log!(Notice, c"reap_crm_member", "Purged {count} peer{plural} with id={id}{name} from the membership cache");
    }
    count
}

/// Creates the tables.
#[entry]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn crm_peer_init() {
    create_tables();
}

/// Frees the tables.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_peer_destroy() {
    destroy_tables();
}

/// Sets the callback for changes of nodes.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_set_status_callback(on_change: Option<OnChange>) {
    ON_CHANGE.with(|callback| *callback = on_change);
}

/// Returns a node, and adds it if it is new.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_get_peer(id: c_uint, name: Text) -> *mut Node {
    get_or_add(id, name.owned().as_deref()).map_or(null_mut(), |peer| peer.as_ptr())
}

/// Returns a known remote node, or else a node of the cluster.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_get_peer_full(id: c_uint, name: Text, flags: c_int) -> *mut Node {
    create_tables();
    let name = name.owned();
    let remote =
        if flags & IN_REMOTE == 0 { None } else { name.as_deref().and_then(|name| Table::Remote.lookup(name)) };
    let in_cluster = || if flags & IN_CLUSTER == 0 { None } else { get_or_add(id, name.as_deref()) };
    remote.or_else(in_cluster).map_or(null_mut(), |peer| peer.as_ptr())
}

/// Returns a node's id in the CIB, or null.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_peer_uuid(node: In<Node>) -> *const c_char {
    node.map_or(null(), uuid_of)
}

/// Returns the name of the node with an id in the CIB, or null.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_peer_uname(uuid: Text) -> *const c_char {
    let Some(wanted) = uuid.owned() else { return null() };
    if Table::Remote.lookup(&wanted).is_some() {
        return uuid.as_ptr();
    }
    let by_uuid = Table::Cluster.peers().find(|peer| peer.uuid().is_some_and(|own| own.eq_ignore_ascii_case(&wanted)));
    let by_id = || with_id(wanted.parse().ok()?).filter(|peer| !uuid_of(peer).is_null());
    by_uuid.or_else(by_id).map_or(null(), |peer| peer.name_ptr())
}

/// Sets an attribute to a node's id in the CIB.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn set_uuid(element: Option<live::Node>, name: Text, node: In<Node>) {
    let Some(node) = node else { return };
    uuid_of(node);
    crm_xml_add(element, name, node.uuid().as_deref().map(c_text).as_deref().into());
}

/// Returns whether a node of the cluster is a member with a process in the group.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_is_peer_active(node: In<Node>) -> gboolean {
    node.is_some_and(is_active).into()
}

/// Does the same for any node.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_is_corosync_peer_active(node: In<Node>) -> gboolean {
    node.is_some_and(Node::is_active).into()
}

/// Returns the number of active nodes.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_active_peers() -> c_uint {
    Table::Cluster.peers().filter(|peer| is_active(peer)).count() as c_uint
}

/// Frees inactive nodes.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn reap_crm_member(id: u32, name: Text) -> c_uint {
    reap(id, name.owned().as_deref()) as c_uint
}
