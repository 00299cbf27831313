//! Creates, connects and deletes `stonith_t` objects.

use crate::client::{Client, EINVAL, ENOTCONN};
use crate::types::{Functions, Stonith, state};
use crate::{agents, devices, fence, history, levels, metadata, registrations, validate};
use capi_ffi::pacemaker::{allocate, entry, log, results, text};
use std::cell::Cell;
use std::ffi::{CStr, c_char, c_int};
use std::ptr::null_mut;
use std::rc::Rc;
use std::time::Duration;

/// Pause between attempts to connect.
const RETRY_DELAY: Duration = Duration::from_secs(2);

/// The function table of new `stonith_t` objects.
const TABLE: Functions = Functions {
    free,
    connect,
    disconnect,
    remove_device: devices::remove_device,
    register_device: devices::register_device,
    remove_level: levels::remove_level,
    register_level: levels::register_level,
    metadata: metadata::metadata,
    list_agents: agents::list_agents,
    list: devices::list,
    monitor: devices::monitor,
    status: devices::status,
    query: devices::query,
    fence: fence::fence,
    confirm: fence::confirm,
    history: history::history,
    register_notification: registrations::register_notification,
    remove_notification: registrations::remove_notification,
    register_callback: registrations::register_callback,
    remove_callback: registrations::remove_callback,
    remove_level_full: levels::remove_level_full,
    register_level_full: levels::register_level_full,
    validate: validate::validate,
    fence_with_delay: fence::fence_with_delay,
};

/// Connects and registers as `name`. With a null `fd`, the main loop handles events; otherwise `fd` receives the
/// descriptor. Returns 0 or a negative errno.
///
/// # Safety
/// `st` is null or of this library. `name` is null or a string. `fd` is null or valid for a write.
#[entry(on_panic = ENOTCONN)]
pub(crate) unsafe extern "C-unwind" fn connect(st: *mut Stonith, name: *const c_char, fd: *mut c_int) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe {
        let (Some(client), name) = (Client::of(st), text(name)) else { return EINVAL };
        client.connect(name.as_deref(), fd).err().unwrap_or(0)
    }
}

/// Closes the connection and returns 0. Registered callbacks stay.
///
/// # Safety
/// `st` is null or of this library.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn disconnect(st: *mut Stonith) -> c_int {
    // SAFETY: the caller's contract, passed on
    let Some(client) = (unsafe { Client::of(st) }) else { return EINVAL };
    client.disconnect();
    0
}

/// Disconnects if necessary, removes all callbacks and frees the `stonith_t`.
///
/// # Safety
/// `st` is null or of this library. It is not used any more.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn free(st: *mut Stonith) -> c_int {
    // SAFETY: the caller's contract, passed on
    let Some(client) = (unsafe { Client::of(st) }) else { return EINVAL };
    if client.is_connected() {
        if cfg!(pacemaker_3) {
            // so that no callback learns about the disconnection
            client.notifications.clear();
        }
        client.disconnect();
    }
    client.detach();
    // SAFETY: created by `stonith_api_new()`, and not used any more
    unsafe {
        drop(Box::from_raw((*st).functions));
        drop(Rc::from_raw((*st).client.cast::<Client>()));
        libc::free(st.cast());
    }
    0
}

/// Creates an object for a connection to this host's fencer.
///
/// # Safety
/// As every function of this library, only one thread at a time may call this.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn stonith_api_new() -> *mut Stonith {
    let st = allocate::<Stonith>();
    if !st.is_null() {
        let new = Stonith {
            state: Cell::new(state::DISCONNECTED),
            call_id: Cell::new(1),
            #[cfg(not(pacemaker_3))]
            call_timeout: Cell::new(0),
            client: Rc::into_raw(Rc::new(Client::new(st))).cast(),
            functions: Box::into_raw(Box::new(TABLE)),
        };
        // SAFETY: allocated for this structure, and not shared yet
        unsafe { st.write(new) };
    }
    st
}

/// Disconnects and frees the object, with the function in its table.
///
/// # Safety
/// `st` is null or of this library. It is not used any more.
#[entry]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn stonith_api_delete(st: *mut Stonith) {
    // SAFETY: null or of this library, by the caller's contract
    if let Some(functions) = unsafe { st.as_ref().and_then(|st| st.functions.as_ref()) } {
        let free = functions.free;
        // SAFETY: the same
        unsafe { free(st) };
    }
}

/// Connects with the main loop. Tries it this many times, with pauses. Returns the result of the last attempt.
///
/// # Safety
/// `st` is null or of this library; `name` is null or a string.
#[entry(on_panic = ENOTCONN)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith_api_connect_retry(st: *mut Stonith, name: *const c_char, attempts: c_int) -> c_int {
    const FUNCTION: &CStr = c"stonith_api_connect_retry";
    // SAFETY: null or of this library, by the caller's contract
    let functions = unsafe { st.as_ref().and_then(|st| st.functions.as_ref()) };
    let Some(connect) = functions.map(|functions| functions.connect) else { return EINVAL };
    let mut code = EINVAL;
    for attempt in 1..=attempts {
        // SAFETY: the caller's contract, passed on
        code = unsafe { connect(st, name, null_mut()) };
        if code == 0 {
            return 0;
        }
        if attempt < attempts {
            let reason = results::describe(code);
            log!(
                Notice,
                FUNCTION,
                "Fencer connection attempt {attempt} of {attempts} failed (retrying in 2s): {reason} | rc={code}"
            );
            std::thread::sleep(RETRY_DELAY);
        }
    }
    log!(Notice, FUNCTION, "Could not connect to fencer: {} | rc={code}", results::describe(code));
    code
}

/// Handles all waiting events, for callers without a main loop. Returns whether the connection is still open.
///
/// # Safety
/// `st` is null or of this library.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith_dispatch(st: *mut Stonith) -> bool {
    // SAFETY: the caller's contract, passed on
    unsafe { Client::of(st) }.is_some_and(|client| client.dispatch())
}
