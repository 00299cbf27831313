//! Creates, polls and deletes `lrmd_t` objects.

use crate::connection::{Connection, EINVAL, ENOTCONN, Transport};
use crate::local::Local;
use crate::remote::Remote;
use crate::types::{Lrmd, ProxyCallback};
use crate::{foreign, operations, xml};
use capi_ffi::pacemaker::{Owned, allocate, entry, log};
use capi_ffi::{Backlink, Handle, Out, Text};
use core_messages::executor::RELAY;
use std::ffi::{CString, c_int, c_void};
use std::ptr::null_mut;
use std::rc::Rc;
use sys_xml::live::Node;

/// Creates a disconnected `lrmd_t`. Returns null if there is no memory.
fn new_handle(remote_name: Option<CString>, transport: Rc<dyn Transport>) -> *mut Lrmd {
    let lrmd = allocate::<Lrmd>();
    if lrmd.is_null() {
        return lrmd;
    }

    // SAFETY: the object is written below, and only `lrmd_api_delete()` frees it, which takes the link
    let handle = unsafe { Backlink::new(lrmd) };
    let new = Lrmd::new(operations::TABLE, Rc::new(Connection::new(handle, remote_name, transport)));
    // SAFETY: allocated for this structure, and not shared yet
    unsafe { lrmd.write(new) };
    lrmd
}

/// Creates a disconnected `lrmd_t`, which is local if both names are null. One null name defaults to the other, and port 0 to
/// the default port.
fn new_handle_for(name: Text, server: Text, port: c_int) -> *mut Lrmd {
    let Some(host) = server.get().or(name.get()) else { return new_handle(None, Rc::new(Local::default())) };

    let name = name.get().unwrap_or(host);
    let port = if port == 0 { foreign::crm_default_remote_port() } else { port };
    new_handle(Some(name.to_owned()), Rc::new(Remote::new(host.to_owned(), port)))
}

/// Creates a connection to an executor. Returns a standard result code.
#[entry(on_panic = libc::ENOMEM, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd__new(api: Out<*mut Lrmd>, name: Text, server: Text, port: c_int) -> c_int {
    let Some(api) = api else { return libc::EINVAL };
    let lrmd = api.write(new_handle_for(name, server, port));
    if lrmd.is_null() { libc::ENOMEM } else { 0 }
}

/// Creates a connection to this host's executor.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_api_new() -> *mut Lrmd {
    new_handle_for(Text::NULL, Text::NULL, 0)
}

/// Creates a connection to a remote node's executor.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_remote_api_new(name: Text, server: Text, port: c_int) -> *mut Lrmd {
    new_handle_for(name, server, port)
}

/// Disconnects, which is reported with an event, and frees the object.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_api_delete(lrmd: Handle<Lrmd>) {
    let Some(connection) = lrmd.state() else { return };
    connection.disconnect();
    // SAFETY: null or from `new_handle`; the link yields it once, and the caller gives it up
    drop(unsafe { Owned::from_raw(connection.handle.take()) });
}

/// Returns whether an event is waiting, for callers without a main loop.
#[entry(on_panic = ENOTCONN)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_poll(lrmd: Handle<Lrmd>, _timeout: c_int) -> c_int {
    lrmd.state().map_or(ENOTCONN, |connection| connection.poll())
}

/// Handles all waiting events, for callers without a main loop. Returns whether the connection is still open.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_dispatch(lrmd: Handle<Lrmd>) -> bool {
    let Some(connection) = lrmd.state() else { return false };
    connection.dispatch();

    let is_connected = connection.is_connected();
    if !is_connected {
        log!(Error, c"lrmd_dispatch", "Connection closed");
    }
    is_connected
}

/// Sets the callback for messages of a remote node's clients.
#[entry(exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_internal_set_proxy_callback(
    lrmd: Handle<Lrmd>,
    data: *mut c_void,
    callback: Option<ProxyCallback>,
) {
    if let Some(connection) = lrmd.state() {
        // SAFETY: the caller passes `data` for this callback
        unsafe { connection.set_proxy(callback, data) };
    }
}

/// Sends a message to a remote node's client. Adds an attribute to the caller's node.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_internal_proxy_send(lrmd: Handle<Lrmd>, message: Option<Node>) -> c_int {
    let Some(connection) = lrmd.state() else { return ENOTCONN };
    let Some(message) = message else { return EINVAL };

    xml::set_attribute(message, RELAY.0, RELAY.1);
    message.read().map_or(EINVAL, |document| connection.relay(document).unwrap_or_else(|code| code))
}
