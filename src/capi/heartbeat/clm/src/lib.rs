//! libclm.so.1: CCM's memberships through the interface of AIS A.01.01. `saf/ais_membership.h` documents the functions.
//!
//! Counterpart: `ccmlib_clm.c` of Heartbeat 3.0.6. libSaClm has functions with the same names, but another ABI.

mod session;
mod tracking;
mod types;

use capi_ffi::{Handles, call, protect, set_required};
use core_heartbeat_messages::client::ccm::Snapshot;
use session::Session;
use std::ffi::{c_int, c_longlong, c_uint, c_ulong};
use std::{ptr::NonNull, sync::Arc};
use tracking::{Listener, Scope};
use types::{CCallbacks, CNode, CNotification, CVersion, Error, OK};

static SESSIONS: Handles<Session> = Handles::new();

/// Runs the body of a function and returns its `SaErrorT`.
fn entry(body: impl FnOnce() -> Result<(), Error>) -> c_uint {
    protect(body).unwrap_or(Err(Error::Library)).map_or_else(|error| error as c_uint, |()| OK)
}

fn find(handle: Option<&c_ulong>) -> Result<Arc<Session>, Error> {
    handle.and_then(|handle| SESSIONS.get(*handle).ok()).ok_or(Error::BadHandle)
}

/// Describes a member, or a node that has just left.
fn describe(snapshot: &Snapshot, id: c_ulong) -> Result<CNode, Error> {
    let found = Scope::Changes.select(snapshot).find(|(node, _)| c_ulong::from(node.id) == id);
    found.map(|(node, change)| CNode::new(node, change)).ok_or(Error::InvalidParam)
}

/// Connects to the daemon.
///
/// # Safety
/// Pointers are null or valid. The callbacks can be called until the handle ends.
#[unsafe(no_mangle)]
pub unsafe extern "C-unwind" fn saClmInitialize(
    handle: *mut c_ulong,
    callbacks: *const CCallbacks,
    _version: *const CVersion,
) -> c_uint {
    entry(|| {
        let handle = NonNull::new(handle).ok_or(Error::InvalidParam)?;
        // SAFETY: this function's contract
        let session = Session::open(unsafe { callbacks.as_ref() }.copied().unwrap_or_default())?;
        // SAFETY: this function's contract
        unsafe { handle.write(SESSIONS.insert(Arc::new(session))) };
        Ok(())
    })
}

/// Returns the descriptor on which to wait.
///
/// # Safety
/// Pointers are null or valid.
#[unsafe(no_mangle)]
pub unsafe extern "C-unwind" fn saClmSelectionObjectGet(handle: *const c_ulong, fd: *mut c_int) -> c_uint {
    // SAFETY: this function's contract
    entry(|| unsafe { set_required(fd, find(handle.as_ref())?.descriptor()) }.map_err(|_| Error::InvalidParam))
}

/// Reports the changes that have arrived.
///
/// # Safety
/// `handle` is null or valid.
#[unsafe(no_mangle)]
pub unsafe extern "C-unwind" fn saClmDispatch(handle: *const c_ulong, _flags: c_uint) -> c_uint {
    // SAFETY: this function's contract
    entry(|| find(unsafe { handle.as_ref() })?.dispatch())
}

/// Ends a handle.
///
/// # Safety
/// `handle` is null or valid.
#[unsafe(no_mangle)]
pub unsafe extern "C-unwind" fn saClmFinalize(handle: *mut c_ulong) -> c_uint {
    entry(|| {
        // SAFETY: this function's contract
        let session = unsafe { handle.as_ref() }.and_then(|handle| SESSIONS.remove(*handle).ok());
        // The caller may be a callback, after which no other one must follow.
        session.ok_or(Error::BadHandle)?.stop_tracking();
        Ok(())
    })
}

/// Reports the membership now, at each change, or both.
///
/// # Safety
/// `handle` is null or valid. `buffer` is null, or has room for `capacity` items until the tracking ends.
#[unsafe(no_mangle)]
pub unsafe extern "C-unwind" fn saClmClusterTrackStart(
    handle: *const c_ulong,
    flags: u8,
    buffer: *mut CNotification,
    capacity: c_ulong,
) -> c_uint {
    entry(|| {
        // SAFETY: this function's contract
        let session = find(unsafe { handle.as_ref() })?;
        let callback = session.callbacks().track.ok_or(Error::Init)?;
        if buffer.is_null() && capacity > 0 {
            return Err(Error::InvalidParam);
        }
        // SAFETY: the contracts of this function and of `saClmInitialize`
        session.start_tracking(flags, unsafe { Listener::new(callback, buffer, capacity) })
    })
}

/// Ends the tracking.
///
/// # Safety
/// `handle` is null or valid.
#[unsafe(no_mangle)]
pub unsafe extern "C-unwind" fn saClmClusterTrackStop(handle: *const c_ulong) -> c_uint {
    // SAFETY: this function's contract
    entry(|| find(unsafe { handle.as_ref() }).map(|session| session.stop_tracking()))
}

/// Describes a node.
///
/// # Safety
/// `node` is null or valid for a write.
#[unsafe(no_mangle)]
pub unsafe extern "C-unwind" fn saClmClusterNodeGet(id: c_ulong, timeout: c_longlong, node: *mut CNode) -> c_uint {
    entry(|| {
        let node = NonNull::new(node).ok_or(Error::InvalidParam)?;
        let snapshot = session::latest().filter(|_| timeout != 0).ok_or(Error::Timeout)?;
        // SAFETY: this function's contract
        unsafe { node.write(describe(&snapshot, id)?) };
        Ok(())
    })
}

/// Describes a node to the callback, before it returns.
///
/// # Safety
/// Pointers are null or valid.
#[unsafe(no_mangle)]
pub unsafe extern "C-unwind" fn saClmClusterNodeGetAsync(
    handle: *const c_ulong,
    invocation: c_int,
    id: c_ulong,
    node: *mut CNode,
) -> c_uint {
    entry(|| {
        // SAFETY: this function's contract
        let session = find(unsafe { handle.as_ref() })?;
        let node = NonNull::new(node).ok_or(Error::InvalidParam)?;
        let (callback, snapshot) = session.callbacks().node_get.zip(session.snapshot()).ok_or(Error::Init)?;
        // SAFETY: this function's contract
        unsafe { node.write(describe(&snapshot, id)?) };
        // SAFETY: the contract of `saClmInitialize`
        call(|| unsafe { callback(invocation, node.as_ptr(), OK) });
        Ok(())
    })
}
