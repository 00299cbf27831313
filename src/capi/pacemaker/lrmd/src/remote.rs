//! Connects to an executor on another host (pacemaker-remoted) over TLS.
//!
//! Notifications that arrive during a synchronous call are reported in the main loop's next iteration.

use crate::connecting::Connecting;
use crate::connection::{Connection, ENOMSG, ENOTCONN, Transport};
use crate::key;
use crate::types::event;
use capi_ffi::pacemaker::{
    Remote as Session, RemoteError, Security, Watch, Watched, c_callback, guarded, log, log_remote, parse, results,
};
use core_messages::executor::{REMOTE_ID, REMOTE_KIND, call_of, remote_kind, set_remote_id};
use core_types::Change;
use core_xml::Document;
use glib_sys::{GFALSE, gboolean, gpointer};
use pacemaker_client::{Connect, connect_tcp, nearest_release};
use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::ffi::{CStr, CString, c_int, c_uint};
use std::net::TcpStream;
use std::os::fd::RawFd;
use std::rc::Rc;
use std::sync::Once;
use std::sync::atomic::{AtomicI32, Ordering};
use std::time::{Duration, Instant};
use sys_tls::{Certificates, Identity};

/// The TLS identity of this client (`DEFAULT_REMOTE_USERNAME`).
const USER: &CStr = c"lrmd";
/// Longest time to wait for a reply, in milliseconds.
const TIMEOUT: c_int = 10_000;
/// Maximum number of notifications that wait during a synchronous call. Further ones are dropped and logged.
const PENDING_MAX: usize = 10_000;

/// A session that stays valid if a callback disconnects.
type Shared = Rc<RefCell<Session>>;

/// The connection of an `lrmd_t` to a remote executor.
pub(crate) struct Remote {
    server: CString,
    port: c_int,
    session: RefCell<Option<Shared>>,
    watch: RefCell<Option<Watch>>,
    /// The TCP connection while `connect_async()` makes it.
    attempt: RefCell<Option<Connecting>>,
    /// Number of replies that will arrive for requests sent without waiting.
    unclaimed_replies: Cell<u32>,
    pending: RefCell<VecDeque<Document>>,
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

/// The id of the last message of any connection.
static LAST: AtomicI32 = AtomicI32::new(0);

/// Returns the id for the next message. All connections share the counter, which restarts at 1 after an overflow.
fn next_id() -> c_int {
    let next = |last: i32| Some(last.checked_add(1).unwrap_or(1));
    LAST.fetch_update(Ordering::Relaxed, Ordering::Relaxed, next).map_or(1, |last| last.checked_add(1).unwrap_or(1))
}

/// Returns whether a remote message has this type, such as reply or notification, ignoring case.
fn is_kind(message: &Document, kind: &str) -> bool {
    message.attribute(message.root(), REMOTE_KIND).is_some_and(|own| own.eq_ignore_ascii_case(kind))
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
fn protect(stream: TcpStream) -> Result<Session, c_int> {
    let session = match Certificates::of_cib_client().filter(|_| nearest_release().has(Change::Certificates)) {
        Some(files) => {
            let identity = Identity::read(&files).map_err(|error| {
                log!(Error, c"pcmk__init_tls", "{error}");
                -libc::ENODATA
            })?;
            Session::over(stream, Security::Certificate(identity), log_remote)
        }
        None => Session::over(stream, Security::Key(USER, &key::load_key().map_err(|code| -code)?), log_remote),
    };
    session.map_err(|error| match error {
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
            session: RefCell::default(),
            watch: RefCell::default(),
            attempt: RefCell::default(),
            unclaimed_replies: Cell::default(),
            pending: RefCell::default(),
            dispatch_source: Cell::default(),
        }
    }

    /// Returns the data for a source or callback, which keeps this transport and its connection alive.
    fn listener(self: &Rc<Self>, connection: &Rc<Connection>) -> Listener {
        Listener { remote: Rc::clone(self), connection: Rc::clone(connection) }
    }

    /// Returns a shared reference to the TLS session, or `None` while disconnected.
    fn session(&self) -> Option<Shared> {
        self.session.borrow().clone()
    }

    /// Stops connecting. No event reports it.
    fn stop_attempt(&self) {
        drop(self.attempt.take());
    }

    /// Returns `server:port` for log lines and the client's name.
    fn address(&self) -> String {
        format!("{}:{}", self.server.to_string_lossy(), self.port)
    }

    /// Drops the session and reports the disconnection with an event.
    fn report_disconnection(&self, connection: &Connection) {
        log!(Info, c"lrmd_tls_connection_destroy", "TLS connection destroyed");
        self.drop_session();
        connection.report_event(event::DISCONNECT, 0);
    }

    /// Drops the TLS session and the queued notifications, and cancels their dispatch. No event reports it.
    fn drop_session(&self) {
        let source = self.dispatch_source.take();
        if source != 0 {
            // SAFETY: g_source_remove(): a source that has not run yet
            unsafe { glib_sys::g_source_remove(source) };
        }
        let (session, pending) = (self.session.borrow_mut().take(), self.pending.take());
        drop((session, pending));
    }

    /// Adds the session's descriptor to the main loop, in place of an earlier one.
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

    /// Starts a TLS session over a connected socket, and returns the descriptor. After a failure,
    /// reports a disconnection and returns a negative errno.
    fn start_tls_session(&self, connection: &Connection, mode: Connect, stream: TcpStream) -> Result<RawFd, c_int> {
        let function = if mode == Connect::Wait { c"lrmd_tls_connect" } else { c"lrmd_tcp_connect_cb" };
        let address = self.address();
        let session = protect(stream).inspect_err(|code| {
            let reason = results::describe(*code);
            log!(Error, function, "TLS session with Pacemaker Remote server {address} failed: {reason}");
            if is_reported_early(*code) {
                connection.report_event(event::CONNECT, if mode == Connect::Wait { -libc::EPROTO } else { *code });
            }
            self.report_disconnection(connection);
        })?;
        log!(Info, function, "TLS connection to Pacemaker Remote server {address} succeeded");
        let fd = session.fd();
        *self.session.borrow_mut() = Some(Rc::new(RefCell::new(session)));
        Ok(fd)
    }

    /// Completes an asynchronous connection: creates the session and registers.
    fn finish_connect(self: &Rc<Self>, connection: &Rc<Connection>, attempt: Connecting) -> Result<(), c_int> {
        const FUNCTION: &CStr = c"lrmd_tcp_connect_cb";
        let stream = attempt.finish().map_err(|errno| {
            let (address, reason) = (self.address(), results::describe(-errno));
            self.report_disconnection(connection);
            log!(Info, FUNCTION, "Could not connect to Pacemaker Remote at {address}: {reason} | rc={errno}");
            -errno
        })?;
        let fd = self.start_tls_session(connection, Connect::Start, stream)?;
        self.watch(connection, fd);
        // the caller's name is not kept, as in the reference
        connection.register(Some(&format!("pacemaker-remote-{}", self.address())))
    }

    /// Sends a request with a new id, and returns the session and the id. Disconnects if sending fails.
    fn send_request(&self, connection: &Connection, message: &Document) -> Result<(Shared, c_int), c_int> {
        let Some(session) = self.session() else { return Err(ENOTCONN) };
        let id = next_id();
        let mut message = message.clone();
        set_remote_id(&mut message, id);
        let sent = session.borrow_mut().send(message.direct_text());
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
        Ok((session, id))
    }

    /// Waits for the reply with this id, and queues notifications meanwhile. `timeout` is in milliseconds; outside 1 to
    /// [`TIMEOUT`], that limit applies. An error is a standard code.
    fn await_reply(
        self: &Rc<Self>,
        connection: &Rc<Connection>,
        session: &RefCell<Session>,
        id: c_int,
        timeout: c_int,
    ) -> Result<Document, c_int> {
        let limit = if (1..=TIMEOUT).contains(&timeout) { timeout } else { TIMEOUT };
        let until = Instant::now() + Duration::from_millis(limit.unsigned_abs().into());
        loop {
            let received = session.borrow_mut().receive(until.saturating_duration_since(Instant::now()));
            let message = parse(&received.map_err(|errno| errno as c_int)?).ok_or(-ENOMSG)?;
            if let Some(reply) = self.match_reply(connection, message, id) {
                return Ok(reply);
            }
        }
    }

    /// Returns the message if it is the reply to this request. Queues notifications, and logs unexpected messages.
    fn match_reply(self: &Rc<Self>, connection: &Rc<Connection>, message: Document, id: c_int) -> Option<Document> {
        const FUNCTION: &CStr = c"read_remote_reply";
        if is_kind(&message, remote_kind::NOTIFICATION) {
            let mut pending = self.pending.borrow_mut();
            if pending.len() < PENDING_MAX {
                pending.push_back(message);
            } else {
                log!(Error, FUNCTION, "Dropping notification: {PENDING_MAX} are already waiting");
            }
            drop(pending);
            self.schedule_dispatch(connection);
        } else if !is_kind(&message, remote_kind::REPLY) {
            let kind = message.attribute(message.root(), REMOTE_KIND).unwrap_or("(null)");
            log!(Error, FUNCTION, "Expected a reply, got {kind}");
        } else {
            let own = message.integer(message.root(), REMOTE_ID).unwrap_or(0);
            if own == id {
                return Some(message);
            }
            self.count_unclaimed(|| log!(Error, FUNCTION, "Got outdated reply, expected id {id} got id {own}"));
        }
        None
    }

    /// Counts a reply to a request that was sent without waiting. Calls `unexpected` if there is no such request.
    fn count_unclaimed(&self, unexpected: impl Fn()) {
        match self.unclaimed_replies.get().checked_sub(1) {
            Some(count) => self.unclaimed_replies.set(count),
            None => unexpected(),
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

    /// Returns the next received message without blocking, or `None` if none is complete. Skips invalid XML.
    ///
    /// # Errors
    /// An errno if the connection is lost.
    fn try_receive(session: &RefCell<Session>) -> Result<Option<Document>, nix::errno::Errno> {
        // a main loop that runs during a synchronous call
        let Ok(mut session) = session.try_borrow_mut() else { return Ok(None) };
        while let Some(text) = session.try_receive()? {
            if let Some(message) = parse(&text) {
                return Ok(Some(message));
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
        self.session.borrow().is_some()
    }

    fn connect(self: Rc<Self>, connection: &Rc<Connection>, in_loop: bool) -> Result<RawFd, c_int> {
        const FUNCTION: &CStr = c"lrmd_tls_connect";
        let stream =
            self.open_stream(FUNCTION, Connect::Wait).inspect_err(|_| self.report_disconnection(connection))?;
        let fd = self.start_tls_session(connection, Connect::Wait, stream)?;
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
            self.drop_session();
        }
    }

    fn post(&self, connection: &Connection, message: &Document) -> Result<c_int, c_int> {
        self.send_request(connection, message)?;
        self.unclaimed_replies.update(|count| count.saturating_add(1));
        Ok(0)
    }

    fn call(
        self: Rc<Self>,
        connection: &Rc<Connection>,
        message: &Document,
        timeout: c_int,
    ) -> Result<Document, c_int> {
        let (session, id) = self.send_request(connection, message)?;
        let reply = self.await_reply(connection, &session, id, timeout).map_err(|code| {
            let reason = results::describe(results::rc_to_legacy(code));
            log!(
                Error,
                c"lrmd_tls_send_recv",
                "Disconnecting remote after request {id} reply not received: {reason} | rc={code} timeout={timeout}ms"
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
    fn poll(&self) -> c_int {
        let Some(session) = self.session() else { return ENOTCONN };
        if !self.pending.borrow().is_empty() {
            return 1;
        }
        match Remote::try_receive(&session) {
            Ok(None) => 0,
            Ok(Some(message)) => {
                self.pending.borrow_mut().push_back(message);
                1
            }
            Err(_) => 1,
        }
    }

    fn dispatch(&self, connection: &Connection) {
        let Some(session) = self.session() else { return };
        // a callback may end the connection
        let ended = || self.session().is_none_or(|now| !Rc::ptr_eq(&now, &session));
        loop {
            let queued = self.pending.borrow_mut().pop_front();
            let message = match queued.map_or_else(|| Remote::try_receive(&session), |message| Ok(Some(message))) {
                Ok(Some(message)) => message,
                Ok(None) => return,
                Err(_) => break,
            };
            if is_kind(&message, remote_kind::NOTIFICATION) {
                connection.handle_notification(&message);
                if ended() || capi_ffi::pacemaker::is_unwinding() {
                    return;
                }
            } else if is_kind(&message, remote_kind::REPLY) {
                let id = call_of(&message).unwrap_or(0);
                self.count_unclaimed(|| {
                    log!(Error, c"lrmd_tls_dispatch", "Got outdated Pacemaker Remote reply {id}");
                });
            }
        }
        let name = connection.remote_name().unwrap_or(c"local").to_string_lossy();
        log!(Info, c"lrmd_tls_dispatch", "Lost {name} executor connection while reading data");
        self.disconnect(connection);
    }
}
