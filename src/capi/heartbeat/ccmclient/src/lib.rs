//! libccmclient.so.1: the membership events of `ocf/oc_event.h`, which documents the functions.
//!
//! Counterpart: `ccmlib_eventapi.c` of Heartbeat 3.0.6. Tokens and cookies are handles in the form of pointers. No lock is held
//! during a callback, so it may call every function.

mod client;
mod membership;

use capi_ffi::{Handles, call, protect, set};
use client::{Callback, Client, Subscription};
use libc::{EINVAL, EMFILE};
use membership::{CNode, Delivery};
use std::ffi::{c_int, c_uint, c_void};
use std::{ptr::without_provenance_mut, sync::Arc};

/// `OC_EV_MEMB_CLASS`, the only class that has events.
const MEMBERSHIP_CLASS: c_uint = 2;
/// `OC_EV_CLASS_SHIFT`.
const CLASS_SHIFT: u32 = 22;
/// The result of `oc_ev_activate` if it does not connect.
const NOT_ACTIVATED: c_int = 1;
/// The result of `oc_ev_handle_event` without a connection.
const NOT_CONNECTED: c_int = -1;

static TOKENS: Handles<Client> = Handles::new();
/// The events that `oc_ev_callback_done` has not released.
static COOKIES: Handles<Delivery> = Handles::new();

/// Runs the body of a function. `None` and a panic become `EINVAL`.
fn entry(body: impl FnOnce() -> Option<c_int>) -> c_int {
    protect(body).flatten().unwrap_or(EINVAL)
}

fn find(token: *const c_int) -> Option<Arc<Client>> {
    TOKENS.get(token.addr() as u64).ok()
}

/// Creates a token.
///
/// # Safety
/// `token` is null or valid for a write.
#[unsafe(no_mangle)]
pub unsafe extern "C-unwind" fn oc_ev_register(token: *mut *mut c_int) -> c_int {
    entry(|| {
        let handle = (!token.is_null()).then(|| TOKENS.insert(Arc::default()))?;
        // SAFETY: this function's contract
        unsafe { set(token, without_provenance_mut(handle as usize)) };
        Some(0)
    })
}

/// Ends a token and closes its descriptor.
#[unsafe(no_mangle)]
pub extern "C-unwind" fn oc_ev_unregister(token: *mut c_int) -> c_int {
    entry(|| {
        *TOKENS.remove(token.addr() as u64).ok()?.subscription() = None;
        Some(0)
    })
}

/// Sets the function that gets the events of a class.
///
/// # Safety
/// `previous` is null or valid for a write. `callback` can be called until it is replaced.
#[unsafe(no_mangle)]
pub unsafe extern "C-unwind" fn oc_ev_set_callback(
    token: *const c_int,
    class: c_uint,
    callback: Callback,
    previous: *mut Callback,
) -> c_int {
    entry(|| {
        let client = find(token).filter(|_| class == MEMBERSHIP_CLASS)?;
        let replaced = client.subscription().get_or_insert_default().replace_callback(callback);
        // SAFETY: this function's contract
        unsafe { set(previous, replaced) };
        Some(0)
    })
}

/// Asks for memberships without quorum, too.
#[unsafe(no_mangle)]
pub extern "C-unwind" fn oc_ev_special(token: *const c_int, class: c_uint, _unused: c_int) {
    protect(|| {
        find(token).filter(|_| class == MEMBERSHIP_CLASS)?.subscription().as_mut().map(Subscription::include_inquorate)
    });
}

/// Connects to the daemon.
///
/// # Safety
/// `fd` is null or valid for a write.
#[unsafe(no_mangle)]
pub unsafe extern "C-unwind" fn oc_ev_activate(token: *const c_int, fd: *mut c_int) -> c_int {
    let connect = || {
        let client = find(token).filter(|_| !fd.is_null()).ok_or(EINVAL)?;
        client.subscription().as_mut().ok_or(EMFILE)?.connect().ok_or(NOT_ACTIVATED)
    };
    entry(|| {
        let result = connect();
        // SAFETY: this function's contract
        unsafe { set(fd, result.unwrap_or(-1)) };
        Some(result.err().unwrap_or(0))
    })
}

/// Calls the callback for each event that has arrived.
#[unsafe(no_mangle)]
pub extern "C-unwind" fn oc_ev_handle_event(token: *const c_int) -> c_int {
    entry(|| {
        let client = find(token)?;
        if !client.subscription().as_ref().is_some_and(Subscription::is_connected) {
            return Some(NOT_CONNECTED);
        }
        while let Some((callback, delivery)) = client.next_event() {
            let Some(callback) = callback else { continue };
            let event = MEMBERSHIP_CLASS << CLASS_SHIFT | delivery.kind() as u32;
            let (data, size) = delivery.data();
            let cookie = without_provenance_mut(COOKIES.insert(Arc::new(delivery)) as usize);
            // SAFETY: the contract of `oc_ev_set_callback`; the cookie keeps the data alive
            if call(|| unsafe { callback(event, cookie, size, data) }).is_none() {
                break;
            }
        }
        Some(0)
    })
}

/// Releases the data of an event.
#[unsafe(no_mangle)]
pub extern "C-unwind" fn oc_ev_callback_done(cookie: *mut c_void) -> c_int {
    entry(|| COOKIES.remove(cookie.addr() as u64).ok().map(|_| 0))
}

/// Returns 1 for the local node, and 0 for others.
///
/// # Safety
/// `node` is null or valid for reads.
#[unsafe(no_mangle)]
pub unsafe extern "C-unwind" fn oc_ev_is_my_nodeid(token: *const c_int, node: *const CNode) -> c_int {
    entry(|| {
        // SAFETY: this function's contract
        let id = unsafe { node.as_ref() }?.id;
        let own = find(token)?.subscription().as_ref().and_then(Subscription::own_id);
        Some((own == Some(id)).into())
    })
}
