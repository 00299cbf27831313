//! Delivers events to the caller's callbacks.

use crate::handle::{Connection, connection};
use crate::types::{ConfchgFn, CpgAddress, CpgName, CpgRingId, DeliverFn, TotemConfchgFn};
use capi_ffi::{Events, Frame};
use core_cpg::wire::{Address, GroupName};
use core_types::{CsError, RingId};
use std::ffi::c_void;
use std::os::fd::RawFd;
use std::sync::Arc;
use sys_corosync::cpg::{Bytes, Event};
use sys_corosync::{Dispatch, Flow};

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

/// A membership change whose lists are not in the caller's frame yet.
enum Change {
    Group { group: GroupName, lists: [Vec<CpgAddress>; 3] },
    Totem { ring: RingId, members: Vec<u32> },
}

/// Converts the members of a group to `struct cpg_address`.
fn c_addresses(list: &[Address]) -> Vec<CpgAddress> {
    list.iter().map(CpgAddress::from).collect()
}

impl Events for CpgEvents {
    type Connection = Connection;
    type Call = Call;

    /// Returns the dispatch mode. Unknown numbers block, as in the reference.
    fn dispatch_mode(number: u32) -> Result<Dispatch, CsError> {
        Ok(Dispatch::from_number(number).unwrap_or(Dispatch::Blocking))
    }

    fn connection(handle: u64) -> Result<Arc<Connection>, CsError> {
        connection(handle)
    }

    fn event_fds(connection: &Connection) -> [RawFd; 2] {
        connection.cpg.event_fds()
    }

    fn take_event(
        connection: &Connection,
        flags: Dispatch,
        frame: &mut Frame,
    ) -> Result<(Option<Flow>, Option<Call>), CsError> {
        let functions = &connection.callbacks;
        let (mut message, mut assembled, mut change) = (None, None, None);
        let flow = connection.cpg.dispatch_next(flags, frame.event(), |event| match event {
            Some(Event::Message { group, nodeid, pid, bytes }) => {
                let (bytes, length) = match bytes {
                    Bytes::Received(bytes) => (bytes.as_mut_ptr(), bytes.len()),
                    Bytes::Assembled(bytes) => (std::ptr::null_mut(), assembled.insert(bytes).len()),
                };
                message = Some((CpgName::from(&group), nodeid, pid, bytes, length));
            }
            Some(Event::Change { group, members, left, joined }) => {
                change = Some(Change::Group { group, lists: [members, left, joined].map(c_addresses) });
            }
            Some(Event::Totem { ring, members }) => change = Some(Change::Totem { ring, members: members.to_vec() }),
            None => {}
        })?;
        let call = match (message, change) {
            (Some((group, nodeid, pid, bytes, length)), _) => functions.deliver.map(|function| {
                let bytes = assembled.map_or(bytes, |assembled| frame.store_message(assembled)).cast();
                Call::Deliver { function, group, nodeid, pid, bytes, length }
            }),
            (_, Some(Change::Group { group, lists })) => {
                let mut room = frame.lists();
                let [members, left, joined] = lists.map(|list| Ok((room.add(&list)?.cast_const(), list.len())));
                let (group, members, left, joined) = (CpgName::from(&group), members?, left?, joined?);
                functions.confchg.map(|function| Call::Change { function, group, members, left, joined })
            }
            (_, Some(Change::Totem { ring, members })) => {
                let ring = CpgRingId { nodeid: ring.representative.0, seq: ring.seq };
                let (members, count) = (frame.lists().add(&members)?.cast_const(), members.len() as u32);
                functions.totem_confchg.map(|function| Call::Totem { function, ring, members, count })
            }
            _ => None,
        };
        Ok((flow, call))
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

capi_ffi::export_dispatch! {
    version "COROSYNC_CPG_1.0";
    /// Calls the callbacks given to `cpg_initialize` for waiting events.
    ///
    /// # Safety
    /// The functions given to `cpg_initialize` are callable.
    fn cpg_dispatch for CpgEvents;
}
