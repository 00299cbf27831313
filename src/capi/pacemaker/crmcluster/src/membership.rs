//! Carries changes of the group over to the public nodes. [`Members`] logs them, and notices that this process was evicted.

use crate::{
    connection,
    foreign::{self, GroupName, Handle},
    identity::{local_id, log_line},
    nodes,
    peer::{LOST, MEMBER, Peer},
    process_wide::ProcessWide,
};
use capi_ffi::{In, entry, log};
use core_corosync_messages::cpg::Address;
use core_peers::{Change, Host, Members};
use core_types::text::from_bytes;
use glib_sys::gboolean;
use std::{
    process,
    sync::atomic::{AtomicBool, Ordering},
};

/// Seconds for which a node may be in the group while the program thinks that it is lost. The program's own news may be newer.
const DOUBT_MAX: libc::time_t = 60;

/// Whether states follow the group, and lost nodes are freed.
static FOLLOWS_GROUP: AtomicBool = AtomicBool::new(true);
static MEMBERS: ProcessWide<Option<Members>> = ProcessWide::new(None);

/// `struct cpg_address`.
#[repr(C)]
#[derive(Debug)]
pub(crate) struct Process {
    node: u32,
    pid: u32,
    reason: u32,
}

/// Converts one of libcpg's lists.
///
/// # Safety
/// `list` has `count` entries.
unsafe fn addresses(list: *const Process, count: usize) -> Vec<Address> {
    // SAFETY: the index is below `count`, so an empty list may be null
    let entries = (0..count).map(|index| unsafe { &*list.add(index) });
    entries.map(|process| Address::new(process.node, process.pid, process.reason)).collect()
}

fn name_of(node: u32) -> Option<String> {
    nodes::with_id(node)?.name()
}

/// Returns a group in which only this process is known.
fn alone_in(group: &GroupName, node: u32) -> Members {
    let name = group.value.iter().take(group.length as usize).copied().take_while(|byte| *byte != 0);
    let own = Host { node, name: name_of(node).unwrap_or_default().into() };
    Members::new(&from_bytes(&name.collect::<Vec<_>>()), own, process::id())
}

/// Records that this process has joined a group.
pub(crate) fn begin(group: &GroupName, node: u32) {
    confirm(node);
    let members = alone_in(group, node);
    members.describe_own_join().into_iter().for_each(log_line);
    MEMBERS.with(|current| *current = Some(members));
}

/// Records that a node has a process in the group.
fn confirm(node: u32) -> Option<()> {
    let peer = nodes::get_or_add(node, None)?;
    if !peer.is_in_group() {
        peer.set_in_group(true)?;
        if FOLLOWS_GROUP.load(Ordering::Relaxed) {
            peer.set_state(MEMBER)?;
        }
    }
    if peer.state().is_some() && !peer.has_state(MEMBER) {
        doubt_loss(&peer);
    }
    Some(())
}

/// Makes a lost node a member if it has been in the group for too long.
fn doubt_loss(peer: &Peer) {
    let now = foreign::time(None);
    match peer.lost_since.get() {
        0 => peer.lost_since.set(now),
        since if now.saturating_sub(since) > DOUBT_MAX => {
            let id = peer.id.get();
            log!(Warning, c"pcmk_cpg_membership", "Node {id} is member of the group but was believed offline");
            peer.set_state(MEMBER);
        }
        _ => {}
    }
}

/// Records that a node's last process has left the group.
fn lose(node: u32) -> Option<()> {
    let peer = nodes::with_id(node).filter(|peer| peer.is_in_group())?;
    peer.set_in_group(false)?;
    if FOLLOWS_GROUP.load(Ordering::Relaxed) && !peer.has_state(LOST) {
        nodes::reap(node, peer.set_state(LOST)?.name().as_deref());
    }
    Some(())
}

/// Sets whether states follow the group.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_set_autoreap(follows_group: gboolean) {
    FOLLOWS_GROUP.store(follows_group != 0, Ordering::Relaxed);
}

/// Handles a change of the group.
///
/// # Safety
/// The lists are those that libcpg has passed to the caller.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_cpg_membership(
    handle: Handle,
    group: In<GroupName>,
    members: *const Process,
    member_count: usize,
    left: *const Process,
    left_count: usize,
    joined: *const Process,
    joined_count: usize,
) {
    let Some(&group) = group else { return };
    // SAFETY: `cpg_confchg_fn_t` in corosync/cpg.h: each list has the length that follows it
    let [members, left, joined] =
        unsafe { [addresses(members, member_count), addresses(left, left_count), addresses(joined, joined_count)] };
    let own = local_id(handle).unwrap_or(0);
    for process in left.iter().filter(|process| members.iter().all(|member| member.nodeid != process.nodeid)) {
        lose(process.nodeid);
    }
    for member in members.iter().filter(|member| member.nodeid != own || member.pid == process::id()) {
        confirm(member.nodeid);
    }
    let change = Change { members: &members, left: &left, joined: &joined };
    let (lines, is_in) =
        MEMBERS.with(|known| known.get_or_insert_with(|| alone_in(&group, own)).change(change, &name_of));
    lines.into_iter().for_each(log_line);
    if !is_in {
        connection::evict(handle);
    }
}
