//! Connects to an executor on another host (pacemaker-remoted) over TLS.
//!
//! Notifications that arrive during a synchronous call are reported in the main loop's next iteration.

use crate::connecting::Connecting;
use crate::connection::{Connection, ENOMSG, ENOTCONN, Transport};
use crate::key;
use crate::types::event;
use capi_ffi::pacemaker::{
    Remote as Stream, RemoteError, Security, Watch, Watched, c_callback, guarded, log, log_remote, parse, results,
};
use core_types::Change;
use core_xml::Document;
use glib_sys::{GFALSE, gboolean, gpointer};
use pacemaker_client::executor::{Incoming, REMOTE_USER, Settings};
use pacemaker_client::session::Request;
use pacemaker_client::{CallId, Connect, connect_tcp, nearest_release};
use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::ffi::{CStr, CString, c_int, c_uint};
use std::net::TcpStream;
use std::os::fd::RawFd;
use std::rc::Rc;
use std::sync::Once;
use std::time::{Duration, Instant};
use sys_tls::{Certificates, Identity};

/// Maximum number of notifications that wait during a synchronous call. Further ones are dropped and logged.
const PENDING_MAX: usize = 10_000;

/// A stream that stays valid if a callback disconnects.
type Shared = Rc<RefCell<Stream>>;

/// The connection of an `lrmd_t` to a remote executor.
pub(crate) struct Remote {
    server: CString,
    port: c_int,
    stream: RefCell<Option<Shared>>,
    watch: RefCell<Option<Watch>>,
    /// The TCP connection while `connect_async()` makes it.
    attempt: RefCell<Option<Connecting>>,
    pending: RefCell<VecDeque<Incoming>>,
    /// The main loop's source that handles `pending` in the next iteration.
    dispatch_source: Cell<c_uint>,
}

/// The data of the main loop's sources and callbacks: a transport and its connection.
#[derive(Clone)]
struct Listener {
    remote: Rc<Remote>,
    connection: Rc<Connection>,
}

impl Watched for Listener {
    fn readable(&self, live: &Cell<bool>) -> bool {
        self.remote.dispatch(&self.connection);
        live.get()
    }

    fn ended(&self) {
        self.remote.watch.borrow_mut().take();
        self.remote.report_disconnection(&self.connection);
    }
}

/// Makes writing to a lost connection fail instead of ending the process. Callers of the reference rely on that. Only the first
/// call in a process does anything.
fn ignore_sigpipe() {
    static ONCE: Once = Once::new();
    // SAFETY: signal(2): no handler is installed
    ONCE.call_once(|| _ = unsafe { libc::signal(libc::SIGPIPE, libc::SIG_IGN) });
}

/// Does the TLS handshake: with certificates if the release knows them and they are configured, else with the shared key. An error
/// is a negative errno.
fn protect(socket: TcpStream) -> Result<Stream, c_int> {
    let stream = match Certificates::of_cib_client().filter(|_| nearest_release().has(Change::Certificates)) {
        Some(files) => {
            let identity = Identity::read(&files).map_err(|error| {
                log!(Error, c"pcmk__init_tls", "{error}");
                -libc::ENODATA
            })?;
            Stream::over(socket, Security::Certificate(identity), log_remote)
        }
        None => Stream::over(socket, Security::Key(REMOTE_USER, &key::load_key().map_err(|code| -code)?), log_remote),
    };
    stream.map_err(|error| match error {
        RemoteError::Unreachable => ENOTCONN,
        RemoteError::TlsFailed => -libc::EKEYREJECTED,
    })
}

/// Returns whether the event for a failed attempt comes before that for the disconnection. Pacemaker 3.0 reports a failed TLS
/// handshake so, even for a synchronous attempt.
fn is_reported_early(code: c_int) -> bool {
    cfg!(pacemaker_3) && code == -libc::EKEYREJECTED
}

/// Handles pending notifications in the main loop's next iteration.
unsafe extern "C-unwind" fn dispatch_pending(data: gpointer) -> gboolean {
    guarded(GFALSE, || {
        // SAFETY: the source's own data, which it has as long as it runs
        let Listener { remote, connection } = unsafe { &*data.cast::<Listener>() }.clone();
        remote.dispatch_source.set(0);
        remote.dispatch(&connection);
        GFALSE
    })
}

/// Frees the [`Listener`] of [`Remote::schedule_dispatch`] when GLib destroys the source.
unsafe extern "C-unwind" fn free_source_data(data: gpointer) {
    // SAFETY: made by `schedule_dispatch`; the source calls this once
    guarded((), || drop(unsafe { Box::from_raw(data.cast::<Listener>()) }));
}

impl Remote {
    /// Creates a transport for a server and port. Does not connect.
    pub(crate) fn new(server: CString, port: c_int) -> Remote {
        Remote {
            server,
            port,
            stream: RefCell::default(),
            watch: RefCell::default(),
            attempt: RefCell::default(),
            pending: RefCell::default(),
            dispatch_source: Cell::default(),
        }
    }

    /// Returns the data for a source or callback, which keeps this transport and its connection alive.
    fn listener(self: &Rc<Self>, connection: &Rc<Connection>) -> Listener {
        Listener { remote: Rc::clone(self), connection: Rc::clone(connection) }
    }

    /// Returns a shared reference to the TLS stream, or `None` while disconnected.
    fn stream(&self) -> Option<Shared> {
        self.stream.borrow().clone()
    }

    /// Stops connecting. No event reports it.
    fn stop_attempt(&self) {
        drop(self.attempt.take());
    }

    /// Returns `server:port` for log lines.
    fn address(&self) -> String {
        format!("{}:{}", self.server.to_string_lossy(), self.port)
    }

    /// Drops the stream and reports the disconnection with an event.
    fn report_disconnection(&self, connection: &Connection) {
        log!(Info, c"lrmd_tls_connection_destroy", "TLS connection destroyed");
        self.drop_stream();
        connection.report_event(event::DISCONNECT, 0);
    }

    /// Drops the TLS stream and the queued notifications, and cancels their dispatch. No event reports it.
    fn drop_stream(&self) {
        let source = self.dispatch_source.take();
        if source != 0 {
            // SAFETY: g_source_remove(): a source that has not run yet
            unsafe { glib_sys::g_source_remove(source) };
        }
        let (stream, pending) = (self.stream.borrow_mut().take(), self.pending.take());
        drop((stream, pending));
    }

    /// Adds the stream's descriptor to the main loop, in place of an earlier one.
    fn watch(self: &Rc<Self>, connection: &Rc<Connection>, fd: RawFd) {
        *self.watch.borrow_mut() = Some(Watch::new(fd, Rc::new(self.listener(connection))));
    }

    /// Opens the TCP connection. Logs a failure under the reference's function name `function`, and returns `-ENOTCONN`.
    fn open_stream(&self, function: &CStr, mode: Connect) -> Result<TcpStream, c_int> {
        ignore_sigpipe();
        connect_tcp(&self.server.to_string_lossy(), self.port, mode, log_remote).map_err(|_| {
            let (address, reason, code) = (self.address(), results::describe(ENOTCONN), libc::ENOTCONN);
            log!(Warning, function, "Pacemaker Remote connection to {address} failed: {reason} | rc={code}");
            ENOTCONN
        })
    }

    /// Starts TLS over a connected socket, and returns the descriptor. After a failure,
    /// reports a disconnection and returns a negative errno.
    fn start_tls(&self, connection: &Connection, mode: Connect, socket: TcpStream) -> Result<RawFd, c_int> {
        let function = if mode == Connect::Wait { c"lrmd_tls_connect" } else { c"lrmd_tcp_connect_cb" };
        let address = self.address();
        let stream = protect(socket).inspect_err(|code| {
            let reason = results::describe(*code);
            log!(Error, function, "TLS session with Pacemaker Remote server {address} failed: {reason}");
            if is_reported_early(*code) {
                connection.report_event(event::CONNECT, if mode == Connect::Wait { -libc::EPROTO } else { *code });
            }
            self.report_disconnection(connection);
        })?;
        log!(Info, function, "TLS connection to Pacemaker Remote server {address} succeeded");
        let fd = stream.fd();
        *self.stream.borrow_mut() = Some(Rc::new(RefCell::new(stream)));
        Ok(fd)
    }

    /// Completes an asynchronous connection: creates the stream and registers.
    fn finish_connect(self: &Rc<Self>, connection: &Rc<Connection>, attempt: Connecting) -> Result<(), c_int> {
        const FUNCTION: &CStr = c"lrmd_tcp_connect_cb";
        let stream = attempt.finish().map_err(|errno| {
            let (address, reason) = (self.address(), results::describe(-errno));
            self.report_disconnection(connection);
            log!(Info, FUNCTION, "Could not connect to Pacemaker Remote at {address}: {reason} | rc={errno}");
            -errno
        })?;
        let fd = self.start_tls(connection, Connect::Start, stream)?;
        self.watch(connection, fd);
        // the caller's name is not kept, as in the reference
        connection.register(Some(&Settings::remote_name(&self.server.to_string_lossy(), self.port)))
    }

    /// Sends a request, and returns the stream that will have its reply. Disconnects if sending fails.
    fn send_request(&self, connection: &Connection, request: Request) -> Result<Shared, c_int> {
        let Some(stream) = self.stream() else { return Err(ENOTCONN) };
        let sent = stream.borrow_mut().send(request.into_text());
        sent.map_err(|errno| {
            let code = -(errno as c_int);
            let reason = results::describe(code);
            log!(
                Error,
                c"send_remote_message",
                "Disconnecting because TLS message could not be sent to Pacemaker Remote: {reason}"
            );
            self.disconnect(connection);
            code
        })?;
        Ok(stream)
    }

    /// Waits for the reply to a call, and queues notifications meanwhile. An error is a standard code.
    fn await_reply(
        self: &Rc<Self>,
        connection: &Rc<Connection>,
        stream: &RefCell<Stream>,
        id: CallId,
        timeout: Duration,
    ) -> Result<Document, c_int> {
        let until = Instant::now() + timeout;
        loop {
            let received = stream.borrow_mut().receive(until.saturating_duration_since(Instant::now()));
            let message = parse(&received.map_err(|errno| errno as c_int)?).ok_or(-ENOMSG)?;
            if connection.is_reply(id, &message) {
                return Ok(message);
            }
            if let Some(incoming) = connection.interpret(message) {
                self.set_aside(connection, incoming, id);
            }
        }
    }

    /// Queues a notification that has arrived during the wait for a call's reply. Logs an unexpected message.
    fn set_aside(self: &Rc<Self>, connection: &Rc<Connection>, incoming: Incoming, awaited: CallId) {
        const FUNCTION: &CStr = c"read_remote_reply";
        match incoming {
            Incoming::Event(_) if self.pending.borrow().len() >= PENDING_MAX => {
                log!(Error, FUNCTION, "Dropping notification: {PENDING_MAX} are already waiting");
            }
            Incoming::Event(_) => {
                self.pending.borrow_mut().push_back(incoming);
                self.schedule_dispatch(connection);
            }
            Incoming::Outdated { id, .. } => {
                log!(Error, FUNCTION, "Got outdated reply, expected id {awaited} got id {id}");
            }
            Incoming::Unknown(kind) => {
                log!(Error, FUNCTION, "Expected a reply, got {}", kind.as_deref().unwrap_or("(null)"));
            }
            Incoming::Reply(..) | Incoming::Unanswered(_) => {}
        }
    }

    /// Makes the main loop handle queued notifications in its next iteration. Does nothing if that is scheduled
    /// already, or if the connection is not in the main loop.
    fn schedule_dispatch(self: &Rc<Self>, connection: &Rc<Connection>) {
        if self.dispatch_source.get() != 0 || self.watch.borrow().is_none() {
            return;
        }
        let data = Box::into_raw(Box::new(self.listener(connection)));
        let priority = glib_sys::G_PRIORITY_HIGH;
        let (next, forget) =
            (c_callback!(dispatch_pending, fn(gpointer) -> gboolean), c_callback!(free_source_data, fn(gpointer)));
        // SAFETY: g_idle_add_full(): the data lives until `free_source_data`, which the source calls once
        let source = unsafe { glib_sys::g_idle_add_full(priority, Some(next), data.cast(), Some(forget)) };
        self.dispatch_source.set(source);
    }

    /// Returns the next received message without blocking, or `None` if none is complete. Skips invalid XML, and unknown
    /// notifications.
    ///
    /// # Errors
    /// An errno if the connection is lost.
    fn try_receive(connection: &Connection, stream: &RefCell<Stream>) -> Result<Option<Incoming>, nix::errno::Errno> {
        // a main loop that runs during a synchronous call
        let Ok(mut stream) = stream.try_borrow_mut() else { return Ok(None) };
        while let Some(text) = stream.try_receive()? {
            if let Some(incoming) = parse(&text).and_then(|message| connection.interpret(message)) {
                return Ok(Some(incoming));
            }
        }
        Ok(None)
    }
}

impl Transport for Remote {
    fn is_local(&self) -> bool {
        false
    }

    fn is_connected(&self) -> bool {
        self.stream.borrow().is_some()
    }

    fn connect(self: Rc<Self>, connection: &Rc<Connection>, in_loop: bool) -> Result<RawFd, c_int> {
        const FUNCTION: &CStr = c"lrmd_tls_connect";
        let stream =
            self.open_stream(FUNCTION, Connect::Wait).inspect_err(|_| self.report_disconnection(connection))?;
        let fd = self.start_tls(connection, Connect::Wait, stream)?;
        if in_loop {
            self.watch(connection, fd);
        }
        Ok(fd)
    }

    /// Starts to connect. Ignores `name` and registers as `pacemaker-remote-SERVER:PORT`, as the reference does.
    fn connect_async(
        self: Rc<Self>,
        connection: &Rc<Connection>,
        _name: Option<&str>,
        timeout: c_int,
    ) -> Result<(), c_int> {
        self.stop_attempt();
        let stream = self.open_stream(c"lrmd_tls_connect_async", Connect::Start);
        if let (Err(code), false) = (&stream, cfg!(pacemaker_3)) {
            connection.report_event(event::CONNECT, *code);
        }
        let stream = stream?;
        let Listener { remote, connection } = self.listener(connection);
        let ended = move || {
            let Some(attempt) = remote.attempt.take() else { return };
            let code = remote.finish_connect(&connection, attempt).err().unwrap_or(0);
            if !is_reported_early(code) {
                connection.report_event(event::CONNECT, code);
            }
        };
        *self.attempt.borrow_mut() = Some(Connecting::new(stream, timeout, ended));
        Ok(())
    }

    fn disconnect(&self, connection: &Connection) {
        self.stop_attempt();
        let watch = self.watch.borrow_mut().take();
        if watch.is_some() {
            drop(watch);
            self.report_disconnection(connection);
        } else {
            self.drop_stream();
        }
    }

    fn post(&self, connection: &Connection, request: Request) -> Result<c_int, c_int> {
        self.send_request(connection, request).map(|_| 0)
    }

    fn call(
        self: Rc<Self>,
        connection: &Rc<Connection>,
        request: Request,
        requested: c_int,
    ) -> Result<Document, c_int> {
        let Request { call: id, timeout, .. } = request;
        let stream = self.send_request(connection, request)?;
        let reply = self.await_reply(connection, &stream, id, timeout).map_err(|code| {
            let reason = results::describe(results::rc_to_legacy(code));
            log!(
                Error,
                c"lrmd_tls_send_recv",
                "Disconnecting remote after request {id} reply not received: {reason} | rc={code} timeout={requested}ms"
            );
            self.disconnect(connection);
            results::rc_to_legacy(code)
        })?;
        if self.watch.borrow().is_some() {
            self.schedule_dispatch(connection);
        }
        Ok(reply)
    }

    /// Returns 1 also if the connection has ended.
    fn poll(&self, connection: &Connection) -> c_int {
        let Some(stream) = self.stream() else { return ENOTCONN };
        if !self.pending.borrow().is_empty() {
            return 1;
        }
        match Remote::try_receive(connection, &stream) {
            Ok(None) => 0,
            Ok(Some(message)) => {
                self.pending.borrow_mut().push_back(message);
                1
            }
            Err(_) => 1,
        }
    }

    fn dispatch(&self, connection: &Connection) {
        let Some(stream) = self.stream() else { return };
        // a callback may end the connection
        let ended = || self.stream().is_none_or(|now| !Rc::ptr_eq(&now, &stream));
        loop {
            let queued = self.pending.borrow_mut().pop_front();
            let next = queued.map_or_else(|| Remote::try_receive(connection, &stream), |queued| Ok(Some(queued)));
            match next {
                Ok(Some(Incoming::Event(event))) => {
                    connection.deliver(&event);
                    if ended() || capi_ffi::pacemaker::is_unwinding() {
                        return;
                    }
                }
                Ok(Some(Incoming::Outdated { call, .. })) => {
                    log!(Error, c"lrmd_tls_dispatch", "Got outdated Pacemaker Remote reply {call}");
                }
                Ok(Some(Incoming::Reply(..) | Incoming::Unanswered(_) | Incoming::Unknown(_))) => {}
                Ok(None) => return,
                Err(_) => break,
            }
        }

        let name = connection.remote_name().unwrap_or(c"local").to_string_lossy();
        log!(Info, c"lrmd_tls_dispatch", "Lost {name} executor connection while reading data");
        self.disconnect(connection);
    }
}
