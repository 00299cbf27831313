//! A connection to an executor: sends requests, returns their replies and passes notifications to callbacks.

use crate::events;
use crate::types::{Event, EventCallback, Lrmd, ProxyCallback};
use capi_ffi::pacemaker::{log, results};
use core_messages::executor::{Command, Operation, Welcome, is_relayed, protocol_version, rc_of, registration};
use core_types::Release;
use core_xml::{Document, Form};
use std::cell::{Cell, RefCell};
use std::ffi::{CStr, CString, c_int, c_void};
use std::os::fd::RawFd;
use std::ptr::null_mut;
use std::rc::Rc;
use sys_xml::node;

pub(crate) const EINVAL: c_int = -libc::EINVAL;
pub(crate) const ENOTCONN: c_int = -libc::ENOTCONN;
pub(crate) const ENOMSG: c_int = -libc::ENOMSG;
const EPROTO: c_int = -libc::EPROTO;
const ECOMM: c_int = -libc::ECOMM;

/// A transport to an executor: local IPC or TLS. `connection` is always the connection that owns the transport.
pub(crate) trait Transport {
    /// Returns whether the executor runs on this host.
    fn is_local(&self) -> bool;
    /// Returns whether the transport is open, as far as known. The client may not be registered yet.
    fn is_connected(&self) -> bool;
    /// Connects and returns the descriptor. `in_loop` selects whether the main loop handles events.
    fn connect(self: Rc<Self>, connection: &Rc<Connection>, in_loop: bool) -> Result<RawFd, c_int>;
    /// Starts to connect with the main loop, then registers. An event reports the result.
    fn connect_async(
        self: Rc<Self>,
        connection: &Rc<Connection>,
        name: Option<&str>,
        timeout: c_int,
    ) -> Result<(), c_int>;
    /// Disconnects. An event reports it if the main loop handled events.
    fn disconnect(&self, connection: &Connection);
    /// Sends a message without waiting for its reply. Returns a number that is not negative.
    fn post(&self, connection: &Connection, message: &Document) -> Result<c_int, c_int>;
    /// Sends a message and waits for its reply. `timeout` is in milliseconds; its special values depend on the transport.
    fn call(self: Rc<Self>, connection: &Rc<Connection>, message: &Document, timeout: c_int)
    -> Result<Document, c_int>;
    /// Returns a positive number if an event is waiting, for callers without a main loop.
    fn poll(&self) -> c_int;
    /// Handles all waiting events.
    fn dispatch(&self, connection: &Connection);
}

/// The private data of an `lrmd_t`. The main loop's sources share it, so that it stays valid if a callback deletes the `lrmd_t`.
pub(crate) struct Connection {
    /// Null once the `lrmd_t` is deleted.
    handle: Cell<*mut Lrmd>,
    pub(crate) callback: Cell<Option<EventCallback>>,
    pub(crate) proxy: Cell<Option<(ProxyCallback, *mut c_void)>>,
    /// The client id that the executor assigned at registration.
    token: RefCell<Option<String>>,
    /// The remote node's name in the cluster.
    remote_name: Option<CString>,
    transport: Rc<dyn Transport>,
}

impl Connection {
    /// Creates the private data of `handle`, without callbacks. Does not connect.
    pub(crate) fn new(handle: *mut Lrmd, remote_name: Option<CString>, transport: Rc<dyn Transport>) -> Connection {
        Connection {
            handle: Cell::new(handle),
            callback: Cell::default(),
            proxy: Cell::default(),
            token: RefCell::default(),
            remote_name,
            transport,
        }
    }

    /// Returns the connection of an `lrmd_t`, or `None` for null.
    ///
    /// # Safety
    /// `lrmd` is null or of this library and not deleted.
    pub(crate) unsafe fn of(lrmd: *mut Lrmd) -> Option<Rc<Connection>> {
        // SAFETY: null or of this library, by the caller's contract
        let own = unsafe { lrmd.as_ref() }?.own.cast::<Connection>();
        if own.is_null() {
            return None;
        }
        // SAFETY: made by Rc::into_raw() in `new`; the `lrmd_t` owns a reference
        unsafe {
            Rc::increment_strong_count(own);
            Some(Rc::from_raw(own))
        }
    }

    /// Records that the `lrmd_t` is deleted.
    pub(crate) fn clear_handle(&self) {
        self.handle.set(null_mut());
    }

    pub(crate) fn handle(&self) -> *mut Lrmd {
        self.handle.get()
    }

    pub(crate) fn remote_name(&self) -> Option<&CStr> {
        self.remote_name.as_deref()
    }

    /// Returns whether the executor runs on this host, not on a remote node.
    pub(crate) fn is_local(&self) -> bool {
        self.transport.is_local()
    }

    /// Returns whether the transport is open, as far as known.
    pub(crate) fn is_connected(&self) -> bool {
        self.transport.is_connected()
    }

    /// Returns a positive number if an event is waiting, for callers without a main loop.
    pub(crate) fn poll(&self) -> c_int {
        self.transport.poll()
    }

    /// Handles all waiting events, for callers without a main loop.
    pub(crate) fn dispatch(&self) {
        self.transport.dispatch(self);
    }

    /// Calls the callback with an event that has only a kind and, for a connection, a result.
    pub(crate) fn report_event(&self, kind: u32, code: c_int) {
        if let Some(callback) = self.callback.get() {
            let mut event = Event::new(kind, self.remote_name());
            event.connection_code = code;
            let event = &raw mut event;
            // SAFETY: the caller's function; the event lives until it returns
            capi_ffi::pacemaker::call(|| unsafe { callback(event) });
        }
    }

    /// Passes a notification of the executor to the callbacks.
    pub(crate) fn handle_notification(&self, notice: &Document) {
        if is_relayed(notice) {
            self.relay(notice);
        } else if let Some(callback) = self.callback.get() {
            // SAFETY: the caller's function
            unsafe { events::report(callback, self.remote_name(), notice) };
        }
    }

    /// Passes a message of a remote node's client to the proxy callback.
    fn relay(&self, notice: &Document) {
        let (Some((callback, data)), false) = (self.proxy.get(), self.handle().is_null()) else { return };
        let Some(created) = node::create(notice) else { return };
        let (handle, message) = (self.handle(), created.as_ptr());
        // SAFETY: the caller's function; the node lives until it returns
        capi_ffi::pacemaker::call(|| unsafe { callback(handle, data, message) });
        // SAFETY: created above, and not used any more
        unsafe { node::free(message) };
    }

    /// Sends a message and waits for its reply, as [`Transport::call`].
    fn exchange(self: &Rc<Self>, message: &Document, timeout: c_int) -> Result<Document, c_int> {
        Rc::clone(&self.transport).call(self, message, timeout)
    }

    /// Sends a message without waiting for its reply.
    pub(crate) fn post(&self, message: &Document) -> Result<c_int, c_int> {
        self.transport.post(self, message)
    }

    /// Sends a request. Returns the result in its reply, and the reply.
    pub(crate) fn request(self: &Rc<Self>, command: &Command) -> Result<(c_int, Document), c_int> {
        const FUNCTION: &CStr = c"lrmd_send_command";
        let message = self.build_message(command)?;
        let received = self.exchange(&message, command.timeout());
        self.log_disconnection();
        let reply = received.inspect_err(|code| {
            if *code != ENOMSG {
                let (operation, timeout) = (command.operation().name(), command.timeout());
                let reason = results::describe(*code);
                log!(
                    Error,
                    FUNCTION,
                    "Couldn't perform {operation} operation (timeout={timeout}): {code}: {reason} ({})",
                    code.unsigned_abs()
                );
            }
        })?;
        let result = rc_of(&reply).ok_or(ENOMSG)?;
        Ok((result, reply))
    }

    /// Sends a request and returns its result, or a negative errno if there is no reply.
    pub(crate) fn request_result(self: &Rc<Self>, request: &Command) -> c_int {
        self.request(request).map_or_else(|code| code, |(result, _)| result)
    }

    /// Sends a request and returns a local executor's result. For a remote executor, returns 0 without waiting for the
    /// reply. An error is a negative errno.
    pub(crate) fn request_or_post(self: &Rc<Self>, request: &Command) -> c_int {
        if self.is_local() {
            return self.request_result(request);
        }
        let sent = self.build_message(request).and_then(|message| self.post(&message));
        self.log_disconnection();
        sent.unwrap_or_else(|code| code)
    }

    /// Returns a request's XML with this client's id. Fails with `-ENOTCONN` without a connection, and `-EINVAL` before
    /// the registration.
    fn build_message(&self, request: &Command) -> Result<Document, c_int> {
        if !self.is_connected() {
            return Err(ENOTCONN);
        }
        self.token.borrow().as_deref().map(|token| request.document(token)).ok_or(EINVAL)
    }

    /// Logs an error if the connection is lost, and does nothing otherwise.
    fn log_disconnection(&self) {
        if !self.is_connected() {
            log!(Error, c"lrmd_send_command", "Executor disconnected");
        }
    }

    /// Registers with the executor, which replies with a client id. Disconnects if that fails.
    pub(crate) fn register(self: &Rc<Self>, name: Option<&str>) -> Result<(), c_int> {
        const FUNCTION: &CStr = c"lrmd_handshake";
        let message = registration(name, self.proxy.get().is_some(), own_release());
        let registered = match self.exchange(&message, -1) {
            Ok(reply) => client_id(&reply),
            Err(ENOMSG) => {
                log!(Error, FUNCTION, "Did not receive registration reply");
                Err(EPROTO)
            }
            Err(code) => {
                let reason = results::describe(code);
                log!(Debug, FUNCTION, "Couldn't complete registration with the executor API: {code}: {reason}");
                Err(ECOMM)
            }
        };
        match registered {
            Ok(token) => {
                *self.token.borrow_mut() = Some(token);
                Ok(())
            }
            Err(code) => {
                self.disconnect();
                Err(code)
            }
        }
    }

    /// Connects and registers. With a null `fd`, the main loop handles events. Otherwise, `fd` receives the descriptor, and the
    /// caller polls it.
    ///
    /// # Safety
    /// `fd` is null or valid for a write.
    pub(crate) unsafe fn connect(self: &Rc<Self>, name: Option<&str>, fd: *mut c_int) -> Result<(), c_int> {
        let connected = Rc::clone(&self.transport).connect(self, fd.is_null());
        // SAFETY: null or valid for a write, by the caller's contract
        unsafe { capi_ffi::set(fd, connected?) };
        self.register(name)
    }

    /// Starts to connect and register. An event reports the result, unless this call returns an error. A local
    /// connection blocks and ignores `timeout` (milliseconds). A remote connection ignores `name`.
    pub(crate) fn connect_async(self: &Rc<Self>, name: Option<&str>, timeout: c_int) -> Result<(), c_int> {
        Rc::clone(&self.transport).connect_async(self, name, timeout)
    }

    /// Closes the transport and clears the client id. An event reports it if the main loop handled events.
    pub(crate) fn disconnect(&self) {
        let (kind, name) = if self.is_local() {
            ("IPC", "local".into())
        } else {
            ("TLS", self.remote_name().unwrap_or_default().to_string_lossy())
        };
        log!(Info, c"lrmd_api_disconnect", "Disconnecting {kind} {name} executor connection");
        self.transport.disconnect(self);
        self.token.borrow_mut().take();
    }
}

/// Returns the release whose version of the protocol this client names. That of 2.1.8 promises schemas to remote nodes, which
/// the callers of the older library may not have.
fn own_release() -> Release {
    if cfg!(pacemaker_3) { pacemaker_client::nearest_release() } else { Release::OLDEST }
}

/// Returns the client id in the reply to a registration. Logs and returns `-EPROTO` if the protocol versions differ or
/// the reply is invalid.
fn client_id(reply: &Document) -> Result<String, c_int> {
    const FUNCTION: &CStr = c"lrmd_handshake";
    let Welcome { rc, operation, version, client, .. } = Welcome::of(reply);
    let log_reply = || log!(Error, FUNCTION, "Bad reply: {}", reply.text(reply.root(), Form::Compact));
    if rc == Some(EPROTO) {
        let version = version.unwrap_or("(null)");
        let own = protocol_version(own_release());
        log!(Error, FUNCTION, "Executor protocol version mismatch between client ({own}) and server ({version})");
        return Err(EPROTO);
    }
    if !operation.is_some_and(|operation| operation.eq_ignore_ascii_case(Operation::SignOn.name())) {
        log!(Error, FUNCTION, "Invalid registration message: {}", operation.unwrap_or("(null)"));
        log_reply();
        return Err(EPROTO);
    }
    client.map(str::to_owned).ok_or_else(|| {
        log!(Error, FUNCTION, "No registration token provided");
        log_reply();
        EPROTO
    })
}
