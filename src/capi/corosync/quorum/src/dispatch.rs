//! Delivers events to the caller's callbacks.

use crate::handle::{Connection, connection};
use crate::types::{Functions, NodelistV1, NotifyV0, QuorumV1};
use capi_ffi::{CRingId, Events, Frame};
use core_types::CsError;
use corosync_client::quorum::{Event, Membership};
use corosync_client::{Dispatch, EventSource};
use std::sync::Arc;

/// The events of this library.
struct QuorumEvents;

/// A list for a caller: its length and its node ids.
type List = (u32, *mut u32);

/// A caller's callback with its arguments.
#[derive(Clone, Copy)]
enum Call {
    V0 { notify: NotifyV0, quorate: u32, ring: u64, members: List },
    V1 { notify: QuorumV1, quorate: u32, ring: CRingId, members: List },
    Nodelist { notify: NodelistV1, ring: CRingId, members: List, joined: List, left: List },
}

impl Events for QuorumEvents {
    type Handle = Connection;
    type Call = Call;
    const CHECKS_MODE: bool = true;

    fn handle(handle: u64) -> Result<Arc<Connection>, CsError> {
        connection(handle)
    }

    fn connection(handle: &Connection) -> &corosync_client::Connection {
        handle.quorum.connection()
    }

    fn prepare(handle: &Connection, _: Dispatch, frame: &mut Frame, length: usize) -> Result<Option<Call>, CsError> {
        let event = handle.quorum.decode(frame.event(length))?;
        let mut room = frame.lists();
        let mut list = |nodes: &[u32]| Ok::<List, CsError>((nodes.len() as u32, room.add(nodes)?));
        let call = match (&handle.functions, event) {
            (
                &Functions::V0 { notify: Some(notify) },
                Some(Event::Quorum(Membership { is_quorate, ring, members })),
            ) => Some(Call::V0 { notify, quorate: is_quorate.into(), ring: ring.seq, members: list(&members)? }),
            (
                &Functions::V1 { quorum: Some(notify), .. },
                Some(Event::Quorum(Membership { is_quorate, ring, members })),
            ) => Some(Call::V1 { notify, quorate: is_quorate.into(), ring: ring.into(), members: list(&members)? }),
            (&Functions::V1 { nodelist: Some(notify), .. }, Some(Event::Nodelist { ring, members, joined, left })) => {
                let (members, joined, left) = (list(&members)?, list(&joined)?, list(&left)?);
                Some(Call::Nodelist { notify, ring: ring.into(), members, joined, left })
            }
            _ => None,
        };
        Ok(call)
    }

    unsafe fn call(handle: u64, call: &Call) {
        // SAFETY: the functions are callable until the handle is finalised, by the contract of quorum_initialize and
        // quorum_model_initialize. The lists live as long as the frame
        unsafe {
            match *call {
                Call::V0 { notify, quorate, ring, members } => notify(handle, quorate, ring, members.0, members.1),
                Call::V1 { notify, quorate, ring, members } => notify(handle, quorate, ring, members.0, members.1),
                Call::Nodelist { notify, ring, members, joined, left } => {
                    notify(handle, ring, members.0, members.1, joined.0, joined.1, left.0, left.1);
                }
            }
        }
    }
}

/// Calls the callbacks that were given at initialization for waiting events.
///
/// # Safety
/// Those functions are callable.
#[capi_ffi::symbol_version("COROSYNC_QUORUM_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn quorum_dispatch(handle: u64, flags: u32) -> u32 {
    // SAFETY: this function's contract, passed on
    unsafe { capi_ffi::dispatch::<QuorumEvents>(handle, flags) }
}
