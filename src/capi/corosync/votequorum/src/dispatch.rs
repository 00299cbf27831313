//! Delivers events to the caller's callbacks.

use crate::handle::{Connection, connection};
use crate::types::{ExpectedVotesNotify, ExtraInfoNotify, NodelistNotify, QuorumNotify};
use capi_ffi::{CRingId, Events, Frame};
use core_corosync_messages::votequorum::ipc::ListedNode;
use core_types::CsError;
use corosync_client::votequorum::Event;
use corosync_client::{Dispatch, EventSource};
use std::sync::Arc;

/// The events of this library.
struct VotequorumEvents;

/// A caller's callback with its arguments.
#[derive(Clone, Copy)]
enum Call {
    Quorum { notify: QuorumNotify, context: u64, quorate: u32, nodes: *mut ListedNode, count: u32 },
    Nodelist { notify: NodelistNotify, context: u64, ring: CRingId, members: *mut u32, count: u32 },
    ExpectedVotes { notify: ExpectedVotesNotify, context: u64, votes: u32 },
    ExtraInfo { notify: ExtraInfoNotify, context: u64, nodeid: u32, info: *mut u8, length: u32 },
}

impl Events for VotequorumEvents {
    type Handle = Connection;
    type Call = Call;
    const CHECKS_MODE: bool = true;

    fn handle(handle: u64) -> Result<Arc<Connection>, CsError> {
        connection(handle)
    }

    fn connection(handle: &Connection) -> &corosync_client::Connection {
        handle.votequorum.connection()
    }

    fn prepare(handle: &Connection, _: Dispatch, frame: &mut Frame, length: usize) -> Result<Option<Call>, CsError> {
        let functions = &handle.callbacks;
        let call = match handle.votequorum.decode(frame.event(length))? {
            Some(Event::Quorum { context, is_quorate, nodes }) => {
                let (count, nodes) = (nodes.len() as u32, frame.lists().add(&nodes)?);
                functions.quorum.map(|notify| Call::Quorum {
                    notify,
                    context,
                    quorate: is_quorate.into(),
                    nodes,
                    count,
                })
            }
            Some(Event::Nodelist { context, ring, members }) => {
                let (ring, count, members) = (ring.into(), members.len() as u32, frame.lists().add(&members)?);
                functions.nodelist.map(|notify| Call::Nodelist { notify, context, ring, members, count })
            }
            Some(Event::ExpectedVotes { context, votes }) => {
                functions.expected_votes.map(|notify| Call::ExpectedVotes { notify, context, votes })
            }
            Some(Event::ExtraInfo { context, nodeid, info }) => {
                let (length, info) = (info.len() as u32, frame.lists().add(&info)?);
                functions.extra_info.map(|notify| Call::ExtraInfo { notify, context, nodeid, info, length })
            }
            None => None,
        };
        Ok(call)
    }

    unsafe fn call(handle: u64, call: &Call) {
        // SAFETY: the functions are callable until the handle is finalised, by votequorum_initialize's contract. The lists live
        // as long as the frame
        unsafe {
            match *call {
                Call::Quorum { notify, context, quorate, nodes, count } => {
                    notify(handle, context, quorate, count, nodes);
                }
                Call::Nodelist { notify, context, ring, members, count } => {
                    notify(handle, context, ring, count, members);
                }
                Call::ExpectedVotes { notify, context, votes } => notify(handle, context, votes),
                Call::ExtraInfo { notify, context, nodeid, info, length } => {
                    notify(handle, context, nodeid, length, info.cast());
                }
            }
        }
    }
}

/// Calls the callbacks given to `votequorum_initialize` for waiting events.
///
/// # Safety
/// Those functions are callable.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_VOTEQUORUM_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn votequorum_dispatch(handle: u64, flags: u32) -> u32 {
    // SAFETY: this function's contract, passed on
    unsafe { capi_ffi::dispatch::<VotequorumEvents>(handle, flags) }
}
