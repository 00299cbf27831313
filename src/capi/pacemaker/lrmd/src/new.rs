//! Creates, polls and deletes `lrmd_t` objects.

use crate::connection::{Connection, EINVAL, ENOTCONN, Transport};
use crate::foreign;
use crate::local::Local;
use crate::operations;
use crate::remote::Remote;
use crate::types::{Lrmd, ProxyCallback};
use capi_ffi::pacemaker::{allocate, entry, log};
use core_messages::executor::RELAY;
use std::ffi::{CStr, CString, c_char, c_int, c_void};
use std::ptr::null_mut;
use std::rc::Rc;
use sys_xml::node::XmlNode;

/// Creates a disconnected `lrmd_t` for the local executor or, given a node name, a server and a port, for a remote one.
/// Returns null if there is no memory.
fn new_handle(address: Option<(CString, CString, c_int)>) -> *mut Lrmd {
    let lrmd = allocate::<Lrmd>();
    let (remote_name, transport): (_, Rc<dyn Transport>) = match address {
        None => (None, Rc::new(Local::default())),
        Some((name, server, port)) => (Some(name), Rc::new(Remote::new(server, port))),
    };
    // SAFETY: null, or cleared and not shared yet
    if let Some(new) = unsafe { lrmd.as_mut() } {
        new.operations = Box::into_raw(Box::new(operations::TABLE));
        new.own = Rc::into_raw(Rc::new(Connection::new(lrmd, remote_name, transport))).cast();
    }
    lrmd
}

/// Creates a disconnected `lrmd_t` from a C caller's arguments; it is local if both names are null. One null name
/// defaults to the other, and port 0 to the default port.
///
/// # Safety
/// The names are null or strings.
unsafe fn new_handle_for(name: *const c_char, server: *const c_char, port: c_int) -> *mut Lrmd {
    if name.is_null() && server.is_null() {
        return new_handle(None);
    }
    // SAFETY: strings, by the caller's contract; if one is null, the other one stands for both
    let (name, server) = unsafe {
        let either = |one: *const c_char, other: *const c_char| CStr::from_ptr(if one.is_null() { other } else { one });
        (either(name, server).to_owned(), either(server, name).to_owned())
    };
    // SAFETY: crm_default_remote_port(): always safe
    let port = if port == 0 { unsafe { foreign::crm_default_remote_port() } } else { port };
    new_handle(Some((name, server, port)))
}

/// Creates a connection to an executor. Returns a standard result code.
///
/// # Safety
/// `api` is null or valid for a write. The names are null or strings.
#[entry(on_panic = libc::ENOMEM, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd__new(
    api: *mut *mut Lrmd,
    name: *const c_char,
    server: *const c_char,
    port: c_int,
) -> c_int {
    if api.is_null() {
        return libc::EINVAL;
    }
    // SAFETY: valid for a write, and null or strings, by the caller's contract
    unsafe {
        *api = new_handle_for(name, server, port);
        if (*api).is_null() { libc::ENOMEM } else { 0 }
    }
}

/// Creates a connection to this host's executor.
///
/// # Safety
/// As every function of this library, only one thread at a time may call this.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_api_new() -> *mut Lrmd {
    new_handle(None)
}

/// Creates a connection to a remote node's executor.
///
/// # Safety
/// The names are null or strings.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_remote_api_new(name: *const c_char, server: *const c_char, port: c_int) -> *mut Lrmd {
    // SAFETY: the caller's contract, passed on
    unsafe { new_handle_for(name, server, port) }
}

/// Disconnects, which is reported with an event, and frees the object.
///
/// # Safety
/// `lrmd` is null or of this library. It is not used any more.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_api_delete(lrmd: *mut Lrmd) {
    // SAFETY: null or of this library, by the caller's contract
    let Some(connection) = (unsafe { Connection::of(lrmd) }) else { return };
    connection.disconnect();
    connection.clear_handle();
    // SAFETY: created by `new_handle`, and not used any more
    unsafe {
        drop(Box::from_raw((*lrmd).operations));
        drop(Rc::from_raw((*lrmd).own.cast::<Connection>()));
        libc::free(lrmd.cast());
    }
}

/// Returns whether an event is waiting, for callers without a main loop.
///
/// # Safety
/// `lrmd` is null or of this library.
#[entry(on_panic = ENOTCONN)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_poll(lrmd: *mut Lrmd, _timeout: c_int) -> c_int {
    // SAFETY: null or of this library, by the caller's contract
    let Some(connection) = (unsafe { Connection::of(lrmd) }) else { return ENOTCONN };
    connection.poll()
}

/// Handles all waiting events, for callers without a main loop. Returns whether the connection is still open.
///
/// # Safety
/// `lrmd` is null or of this library.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_dispatch(lrmd: *mut Lrmd) -> bool {
    // SAFETY: null or of this library, by the caller's contract
    let Some(connection) = (unsafe { Connection::of(lrmd) }) else { return false };
    connection.dispatch();
    let connected = connection.is_connected();
    if !connected {
        log!(Error, c"lrmd_dispatch", "Connection closed");
    }
    connected
}

/// Sets the callback for messages of a remote node's clients.
///
/// # Safety
/// `lrmd` is null or of this library.
#[entry(exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_internal_set_proxy_callback(
    lrmd: *mut Lrmd,
    data: *mut c_void,
    callback: Option<ProxyCallback>,
) {
    // SAFETY: null or of this library, by the caller's contract
    if let Some(connection) = unsafe { Connection::of(lrmd) } {
        connection.proxy.set(callback.map(|callback| (callback, data)));
    }
}

/// Sends a message to a remote node's client.
///
/// # Safety
/// `lrmd` is null or of this library. `message` is null or a node, to which an attribute is added.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_internal_proxy_send(lrmd: *mut Lrmd, message: *mut XmlNode) -> c_int {
    // SAFETY: null or of this library, by the caller's contract
    let Some(connection) = (unsafe { Connection::of(lrmd) }) else { return ENOTCONN };
    if message.is_null() {
        return EINVAL;
    }
    // SAFETY: a node, by the caller's contract
    let document = unsafe {
        sys_xml::node::set_attribute(message, RELAY.0, Some(RELAY.1));
        sys_xml::node::read(message)
    };
    document.map_or(EINVAL, |document| connection.relay(document).unwrap_or_else(|code| code))
}
