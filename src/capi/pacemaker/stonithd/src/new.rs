//! Creates, connects and deletes `stonith_t` objects.

use crate::client::{Client, EINVAL, ENOTCONN};
use crate::types::{Functions, Stonith};
use crate::{agents, devices, fence, history, levels, metadata, registrations, validate};
use capi_ffi::pacemaker::{Owned, allocate, entry, log, results};
use capi_ffi::{Backlink, Handle, Out, Text};
use std::ffi::{CStr, c_int};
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

/// Creates a `stonith_t` and returns its client, or `None` if there is no memory. The object lives until [`delete`].
pub(crate) fn create() -> Option<Rc<Client>> {
    let st = allocate::<Stonith>();
    if st.is_null() {
        return None;
    }

    // SAFETY: the object is written below, and only `delete` frees it, which takes the link
    let client = Rc::new(Client::new(unsafe { Backlink::new(st) }));
    // SAFETY: allocated for this structure, and not shared yet
    unsafe { st.write(Stonith::new(TABLE, Rc::clone(&client))) };
    Some(client)
}

/// Disconnects if necessary, removes all callbacks and frees a client's `stonith_t`.
pub(crate) fn delete(client: &Client) {
    if client.is_connected() {
        if cfg!(pacemaker_3) {
            // so that no callback learns about the disconnection
            client.notifications.clear();
        }
        client.disconnect();
    }

    client.detach();
    // SAFETY: null or from `create`; the link yields it once, and Rust code has no other way to the object
    drop(unsafe { Owned::from_raw(client.handle.take()) });
}

/// Connects and registers as `name`. With a null `fd`, the main loop handles events; otherwise `fd` receives the
/// descriptor. Returns 0 or a negative errno.
#[entry(on_panic = ENOTCONN)]
unsafe extern "C-unwind" fn connect(st: Handle<Stonith>, name: Text, fd: Out<c_int>) -> c_int {
    let Some(client) = st.state() else { return EINVAL };
    client.connect(name.decoded().as_deref(), fd).err().unwrap_or(0)
}

/// Closes the connection and returns 0. Registered callbacks stay.
#[entry(on_panic = EINVAL)]
unsafe extern "C-unwind" fn disconnect(st: Handle<Stonith>) -> c_int {
    let Some(client) = st.state() else { return EINVAL };
    client.disconnect();
    0
}

/// Does [`delete`], and returns 0.
#[entry(on_panic = EINVAL)]
unsafe extern "C-unwind" fn free(st: Handle<Stonith>) -> c_int {
    let Some(client) = st.state() else { return EINVAL };
    delete(&client);
    0
}

/// Creates an object for a connection to this host's fencer.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith_api_new() -> *mut Stonith {
    create().map_or(null_mut(), |client| client.handle.as_ptr())
}

/// Disconnects and frees the object, with the function in its table.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith_api_delete(st: Handle<Stonith>) {
    let Some(client) = st.state() else { return };
    if let Some(Some(free)) = client.handle.get(|st| Some(st.functions.as_ref()?.free)) {
        // SAFETY: the backlink leads to a living object; a caller's replacement takes the same arguments
        unsafe { free(Handle::from_ptr(client.handle.as_ptr())) };
    }
}

/// Connects with the main loop. Tries it this many times, with pauses. Returns the result of the last attempt.
#[entry(on_panic = ENOTCONN)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith_api_connect_retry(st: Handle<Stonith>, name: Text, attempts: c_int) -> c_int {
    const FUNCTION: &CStr = c"stonith_api_connect_retry";
    let Some(client) = st.state() else { return EINVAL };
    let Some(Some(connect)) = client.handle.get(|st| Some(st.functions.as_ref()?.connect)) else { return EINVAL };

    let mut code = EINVAL;
    for attempt in 1..=attempts {
        // SAFETY: a backlink is null or leads to a living object; a caller's replacement takes the same arguments
        code = unsafe { connect(Handle::from_ptr(client.handle.as_ptr()), name, None) };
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
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith_dispatch(st: Handle<Stonith>) -> bool {
    st.state().is_some_and(|client| client.dispatch())
}
