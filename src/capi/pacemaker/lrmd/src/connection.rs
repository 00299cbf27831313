//! A connection to an executor: joins a session of `pacemaker_client` with a transport, converts its errors to C's, and passes its
//! events to callbacks. The session is only borrowed for single steps, and never while a transport waits or a callback runs.

use crate::types::{Event, EventCallback, Lrmd, Operations, ProxyCallback};
use crate::xml;
use capi_ffi::pacemaker::{call, log, results};
use capi_ffi::{Backlink, Object, Out, Share, write_optional};
use core_messages::executor::rc_of;
use core_types::Release;
use core_xml::{Document, Form};
use pacemaker_client::CallId;
use pacemaker_client::executor::{self, Command, Incoming, RegistrationError, Session, Settings, Timeouts};
use pacemaker_client::session::{Request, Session as _};
use std::cell::{Cell, RefCell};
use std::ffi::{CStr, CString, c_int, c_void};
use std::os::fd::RawFd;
use std::rc::Rc;
use std::time::Instant;

pub(crate) const EINVAL: c_int = -libc::EINVAL;
pub(crate) const ENOTCONN: c_int = -libc::ENOTCONN;
pub(crate) const ENOMSG: c_int = -libc::ENOMSG;
const EPROTO: c_int = -libc::EPROTO;
const ECOMM: c_int = -libc::ECOMM;

/// Moves the messages of a session, over local IPC or TLS. `connection` is always the connection that owns the transport.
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
    fn post(&self, connection: &Connection, request: Request) -> Result<c_int, c_int>;
    /// Sends a request and waits for its reply. `requested` is the caller's timeout in milliseconds, for the log.
    fn call(self: Rc<Self>, connection: &Rc<Connection>, request: Request, requested: c_int)
    -> Result<Document, c_int>;
    /// Returns a positive number if an event is waiting, for callers without a main loop.
    fn poll(&self, connection: &Connection) -> c_int;
    /// Handles all waiting events.
    fn dispatch(&self, connection: &Connection);
}

/// The private data of an `lrmd_t`. The main loop's sources share it, so that it stays valid if a callback deletes the `lrmd_t`.
pub(crate) struct Connection {
    pub(crate) handle: Backlink<Lrmd>,
    pub(crate) callback: Cell<Option<EventCallback>>,
    proxy: Cell<Option<(ProxyCallback, *mut c_void)>>,
    /// Each registration starts a new one.
    session: RefCell<Session>,
    /// The remote node's name in the cluster.
    remote_name: Option<CString>,
    transport: Rc<dyn Transport>,
}

impl Lrmd {
    /// Creates the structure, which keeps a share of its connection.
    pub(crate) fn new(operations: Operations, connection: Rc<Connection>) -> Lrmd {
        Lrmd { operations: Some(Box::new(operations)), connection: Share::new(connection) }
    }
}

// SAFETY: the structure owns this share
unsafe impl Object for Lrmd {
    type State = Connection;

    fn state(&self) -> *const Connection {
        self.connection.as_ptr()
    }
}

impl Connection {
    /// Creates the private data of `handle`, without callbacks. Does not connect.
    pub(crate) fn new(
        handle: Backlink<Lrmd>,
        remote_name: Option<CString>,
        transport: Rc<dyn Transport>,
    ) -> Connection {
        Connection {
            handle,
            callback: Cell::default(),
            proxy: Cell::default(),
            session: RefCell::new(new_session(&*transport, None, false)),
            remote_name,
            transport,
        }
    }

    /// Sets or removes the callback for messages of a remote node's clients.
    ///
    /// # Safety
    /// The callback accepts `data`, and only borrows its message.
    pub(crate) unsafe fn set_proxy(&self, callback: Option<ProxyCallback>, data: *mut c_void) {
        self.proxy.set(callback.map(|callback| (callback, data)));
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
        self.transport.poll(self)
    }

    /// Handles all waiting events, for callers without a main loop.
    pub(crate) fn dispatch(&self) {
        self.transport.dispatch(self);
    }

    /// Calls the callback with an event that has only a kind and, for a connection, a result.
    pub(crate) fn report_event(&self, kind: u32, code: c_int) {
        if let Some(callback) = self.callback.get() {
            callback.report(Event { connection_code: code, ..Event::new(kind, self.remote_name()) });
        }
    }

    /// Returns whether a message from a remote executor is the reply to a call.
    pub(crate) fn is_reply(&self, call: CallId, message: &Document) -> bool {
        self.session.borrow().is_reply(call, message)
    }

    /// Passes any other message to the session, and returns what it is.
    pub(crate) fn interpret(&self, message: Document) -> Option<Incoming> {
        self.session.borrow_mut().handle_message(message, Instant::now())
    }

    /// Passes an event of the executor to the callbacks.
    pub(crate) fn deliver(&self, event: &executor::Event) {
        if let executor::Event::Relayed(notice) = event {
            self.call_proxy(notice.message());
        } else if let Some(callback) = self.callback.get()
            && let Some(event) = Event::of(event, self.remote_name())
        {
            callback.report(event);
        }
    }

    /// Passes a message of a remote node's client to the proxy callback.
    fn call_proxy(&self, notice: &Document) {
        let Some((callback, data)) = self.proxy.get() else { return };
        let lrmd = self.handle.as_ptr();
        if lrmd.is_null() {
            return;
        }

        xml::with_node(notice, |message| {
            // SAFETY: the callback accepts its data, as `set_proxy` requires; the object lives, and so does the node
            call(|| unsafe { callback(lrmd, data, message) });
        });
    }

    /// Sends a proxy's message without waiting for its reply. Returns a number that is not negative.
    pub(crate) fn relay(&self, message: Document) -> Result<c_int, c_int> {
        let request = self.session.borrow_mut().relay(message);
        self.post(request)
    }

    /// Sends a request without waiting. The session expects no reply to one that was not sent.
    fn post(&self, request: Request) -> Result<c_int, c_int> {
        let call = request.call;
        self.transport.post(self, request).inspect_err(|_| self.session.borrow_mut().cancel(call))
    }

    /// Sends a request. Returns the result in its reply, and the reply.
    pub(crate) fn request(self: &Rc<Self>, command: &Command) -> Result<(c_int, Document), c_int> {
        const FUNCTION: &CStr = c"lrmd_send_command";
        let request = self.make_request(|session| session.request(command))?;
        let received = Rc::clone(&self.transport).call(self, request, command.timeout());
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
        let sent = self.make_request(|session| session.post(request)).and_then(|request| self.post(request));
        self.log_disconnection();
        sent.unwrap_or_else(|code| code)
    }

    /// Lets the session make a request. Fails with `-ENOTCONN` without a connection, and `-EINVAL` before the registration.
    fn make_request(
        &self,
        make: impl FnOnce(&mut Session) -> Result<Request, pacemaker_client::Error>,
    ) -> Result<Request, c_int> {
        if !self.is_connected() {
            return Err(ENOTCONN);
        }
        make(&mut self.session.borrow_mut()).map_err(|error| match error {
            pacemaker_client::Error::Busy => -libc::ENOBUFS,
            _ => EINVAL,
        })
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
        let mut session = new_session(&*self.transport, name, self.proxy.get().is_some());
        let hello = session.register();
        self.session.replace(session);

        let registered = match Rc::clone(&self.transport).call(self, hello, -1) {
            Ok(reply) => self.read_welcome(&reply),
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
        registered.inspect_err(|_| self.disconnect())
    }

    /// Passes the reply to the registration to the session. Logs why it is not accepted, and then returns `-EPROTO`.
    fn read_welcome(&self, reply: &Document) -> Result<(), c_int> {
        const FUNCTION: &CStr = c"lrmd_handshake";
        let Err(error) = self.session.borrow_mut().read_welcome(reply) else { return Ok(()) };

        log!(Error, FUNCTION, "{error}");
        if !matches!(error, RegistrationError::Incompatible { .. }) {
            log!(Error, FUNCTION, "Bad reply: {}", reply.text(reply.root(), Form::Compact));
        }
        Err(EPROTO)
    }

    /// Connects and registers. With a null `fd`, the main loop handles events. Otherwise, `fd` receives the descriptor, and the
    /// caller polls it.
    pub(crate) fn connect(self: &Rc<Self>, name: Option<&str>, fd: Out<c_int>) -> Result<(), c_int> {
        let connected = Rc::clone(&self.transport).connect(self, fd.is_none())?;
        write_optional(fd, connected);
        self.register(name)
    }

    /// Starts to connect and register. An event reports the result, unless this call returns an error. A local
    /// connection blocks and ignores `timeout` (milliseconds). A remote connection ignores `name`.
    pub(crate) fn connect_async(self: &Rc<Self>, name: Option<&str>, timeout: c_int) -> Result<(), c_int> {
        Rc::clone(&self.transport).connect_async(self, name, timeout)
    }

    /// Closes the transport and ends the session. An event reports it if the main loop handled events.
    pub(crate) fn disconnect(&self) {
        let (kind, name) = if self.is_local() {
            ("IPC", "local".into())
        } else {
            ("TLS", self.remote_name().unwrap_or_default().to_string_lossy())
        };
        log!(Info, c"lrmd_api_disconnect", "Disconnecting {kind} {name} executor connection");
        self.transport.disconnect(self);
        self.session.borrow_mut().handle_disconnect();
    }
}

/// Returns the release whose version of the protocol this client names. That of 2.1.8 promises schemas to remote nodes, which
/// the callers of the older library may not have.
fn own_release() -> Release {
    if cfg!(pacemaker_3) { pacemaker_client::nearest_release() } else { Release::OLDEST }
}

/// Creates the session for a transport.
fn new_session(transport: &dyn Transport, name: Option<&str>, is_proxy: bool) -> Session {
    let settings = |timeouts| Settings {
        name: name.map(str::to_owned),
        release: own_release(),
        timeouts,
        is_verbatim: true,
        is_proxy,
        wants_inheritance: false,
    };
    if transport.is_local() {
        Session::local(settings(Timeouts::LibraryLocal))
    } else {
        Session::remote(settings(Timeouts::LibraryRemote))
    }
}
