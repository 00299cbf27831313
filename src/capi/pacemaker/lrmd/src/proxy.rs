//! Relays messages between clients on a remote node and the cluster's daemons. The clients' messages arrive over the connection
//! to the remote executor. Each client has its own IPC connection of libcrmcommon to its daemon.

use crate::connection::Connection;
use crate::types::Lrmd;
use capi_ffi::pacemaker::{IpcFlags, allocate, copy, entry, free, log, parse, results, text};
use core_messages::executor::{
    PROXY_PAYLOAD, PROXY_USER, ProxyMessage, ProxyOperation, ProxyRequest, RELAYED_ROLE, lacks_node,
};
use core_messages::{acting_user, cib::ACL_USER};
use core_xml::Document;
use glib_sys::{GFALSE, GHashTable, GTRUE, gboolean, gpointer};
use std::ffi::{CStr, c_char, c_int, c_void};
use std::ptr::null_mut;
use std::sync::LazyLock;
use sys_xml::node::{self, XmlNode};

/// Milliseconds that a daemon may take to accept a request, or to reply to one. Only old remote nodes need the reply at once.
const TIMEOUT: c_int = 5000;
const REPLY_TIMEOUT: c_int = 10_000;
/// The controller's names, in messages and as a program.
const CONTROLLER: [&str; 2] = ["crmd", "pacemaker-controld"];
/// The user of a process whose id has no name. No access rule can name it.
const UNKNOWN_USER: &str = "#unprivileged";

/// `crm_ipc_t` and `mainloop_io_t`, which only libcrmcommon accesses.
type Ipc = c_void;
type IpcSource = c_void;

/// `struct ipc_client_callbacks`, which only libcrmcommon accesses.
#[repr(C)]
struct IpcCallbacks([u8; 0]);

// libcrmcommon
unsafe extern "C-unwind" {
    static mut crm_system_name: *mut c_char;
    fn crm_ipc_name(ipc: *mut Ipc) -> *const c_char;
    fn crm_ipc_connected(ipc: *mut Ipc) -> bool;
    fn crm_ipc_buffer_flags(ipc: *mut Ipc) -> u32;
    fn crm_ipc_send(ipc: *mut Ipc, message: *mut XmlNode, flags: u32, timeout: i32, reply: *mut *mut XmlNode) -> c_int;
    fn mainloop_add_ipc_client(
        name: *const c_char,
        priority: c_int,
        size: usize,
        data: *mut c_void,
        callbacks: *mut IpcCallbacks,
    ) -> *mut IpcSource;
    fn mainloop_get_ipc_client(source: *mut IpcSource) -> *mut Ipc;
    fn mainloop_del_ipc_client(source: *mut IpcSource);
}

/// `remote_proxy_t`. Callers read its fields.
#[repr(C)]
#[derive(Debug)]
pub(crate) struct Proxy {
    node: *mut c_char,
    session: *mut c_char,
    /// Whether the caller itself is the daemon that the client wants. Then there is no IPC connection.
    is_local: gboolean,
    ipc: *mut Ipc,
    source: *mut IpcSource,
    last_request: u32,
    lrmd: *mut Lrmd,
}

/// `proxy_table`: proxies by session. The caller creates the table, with `remote_proxy_free()` for its values.
#[unsafe(no_mangle)]
pub(crate) static mut proxy_table: *mut GHashTable = null_mut();

/// Sends a proxy message to the remote executor without waiting for a reply. Ignores a failure.
///
/// # Safety
/// `lrmd` is null or of this library.
unsafe fn send_to_remote(lrmd: *mut Lrmd, message: ProxyMessage<'_>) {
    // SAFETY: null or of this library, by the caller's contract
    if let Some(connection) = unsafe { Connection::of(lrmd) } {
        // a lost connection is reported with an event
        let _ignored = connection.relay(message.document());
    }
}

/// Notifies the remote executor that a client's session has ended or could not be opened.
///
/// # Safety
/// `lrmd` is null or of this library; `session` is null or a string.
unsafe fn send_destroy(lrmd: *mut Lrmd, session: *const c_char) {
    // SAFETY: the caller's contract, passed on
    unsafe { send_to_remote(lrmd, ProxyMessage::Destroy { session: text(session).as_deref() }) };
}

/// Closes a proxy's connection to its daemon, whose destroy callback may free the proxy. Does nothing for null or
/// without a connection.
///
/// # Safety
/// `proxy` is null or live.
unsafe fn disconnect(proxy: *mut Proxy) {
    // SAFETY: null or live, by the caller's contract; the source calls `remote_proxy_disconnected()`
    unsafe {
        if let Some(source) = proxy.as_ref().map(|proxy| proxy.source).filter(|source| !source.is_null()) {
            mainloop_del_ipc_client(source);
        }
    }
}

/// Returns whether a program's or IPC channel's name stands for the controller. Returns false for null.
///
/// # Safety
/// `name` is null or a string.
unsafe fn is_controller(name: *const c_char) -> bool {
    // SAFETY: null or a string, by the caller's contract
    unsafe { text(name) }.is_some_and(|name| CONTROLLER.contains(&name.as_str()))
}

/// Makes a remote node the user whose access rules apply to a request.
///
/// # Safety
/// `request` is a node.
unsafe fn set_user(request: *mut XmlNode, remote_node: &str) {
    static OWN: LazyLock<Option<String>> = LazyLock::new(|| sys_os::user_name(sys_os::effective_user()).ok().flatten());
    // SAFETY: a node, by the caller's contract
    unsafe {
        let requested = node::attribute(request, ACL_USER).or_else(|| node::attribute(request, PROXY_USER));
        let user = acting_user(OWN.as_deref().unwrap_or(UNKNOWN_USER), remote_node, requested.as_deref()).to_owned();
        for name in [ACL_USER, PROXY_USER] {
            node::set_attribute(request, name, Some(&user));
        }
    }
}

/// Returns the daemon's name for the log.
///
/// # Safety
/// `proxy` has a connection.
unsafe fn daemon_name(proxy: &Proxy) -> String {
    // SAFETY: crm_ipc_name(): a connection; null or a string
    unsafe { text(crm_ipc_name(proxy.ipc)) }.unwrap_or_default()
}

/// Passes a client's request on to the daemon. With `crm_ipc_proxied`, does not wait: records `id` for the reply, or
/// sends a nack if sending fails. Otherwise waits for the reply and relays it.
///
/// # Safety
/// `proxy` is live and has a connection. `request` is a node, which is changed.
unsafe fn relay_request(proxy: *mut Proxy, request: *mut XmlNode, id: c_int, flags: u32) {
    const FUNCTION: &CStr = c"remote_proxy_cb";
    let proxied = flags & IpcFlags::PROXIED.bits() != 0;
    // SAFETY: live, by the caller's contract; nothing else changes it meanwhile
    unsafe {
        let mut reply = null_mut();
        let code = if proxied {
            set_default_node(&*proxy, request);
            crm_ipc_send((*proxy).ipc, request, flags, TIMEOUT, null_mut())
        } else {
            crm_ipc_send((*proxy).ipc, request, flags, REPLY_TIMEOUT, &raw mut reply)
        };
        if code < 0 {
            let (daemon, node) = (daemon_name(&*proxy), text((*proxy).node).unwrap_or_default());
            let reason = results::describe(code);
            log!(Error, FUNCTION, "Could not relay request {id} from {node} to {daemon}: {reason} ({code})");
        }
        match (proxied, code < 0) {
            (true, true) => send_nack(&*proxy, id, code),
            (true, false) => (*proxy).last_request = id.cast_unsigned(),
            _ => {}
        }
        if let Some(payload) = node::read(reply) {
            send_response(&*proxy, &payload, id);
        }
        node::free(reply);
    }
}

/// Adds the client's node name to an attribute update that names no node.
///
/// # Safety
/// `request` is a node.
unsafe fn set_default_node(proxy: &Proxy, request: *mut XmlNode) {
    // SAFETY: a node, by the caller's contract
    unsafe {
        let [kind, task, host] = ["t", "task", "attr_host"].map(|name| node::attribute(request, name));
        if lacks_node(kind.as_deref(), task.as_deref(), host.as_deref()) {
            node::set_attribute(request, "attr_host", text(proxy.node).as_deref());
        }
    }
}

/// Reports a failed request to its client, so that the client does not wait for a reply.
///
/// # Safety
/// `proxy` is live.
unsafe fn send_nack(proxy: &Proxy, id: c_int, code: c_int) {
    let mut nack = Document::new("nack");
    let root = nack.root();
    nack.set_attribute(root, "function", "remote_proxy_cb");
    nack.set_attribute(root, "line", &line!().to_string());
    nack.set_attribute(root, "rc", &code.to_string());
    // SAFETY: the caller's contract, passed on
    unsafe { send_response(proxy, &nack, id) };
}

/// Sends `payload` to the proxy's client as the reply to its request `id`.
///
/// # Safety
/// `proxy` is live.
unsafe fn send_response(proxy: &Proxy, payload: &Document, id: c_int) {
    // SAFETY: a string; null or of this library
    unsafe {
        send_to_remote(proxy.lrmd, ProxyMessage::Response { session: text(proxy.session).as_deref(), id, payload });
    }
}

/// Relays a client's request to its daemon, with the remote node as the ACL user. Ends the session if `proxy` is null,
/// and closes the proxy if its connection is lost.
///
/// # Safety
/// `proxy` is null or live. `relayed` is a node. `node_name` is a string.
unsafe fn handle_request(
    lrmd: *mut Lrmd,
    proxy: *mut Proxy,
    node_name: *const c_char,
    relayed: *mut XmlNode,
    (session, id, flags): (*const c_char, c_int, u32),
) {
    // SAFETY: the caller's contract
    unsafe {
        let field = node::child(relayed, Some(PROXY_PAYLOAD));
        let Some(request) = field.and_then(|field| node::child(field.as_ptr(), None)) else {
            log!(Error, c"remote_proxy_cb", "Relayed request is empty");
            return;
        };
        let Some(own) = proxy.as_mut() else { return send_destroy(lrmd, session) };
        if own.is_local != GFALSE || own.ipc.is_null() || !crm_ipc_connected(own.ipc) {
            return disconnect(proxy);
        }
        own.last_request = 0;
        let request = request.as_ptr();
        node::set_attribute(request, RELAYED_ROLE.0, Some(RELAYED_ROLE.1));
        set_user(request, text(node_name).as_deref().unwrap_or(UNKNOWN_USER));
        relay_request(proxy, request, id, flags);
    }
}

/// Returns the proxy of a session in `proxy_table`, or null if there is no such session or no table.
///
/// # Safety
/// `session` is null or a string.
unsafe fn find_proxy(session: *const c_char) -> *mut Proxy {
    // SAFETY: null, or the caller's table of proxies by session
    unsafe {
        let table = proxy_table;
        if table.is_null() || session.is_null() {
            return null_mut();
        }
        glib_sys::g_hash_table_lookup(table, session.cast()).cast()
    }
}

/// Allows a remote node to shut down.
///
/// # Safety
/// `lrmd` is null or of this library.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn remote_proxy_ack_shutdown(lrmd: *mut Lrmd) {
    // SAFETY: the caller's contract, passed on
    unsafe { send_to_remote(lrmd, ProxyMessage::ShutdownAccepted) };
}

/// Reports to a remote node that its shutdown request will not be handled.
///
/// # Safety
/// `lrmd` is null or of this library.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn remote_proxy_nack_shutdown(lrmd: *mut Lrmd) {
    // SAFETY: the caller's contract, passed on
    unsafe { send_to_remote(lrmd, ProxyMessage::ShutdownRefused) };
}

/// Sends a daemon's event to its client.
///
/// # Safety
/// `proxy` is null or live. `event` is null or a node.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn remote_proxy_relay_event(proxy: *mut Proxy, event: *mut XmlNode) {
    // SAFETY: null or live, null or a node, by the caller's contract
    unsafe {
        let (Some(proxy), Some(payload)) = (proxy.as_ref(), node::read(event)) else { return };
        send_to_remote(proxy.lrmd, ProxyMessage::Event { session: text(proxy.session).as_deref(), payload: &payload });
    }
}

/// Sends a daemon's reply to its client.
///
/// # Safety
/// As `remote_proxy_relay_event()`.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn remote_proxy_relay_response(proxy: *mut Proxy, reply: *mut XmlNode, id: c_int) {
    // SAFETY: null or live, null or a node, by the caller's contract
    unsafe {
        let (Some(proxy), Some(payload)) = (proxy.as_ref(), node::read(reply)) else { return };
        send_response(proxy, &payload, id);
    }
}

/// Frees a proxy that was removed from the table.
///
/// # Safety
/// `proxy` is null or made by `remote_proxy_new()`. It is not used any more.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn remote_proxy_free(proxy: gpointer) {
    // SAFETY: null or a proxy, by the caller's contract
    unsafe {
        if let Some(own) = proxy.cast::<Proxy>().as_ref() {
            free(own.node);
            free(own.session);
            libc::free(proxy);
        }
    }
}

/// Passes a daemon's message on to its client.
///
/// # Safety
/// `buffer` is a string. `proxy` is live.
#[entry(on_panic = 1)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn remote_proxy_dispatch(buffer: *const c_char, _length: isize, proxy: gpointer) -> c_int {
    // SAFETY: the caller's contract
    unsafe {
        let Some(payload) = text(buffer).and_then(|text| parse(&text)) else {
            log!(Warning, c"remote_proxy_dispatch", "Received a NULL msg from IPC service.");
            return 1;
        };
        let Some(proxy) = proxy.cast::<Proxy>().as_mut() else { return 1 };
        let flags = crm_ipc_buffer_flags(proxy.ipc);
        if flags & IpcFlags::PROXIED_RELAY_RESPONSE.bits() != 0 {
            let id = std::mem::take(&mut proxy.last_request);
            send_response(proxy, &payload, id.cast_signed());
        } else {
            send_to_remote(
                proxy.lrmd,
                ProxyMessage::Event { session: text(proxy.session).as_deref(), payload: &payload },
            );
        }
    }
    1
}

/// Handles the end of a daemon's connection: reports it to the client, and removes the proxy from the table.
///
/// # Safety
/// `proxy` is null or live. Its table frees it.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn remote_proxy_disconnected(proxy: gpointer) {
    // SAFETY: null or live, by the caller's contract
    unsafe {
        let Some(proxy) = proxy.cast::<Proxy>().as_mut() else { return };
        proxy.source = null_mut();
        proxy.ipc = null_mut();
        let lrmd = std::mem::replace(&mut proxy.lrmd, null_mut());
        if !lrmd.is_null() {
            send_destroy(lrmd, proxy.session);
        }
        let (table, session) = (proxy_table, proxy.session);
        if !table.is_null() {
            glib_sys::g_hash_table_remove(table, session.cast());
        }
    }
}

/// Connects a remote node's client to a daemon.
///
/// # Safety
/// `lrmd` is of this library. `callbacks` points to the connection's callbacks. The texts are null or strings.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn remote_proxy_new(
    lrmd: *mut Lrmd,
    callbacks: *mut IpcCallbacks,
    node_name: *const c_char,
    session: *const c_char,
    channel: *const c_char,
) -> *mut Proxy {
    const LOW: c_int = glib_sys::G_PRIORITY_LOW;
    // SAFETY: the caller's contract
    unsafe {
        if channel.is_null() {
            log!(Error, c"remote_proxy_new", "No channel specified to proxy");
            send_destroy(lrmd, session);
            return null_mut();
        }
        let place = allocate::<Proxy>();
        let Some(proxy) = place.as_mut() else { return null_mut() };
        proxy.node = copy(node_name);
        proxy.session = copy(session);
        proxy.lrmd = lrmd;
        if is_controller(crm_system_name) && is_controller(channel) {
            proxy.is_local = GTRUE;
        } else {
            proxy.source = mainloop_add_ipc_client(channel, LOW, 0, place.cast(), callbacks);
            proxy.ipc = mainloop_get_ipc_client(proxy.source);
            if proxy.source.is_null() {
                remote_proxy_free(place.cast());
                send_destroy(lrmd, session);
                return null_mut();
            }
        }
        let table = proxy_table;
        if !table.is_null() {
            glib_sys::g_hash_table_insert(table, proxy.session.cast(), place.cast());
        }
        place
    }
}

/// Handles a message of a remote node's client.
///
/// # Safety
/// `lrmd` is of this library. `node_name` is a string. `relayed` is a node, which is changed.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn remote_proxy_cb(lrmd: *mut Lrmd, node_name: *const c_char, relayed: *mut XmlNode) {
    // SAFETY: the caller's contract
    unsafe {
        let Some(message) = node::attributes_of(relayed) else { return };
        let Some(ProxyRequest { operation, session, id, flags }) = ProxyRequest::of(&message) else { return };
        let session = capi_ffi::pacemaker::c_text(session);
        let proxy = find_proxy(session.as_ptr());
        match operation {
            ProxyOperation::Destroy => disconnect(proxy),
            ProxyOperation::Request => {
                handle_request(lrmd, proxy, node_name, relayed, (session.as_ptr(), id, flags));
            }
            // the caller handles these itself
            ProxyOperation::Open(_) => log!(Error, c"remote_proxy_cb", "Unknown proxy operation: new"),
            ProxyOperation::Shutdown => log!(Error, c"remote_proxy_cb", "Unknown proxy operation: shutdown_req"),
            ProxyOperation::Other(name) => log!(Error, c"remote_proxy_cb", "Unknown proxy operation: {name}"),
        }
    }
}
