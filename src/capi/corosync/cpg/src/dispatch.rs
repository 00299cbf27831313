//! Delivers events to the caller's callbacks.

use crate::handle::{Connection, connection};
use crate::types::{ConfchgFn, CpgAddress, CpgName, CpgRingId, DeliverFn, TotemConfchgFn};
use capi_ffi::{Events, Frame};
use core_corosync_messages::cpg::Address;
use core_types::CsError;
use corosync_client::cpg::{Bytes, Event};
use corosync_client::{Dispatch, EventSource};
use std::ffi::c_void;
use std::sync::Arc;

/// The events of this library.
struct CpgEvents;

/// A list for a caller.
type List = (*const CpgAddress, usize);

/// A caller's callback with its arguments.
#[derive(Clone, Copy)]
enum Call {
    Deliver { function: DeliverFn, group: CpgName, nodeid: u32, pid: u32, bytes: *mut c_void, length: usize },
    Change { function: ConfchgFn, group: CpgName, members: List, left: List, joined: List },
    Totem { function: TotemConfchgFn, ring: CpgRingId, members: *const u32, count: u32 },
}

/// Converts the members of a group to `struct cpg_address`.
fn c_addresses(list: &[Address]) -> Vec<CpgAddress> {
    list.iter().map(CpgAddress::from).collect()
}

impl Events for CpgEvents {
    type Handle = Connection;
    type Call = Call;

    fn handle(handle: u64) -> Result<Arc<Connection>, CsError> {
        connection(handle)
    }

    fn connection(handle: &Connection) -> &corosync_client::Connection {
        handle.cpg.connection()
    }

    fn prepare(handle: &Connection, _: Dispatch, frame: &mut Frame, length: usize) -> Result<Option<Call>, CsError> {
        let functions = &handle.callbacks;
        let call = match handle.cpg.decode(frame.event(length))? {
            Some(Event::Message { group, nodeid, pid, bytes }) => {
                let (group, length) = (CpgName::from(&group), bytes.len());
                let bytes = match bytes {
                    Bytes::Received(bytes) => bytes.as_mut_ptr().cast(),
                    Bytes::Assembled(bytes) => frame.store_message(bytes).cast(),
                };
                functions.deliver.map(|function| Call::Deliver { function, group, nodeid, pid, bytes, length })
            }
            Some(Event::Change { group, members, left, joined }) => {
                let mut room = frame.lists();
                let mut list = |list: &[Address]| Ok((room.add(&c_addresses(list))?.cast_const(), list.len()));
                let (group, members, left, joined) =
                    (CpgName::from(&group), list(&members)?, list(&left)?, list(&joined)?);
                functions.confchg.map(|function| Call::Change { function, group, members, left, joined })
            }
            Some(Event::Ring { ring, members }) => {
                let ring = CpgRingId { nodeid: ring.representative.0, seq: ring.seq };
                let (members, count) = (frame.lists().add(&members)?.cast_const(), members.len() as u32);
                functions.totem_confchg.map(|function| Call::Totem { function, ring, members, count })
            }
            None => None,
        };
        Ok(call)
    }

    unsafe fn call(handle: u64, call: &Call) {
        // SAFETY: the functions are callable until the handle is finalised, by cpg_initialize's contract. Messages, which
        // callbacks may change in place, and lists live as long as the frame
        unsafe {
            match *call {
                Call::Deliver { function, ref group, nodeid, pid, bytes, length } => {
                    function(handle, group, nodeid, pid, bytes, length);
                }
                Call::Change { function, ref group, members, left, joined } => {
                    function(handle, group, members.0, members.1, left.0, left.1, joined.0, joined.1);
                }
                Call::Totem { function, ring, members, count } => function(handle, ring, count, members),
            }
        }
    }
}

/// Calls the callbacks given to `cpg_initialize` for waiting events.
///
/// # Safety
/// The functions given to `cpg_initialize` are callable.
#[capi_ffi::symbol_version("COROSYNC_CPG_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cpg_dispatch(handle: u64, flags: u32) -> u32 {
    // SAFETY: this function's contract, passed on
    unsafe { capi_ffi::dispatch::<CpgEvents>(handle, flags) }
}
