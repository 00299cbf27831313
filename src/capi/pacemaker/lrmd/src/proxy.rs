//! Relays messages between clients on a remote node and the cluster's daemons. The clients' messages arrive over the connection
//! to the remote executor. Each client has its own IPC connection of libcrmcommon to its daemon.

use crate::connection::Connection;
use crate::types::Lrmd;
use crate::xml::set_attribute;
use capi_ffi::pacemaker::{Counted, IpcFlags, OwnedText, c_text, entry, log, parse, results};
use capi_ffi::{Handle, Text};
use core_messages::executor::{
    PROXY_PAYLOAD, PROXY_USER, ProxyMessage, ProxyOperation, ProxyRequest, RELAYED_ROLE, lacks_node,
};
use core_messages::{acting_user, cib::ACL_USER};
use core_xml::Document;
use glib_sys::{G_PRIORITY_LOW, GFALSE, GHashTable, gboolean};
use std::cell::Cell;
use std::ffi::{CStr, c_int, c_void};
use std::ptr::{NonNull, null_mut};
use std::rc::Rc;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicPtr, Ordering};
use sys_xml::live::Node;

/// Milliseconds that a daemon may take to accept a request, or to reply to one. Only old remote nodes need the reply at once.
const TIMEOUT: c_int = 5000;
const REPLY_TIMEOUT: c_int = 10_000;
/// The controller's names, in messages and as a program.
const CONTROLLER: [&CStr; 2] = [c"crmd", c"pacemaker-controld"];
/// The user of a process whose id has no name. No access rule can name it.
const UNKNOWN_USER: &str = "#unprivileged";
const HANDLE: &CStr = c"remote_proxy_cb";

/// `crm_ipc_t *` and `mainloop_io_t *`, whose targets only libcrmcommon accesses.
type Ipc = NonNull<c_void>;
type IpcSource = NonNull<c_void>;

/// `struct ipc_client_callbacks`, which only libcrmcommon accesses.
#[repr(C)]
struct IpcCallbacks([u8; 0]);

// libcrmcommon
unsafe extern "C-unwind" {
    static mut crm_system_name: Text<'static>;
    fn crm_ipc_name<'a>(ipc: Ipc) -> Text<'a>;
    fn crm_ipc_connected(ipc: Ipc) -> bool;
    fn crm_ipc_buffer_flags(ipc: Ipc) -> u32;
    fn crm_ipc_send(ipc: Ipc, message: Node, flags: u32, timeout: i32, reply: Option<&mut Option<Node>>) -> c_int;
    fn mainloop_add_ipc_client(
        name: Text,
        priority: c_int,
        size: usize,
        data: *const c_void,
        callbacks: *mut IpcCallbacks,
    ) -> Option<IpcSource>;
    fn mainloop_get_ipc_client(source: IpcSource) -> Option<Ipc>;
    fn mainloop_del_ipc_client(source: IpcSource);
}

/// `proxy_table`: proxies by session. The caller creates the table, with `remote_proxy_free()` for its values.
#[unsafe(no_mangle)]
static proxy_table: AtomicPtr<GHashTable> = AtomicPtr::new(null_mut());

/// Returns the caller's table, if it has created one.
fn table() -> Option<NonNull<GHashTable>> {
    NonNull::new(proxy_table.load(Ordering::Relaxed))
}

/// `remote_proxy_t`. Callers read its fields.
///
/// `ipc`, `source` and `lrmd` lead to living objects until `remote_proxy_disconnected()` clears them.
#[repr(C)]
#[derive(Debug)]
pub(crate) struct Proxy {
    node: OwnedText,
    session: OwnedText,
    /// Whether the caller itself is the daemon that the client wants. Then there is no IPC connection.
    is_local: gboolean,
    ipc: Cell<Option<Ipc>>,
    source: Cell<Option<IpcSource>>,
    last_request: Cell<u32>,
    lrmd: Cell<*mut Lrmd>,
}

impl Proxy {
    /// Returns the proxy of a session in `proxy_table`.
    fn find(session: &str) -> Option<Rc<Proxy>> {
        // SAFETY: g_hash_table_lookup(): the caller's table, whose keys are strings
        let found = unsafe { glib_sys::g_hash_table_lookup(table()?.as_ptr(), c_text(session).as_ptr().cast()) };
        // SAFETY: null, or the share that `remote_proxy_new()` has given to the table
        unsafe { Counted::from_ptr(found.cast()) }.map(Counted::share)
    }

    /// Returns the connection to the remote executor, until the proxy is disconnected.
    fn remote(&self) -> Option<Rc<Connection>> {
        // SAFETY: null or living, by the type's invariant
        unsafe { Handle::from_ptr(self.lrmd.get()) }.state()
    }

    /// Returns whether the proxy has an open connection to a daemon.
    fn is_connected(&self) -> bool {
        // SAFETY: a living connection, by the type's invariant
        self.is_local == GFALSE && self.ipc.get().is_some_and(|ipc| unsafe { crm_ipc_connected(ipc) })
    }

    /// Returns the daemon's name for the log.
    fn daemon_name(&self) -> String {
        // SAFETY: a living connection, by the type's invariant; its name is copied at once
        self.ipc.get().and_then(|ipc| unsafe { crm_ipc_name(ipc) }.owned()).unwrap_or_default()
    }

    /// Returns whether the daemon's last message is the reply to a relayed request.
    fn has_received_reply(&self) -> bool {
        // SAFETY: a living connection, by the type's invariant
        let flags = self.ipc.get().map_or(0, |ipc| unsafe { crm_ipc_buffer_flags(ipc) });
        flags & IpcFlags::PROXIED_RELAY_RESPONSE.bits() != 0
    }

    /// Closes the connection to the daemon, if there is one. Its callback then calls `remote_proxy_disconnected()`.
    fn disconnect(&self) {
        if let Some(source) = self.source.get() {
            // SAFETY: a living source, by the type's invariant
            unsafe { mainloop_del_ipc_client(source) };
        }
    }

    /// Sends a daemon's event to the client.
    fn send_event(&self, payload: &Document) {
        send_to_remote(self.remote(), ProxyMessage::Event { session: self.session.decoded().as_deref(), payload });
    }

    /// Sends `payload` to the client as the reply to its request `id`.
    fn send_response(&self, payload: &Document, id: c_int) {
        let session = self.session.decoded();
        send_to_remote(self.remote(), ProxyMessage::Response { session: session.as_deref(), id, payload });
    }

    /// Reports a failed request to the client, so that it does not wait for a reply.
    fn send_nack(&self, id: c_int, code: c_int) {
        let mut nack = Document::new("nack");
        let root = nack.root();
        nack.set_attribute(root, "function", "remote_proxy_cb");
        nack.set_attribute(root, "line", &line!().to_string());
        nack.set_attribute(root, "rc", &code.to_string());
        self.send_response(&nack, id);
    }

    /// Passes a client's request on to the daemon. With `crm_ipc_proxied`, does not wait: records `id` for the reply, or
    /// sends a nack if sending fails. Otherwise waits for the reply and relays it.
    fn relay_request(&self, request: Node, id: c_int, flags: u32) {
        let Some(ipc) = self.ipc.get() else { return };
        let is_proxied = flags & IpcFlags::PROXIED.bits() != 0;

        let mut reply = None;
        let (timeout, place) = if is_proxied {
            self.set_default_node(request);
            (TIMEOUT, None)
        } else {
            (REPLY_TIMEOUT, Some(&mut reply))
        };
        // SAFETY: a living connection, by the type's invariant
        let code = unsafe { crm_ipc_send(ipc, request, flags, timeout, place) };

        if code < 0 {
            let node = self.node.decoded().unwrap_or_default();
            let daemon = self.daemon_name();
            let reason = results::describe(code);
            log!(Error, HANDLE, "Could not relay request {id} from {node} to {daemon}: {reason} ({code})");
        }
        if is_proxied && code < 0 {
            self.send_nack(id, code);
        } else if is_proxied {
            self.last_request.set(id.cast_unsigned());
        }

        let Some(reply) = reply else { return };
        if let Some(payload) = reply.read() {
            self.send_response(&payload, id);
        }
        // SAFETY: crm_ipc_send() leaves the reply to its caller, and this is the only handle
        unsafe { reply.free() };
    }

    /// Adds the client's node name to an attribute update that names no node.
    fn set_default_node(&self, request: Node) {
        let (Some(read), Some(node)) = (request.read_attributes(), self.node.decoded()) else { return };
        let [kind, task, host] = ["t", "task", "attr_host"].map(|name| read.attribute(read.root(), name));
        if lacks_node(kind, task, host) {
            set_attribute(request, "attr_host", &node);
        }
    }
}

/// Sends a proxy message to the remote executor without waiting for a reply. Ignores a failure, because an event reports a lost
/// connection.
fn send_to_remote(remote: Option<Rc<Connection>>, message: ProxyMessage<'_>) {
    if let Some(remote) = remote {
        let _ignored = remote.relay(message.document());
    }
}

/// Notifies the remote executor that a client's session has ended or could not be opened.
fn send_destroy(remote: Option<Rc<Connection>>, session: Option<&str>) {
    send_to_remote(remote, ProxyMessage::Destroy { session });
}

/// Returns whether a program's or IPC channel's name stands for the controller.
fn is_controller(name: Text) -> bool {
    name.get().is_some_and(|name| CONTROLLER.contains(&name))
}

/// Makes a remote node the user whose access rules apply to a request.
fn set_user(request: Node, remote_node: &str) {
    static OWN: LazyLock<Option<String>> = LazyLock::new(|| sys_os::user_name(sys_os::effective_user()).ok().flatten());
    const NAMES: [&str; 2] = [ACL_USER, PROXY_USER];

    let read = request.read_attributes();
    let requested = read.as_ref().and_then(|read| NAMES.iter().find_map(|name| read.attribute(read.root(), name)));
    let user = acting_user(OWN.as_deref().unwrap_or(UNKNOWN_USER), remote_node, requested);
    for name in NAMES {
        set_attribute(request, name, user);
    }
}

/// Returns the client's request inside a message of the remote executor.
fn payload_of(relayed: Node) -> Option<Node> {
    let name = c_text(PROXY_PAYLOAD);
    relayed.elements().find(|field| field.is_named(&name))?.elements().next()
}

/// Allows a remote node to shut down.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn remote_proxy_ack_shutdown(lrmd: Handle<Lrmd>) {
    send_to_remote(lrmd.state(), ProxyMessage::ShutdownAccepted);
}

/// Reports to a remote node that its shutdown request will not be handled.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn remote_proxy_nack_shutdown(lrmd: Handle<Lrmd>) {
    send_to_remote(lrmd.state(), ProxyMessage::ShutdownRefused);
}

/// Sends a daemon's event to its client.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn remote_proxy_relay_event(proxy: Option<Counted<Proxy>>, event: Option<Node>) {
    if let (Some(proxy), Some(payload)) = (proxy, event.and_then(Node::read)) {
        proxy.share().send_event(&payload);
    }
}

/// Sends a daemon's reply to its client.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn remote_proxy_relay_response(proxy: Option<Counted<Proxy>>, reply: Option<Node>, id: c_int) {
    if let (Some(proxy), Some(payload)) = (proxy, reply.and_then(Node::read)) {
        proxy.share().send_response(&payload, id);
    }
}

/// Frees a proxy that was removed from the table.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn remote_proxy_free(proxy: Option<Counted<Proxy>>) {
    // SAFETY: this is the table's destructor for values, which gets each of them once
    drop(proxy.map(|proxy| unsafe { proxy.take() }));
}

/// Passes a daemon's message on to its client.
#[entry(on_panic = 1)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn remote_proxy_dispatch(
    buffer: Text,
    _length: isize,
    proxy: Option<Counted<Proxy>>,
) -> c_int {
    let Some(payload) = buffer.decoded().and_then(|text| parse(&text)) else {
        log!(Warning, c"remote_proxy_dispatch", "Received a NULL msg from IPC service.");
        return 1;
    };
    let Some(proxy) = proxy.map(Counted::share) else { return 1 };

    if proxy.has_received_reply() {
        proxy.send_response(&payload, proxy.last_request.take().cast_signed());
    } else {
        proxy.send_event(&payload);
    }
    1
}

/// Handles the end of a daemon's connection: reports it to the client, and removes the proxy from the table, which frees it.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn remote_proxy_disconnected(proxy: Option<Counted<Proxy>>) {
    let Some(proxy) = proxy.map(Counted::share) else { return };
    let remote = proxy.remote();

    proxy.source.set(None);
    proxy.ipc.set(None);
    proxy.lrmd.set(null_mut());
    send_destroy(remote, proxy.session.decoded().as_deref());

    if let (Some(table), Some(session)) = (table(), proxy.session.get()) {
        // SAFETY: g_hash_table_remove(): the caller's table, whose keys are strings
        unsafe { glib_sys::g_hash_table_remove(table.as_ptr(), session.as_ptr().cast()) };
    }
}

/// Connects a remote node's client to a daemon.
///
/// # Safety
/// `callbacks` are for a proxy as their data, and `destroy` calls `remote_proxy_disconnected()`. The caller disconnects or frees
/// the proxy before it deletes `lrmd`.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn remote_proxy_new(
    lrmd: Handle<Lrmd>,
    callbacks: *mut IpcCallbacks,
    node_name: Text,
    session: Text,
    channel: Text,
) -> *mut Proxy {
    let remote = lrmd.state();
    if channel.get().is_none() {
        log!(Error, c"remote_proxy_new", "No channel specified to proxy");
        send_destroy(remote, session.decoded().as_deref());
        return null_mut();
    }

    // SAFETY: libcrmcommon's variable, which the program sets at its start
    let is_local = is_controller(unsafe { crm_system_name }) && is_controller(channel);
    let proxy = Rc::new(Proxy {
        node: node_name.into(),
        session: session.into(),
        is_local: is_local.into(),
        ipc: Cell::default(),
        source: Cell::default(),
        last_request: Cell::default(),
        lrmd: Cell::new(remote.as_ref().map_or(null_mut(), |remote| remote.handle.as_ptr())),
    });

    if !is_local {
        // SAFETY: the callbacks take a proxy, as this function requires; only the main loop calls them
        let source =
            unsafe { mainloop_add_ipc_client(channel, G_PRIORITY_LOW, 0, Rc::as_ptr(&proxy).cast(), callbacks) };
        let Some(source) = source else {
            send_destroy(remote, session.decoded().as_deref());
            return null_mut();
        };
        proxy.source.set(Some(source));
        // SAFETY: the new source
        proxy.ipc.set(unsafe { mainloop_get_ipc_client(source) });
    }

    let key = proxy.session.as_text().as_ptr().cast_mut();
    let proxy = Rc::into_raw(proxy).cast_mut();
    if let Some(table) = table() {
        // SAFETY: g_hash_table_insert(): the caller's table, which gets the share; the key lives as long as the proxy
        unsafe { glib_sys::g_hash_table_insert(table.as_ptr(), key.cast(), proxy.cast()) };
    }
    proxy
}

/// Handles a message of a remote node's client. Relays a request to its daemon, with the remote node as the ACL user.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn remote_proxy_cb(lrmd: Handle<Lrmd>, node_name: Text, relayed: Option<Node>) {
    let Some(message) = relayed.and_then(Node::read_attributes) else { return };
    let Some(ProxyRequest { operation, session, id, flags }) = ProxyRequest::of(&message) else { return };
    let proxy = Proxy::find(session);

    match operation {
        ProxyOperation::Destroy => proxy.iter().for_each(|proxy| proxy.disconnect()),
        ProxyOperation::Request => match (relayed.and_then(payload_of), proxy) {
            (None, _) => log!(Error, HANDLE, "Relayed request is empty"),
            (_, None) => send_destroy(lrmd.state(), Some(session)),
            (_, Some(proxy)) if !proxy.is_connected() => proxy.disconnect(),
            (Some(request), Some(proxy)) => {
                proxy.last_request.set(0);
                set_attribute(request, RELAYED_ROLE.0, RELAYED_ROLE.1);
                set_user(request, node_name.decoded().as_deref().unwrap_or(UNKNOWN_USER));
                proxy.relay_request(request, id, flags);
            }
        },
        // the caller handles these itself
        ProxyOperation::Open(_) => log!(Error, HANDLE, "Unknown proxy operation: new"),
        ProxyOperation::Shutdown => log!(Error, HANDLE, "Unknown proxy operation: shutdown_req"),
        ProxyOperation::Other(name) => log!(Error, HANDLE, "Unknown proxy operation: {name}"),
    }
}
