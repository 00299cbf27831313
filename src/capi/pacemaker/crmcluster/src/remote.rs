//! The remote nodes and guests in `crm_remote_peer_cache`.

use crate::{
    nodes::create_tables,
    peer::{LOST, MEMBER, Node, Peer, Table},
};
use capi_ffi::{Text, entry};
use core_peers::remote_nodes;
use std::{collections::HashSet, ffi::c_int, ptr::null_mut};
use sys_xml::live;

fn get_or_add(name: &str) -> Option<Peer> {
    Table::Remote.lookup(name).or_else(|| Table::Remote.add(name)?.set_name(name).cloned())
}

/// Returns a remote node, and adds it if it is new.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_remote_peer_get(name: Text) -> *mut Node {
    name.owned().and_then(|name| get_or_add(&name)).map_or(null_mut(), |peer| peer.as_ptr())
}

/// Frees a remote node.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_remote_peer_cache_remove(name: Text) {
    let unwanted = name.owned().and_then(|name| Table::Remote.lookup(&name));
    Table::Remote.remove(|peer| Some(peer) == unwanted.as_ref());
}

/// Returns the number of remote nodes.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_remote_peer_cache_size() -> c_int {
    Table::Remote.peers().count() as c_int
}

/// Makes the table hold the remote nodes of a CIB, with their states.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_remote_peer_cache_refresh(cib: Option<live::Node>) {
    create_tables();
    let cib = cib.and_then(live::Node::read);
    let mut names = HashSet::new();
    for found in cib.iter().flat_map(remote_nodes).filter(|found| names.insert(found.name.to_ascii_lowercase())) {
        if let (Some(peer), Some(is_member)) = (get_or_add(found.name), found.is_member) {
            peer.set_state(if is_member { MEMBER } else { LOST });
        }
    }
    Table::Remote.remove(|peer| !peer.uuid().is_some_and(|name| names.contains(&name.to_ascii_lowercase())));
}
