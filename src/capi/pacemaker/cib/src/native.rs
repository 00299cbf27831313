//! Connects to this host's CIB manager over libqb IPC.
//!
//! Counterpart: `lib/cib/cib_native.c` (2.1.5). The GLib main loop delivers events and replies to asynchronous calls. If the
//! caller polls the descriptor itself, they are not delivered.

use crate::codes::{ECOMM, EINVAL, ENOMSG, ENOTCONN, EPROTO};
use crate::connection::{ClientIds, Connection, Outcome, Variant};
use crate::requests::is_consistent;
use crate::session::{Registration, client_name, text_of};
use crate::types::{Cib, Dnotify, purpose, state, variant};
use crate::watch::{dispatch, watch};
use crate::{notifications, replies};
use capi_ffi::pacemaker::{HEADER_SIZE, Ipc, Watch, dispatch_events, entry, log, parse, results};
use capi_ffi::{Handle, Out, Text};
use pacemaker_client::cib::{CallOptions, Channel, Command, Mismatch, Operation, Reply, Session, socket};
use pacemaker_client::session::Request;
use std::cell::{Cell, RefCell};
use std::ffi::{CStr, c_int, c_uint};
use std::rc::Rc;
use std::time::Duration;

const SIGNON: &CStr = c"cib_native_signon_raw";
const PERFORM: &CStr = c"cib_native_perform_op_delegate";

/// Timeout of a request in seconds (`PCMK__IPC_TIMEOUT`).
const TIMEOUT: c_int = 120;
/// Timeout of a request if the caller has set none.
const SHORT_TIMEOUT: Duration = Duration::from_secs(5);
/// Minimum size of the message buffer, in bytes, for connections in the main loop.
const MIN_BUFFER: usize = 512 << 10;

/// The variant for this host's manager.
#[derive(Default)]
pub(crate) struct Native {
    /// The IPC connection. The main loop's source shares it, so that it stays valid if a callback signs off.
    ipc: RefCell<Option<Rc<Ipc>>>,
    registration: Registration,
    /// Name of the manager's socket.
    socket: Cell<&'static str>,
    dnotify: Cell<Option<Dnotify>>,
    watch: RefCell<Option<Watch>>,
}

impl Variant for Native {
    fn kind(&self) -> u32 {
        variant::NATIVE
    }

    fn sign_on(&self, cib: &Rc<Connection>, name: Text, purpose: c_uint) -> c_int {
        self.sign_on_raw(cib, name, purpose, None)
    }

    fn sign_off(&self, cib: &Connection) -> c_int {
        log!(Debug, c"cib_native_signoff", "Disconnecting from the CIB manager");
        notifications::remove_all(cib);
        replies::remove_all();

        let was_watched = self.close();
        cib.set_signed_off();

        // The callback for a lost connection is called for a sign-off, too.
        if was_watched && let Some(notify) = self.dnotify.get() {
            notify.call(cib.as_ptr());
        }
        0
    }

    fn shut_down(&self, cib: &Connection) -> c_int {
        if cib.is_signed_on() {
            self.sign_off(cib);
        }

        // A connection that a request has found closed is still in the main loop.
        self.close();
        0
    }

    fn perform(&self, cib: &Connection, command: Command) -> Outcome {
        let outcome = self.exchange(cib, &command).unwrap_or_else(Outcome::Code);

        if !self.ipc().is_ok_and(|ipc| ipc.is_connected()) {
            log!(Error, PERFORM, "The CIB manager disconnected");
            cib.set_state(state::DISCONNECTED);
        }
        outcome
    }

    fn client_ids(&self) -> ClientIds {
        let id = self.registration.client_id();
        ClientIds { for_async: id, for_sync: id }
    }

    fn log_missing_operation(&self) {
        log!(Error, PERFORM, "No operation specified");
    }

    /// As upstream does, returns the size of the manager's acknowledgement with its header.
    fn subscribe(&self, cib: &Connection, event: Option<&str>, is_wanted: bool) -> c_int {
        if !cib.is_signed_on() {
            return 0;
        }
        let Some(session) = self.registration.session() else { return ECOMM };

        let seconds = u64::try_from(cib.call_timeout()).ok().filter(|seconds| *seconds > 0);
        let timeout = seconds.map_or(SHORT_TIMEOUT, Duration::from_secs);
        let reply = self.call(&session.subscribe(event, is_wanted), Some(timeout));
        reply.map_or(ECOMM, |reply| c_int::try_from(HEADER_SIZE + reply.len() + 1).unwrap_or(c_int::MAX))
    }

    fn set_dnotify(&self, notify: Option<Dnotify>) -> c_int {
        self.dnotify.set(notify);
        0
    }

    fn handle_loss(&self, cib: &Connection) {
        log!(Error, c"mainloop_gio_callback", "Connection to {} closed", self.socket.get());
        self.close();
        cib.set_state(state::DISCONNECTED);

        if let Some(notify) = self.dnotify.get() {
            notify.call(cib.as_ptr());
        }
    }
}

impl Native {
    /// Returns the connection, or `-ENOTCONN`.
    fn ipc(&self) -> Result<Rc<Ipc>, c_int> {
        self.ipc.borrow().clone().ok_or(ENOTCONN)
    }

    /// Sends a request and returns the text of its reply. Fails with `-ENOTCONN` without a connection, and `-ECOMM` without a reply.
    fn call(&self, request: &Request, timeout: Option<Duration>) -> Result<String, c_int> {
        self.ipc()?.call(&text_of(request), timeout).map_err(|_| ECOMM)
    }

    /// Sends a request without waiting for a reply. Fails as [`Native::call`] does.
    fn send(&self, request: &Request, timeout: Option<Duration>) -> Result<(), c_int> {
        self.ipc()?.send(&text_of(request), timeout).map_err(|_| ECOMM)
    }

    /// Registers with the manager, which replies with a client id.
    fn register(&self, cib: &Connection, name: Option<&str>) -> Result<(), c_int> {
        // In 3.0, the registration counts as a call.
        if cfg!(pacemaker_3) {
            cib.next_call();
        }

        let session = Session::new(Channel::Local);
        let reply = self.call(&session.register(name), None).map_err(|_| ECOMM)?;

        self.registration.complete(session, &parse(&reply).ok_or(EPROTO)?).map_err(|mismatch| {
            if let Mismatch::Operation(kind) = mismatch {
                log!(Info, SIGNON, "Reply to CIB registration message has unknown type '{kind}'");
            }
            EPROTO
        })
    }

    /// Signs on. With `event_fd`, the caller gets the descriptor, and the main loop does not handle the connection. Signs off if
    /// connecting or registering fails.
    fn sign_on_raw(&self, cib: &Rc<Connection>, name: Text, purpose: c_uint, event_fd: Out<c_int>) -> c_int {
        let (state, service) = match purpose {
            purpose::COMMAND => (state::CONNECTED_COMMAND, socket::COMMANDS),
            purpose::COMMAND_NONBLOCKING => (state::CONNECTED_COMMAND, socket::ASYNCHRONOUS),
            purpose::QUERY => (state::CONNECTED_QUERY, socket::QUERIES),
            _ => return ENOTCONN,
        };
        cib.set_call_timeout(TIMEOUT);
        cib.set_state(state);

        let name = client_name(name);
        let client = name.as_deref().unwrap_or("(null)");
        let registered = self
            .connect(cib, service, event_fd)
            .inspect_err(|_| log!(Info, SIGNON, "Could not connect to CIB manager for {client}"))
            .and_then(|()| self.register(cib, name.as_deref()));

        if let Err(code) = registered {
            log!(Info, SIGNON, "Connection to CIB manager for {client} failed: {}", results::describe(code));
            self.sign_off(cib);
            return code;
        }
        log!(Info, SIGNON, "Successfully connected to CIB manager for {client}");
        0
    }

    /// Replaces the IPC connection by a new one. Adds that to the main loop, unless the caller wants its descriptor.
    fn connect(&self, cib: &Rc<Connection>, service: &'static str, event_fd: Out<c_int>) -> Result<(), c_int> {
        let least = if event_fd.is_none() { MIN_BUFFER } else { 0 };
        let ipc = Rc::new(Ipc::connect(service, least).map_err(|_| ENOTCONN)?);

        self.close();
        self.socket.set(service);
        self.ipc.replace(Some(Rc::clone(&ipc)));

        if let Some(event_fd) = event_fd {
            event_fd.write(ipc.fd());
        } else {
            let watch = watch(cib, ipc.fd(), move |cib, is_watched| deliver_events(cib, &ipc, is_watched));
            self.watch.replace(Some(watch));
        }
        Ok(())
    }

    /// Sends a request with the next call id, and waits for the reply to a synchronous one. An error is a negative errno for a
    /// failure to communicate or for inconsistent options.
    fn exchange(&self, cib: &Connection, command: &Command) -> Result<Outcome, c_int> {
        let session = self.registration.session().ok_or(EPROTO)?;
        let call = cib.next_call();
        if !is_consistent(command.options) {
            return Err(EPROTO);
        }

        // as for libqb, 0 stands for five seconds and a negative value for no limit
        let timeout = cib.call_timeout();
        let limit = match timeout {
            0 => Some(SHORT_TIMEOUT),
            seconds => u64::try_from(seconds).ok().map(Duration::from_secs),
        };
        let failed = |code: c_int| {
            let (operation, reason) = (&command.operation, results::describe(code));
            log!(Error, PERFORM, "Couldn't perform {operation} operation (timeout={timeout}s): {reason} ({code})");
            ECOMM
        };

        let request = session.request(call, command);
        if !command.options.contains(CallOptions::SYNC_CALL) {
            self.send(&request, limit).map_err(failed)?;
            return Ok(Outcome::Code(call.0));
        }

        let message = parse(&self.call(&request, limit).map_err(failed)?).ok_or(ENOMSG)?;
        let reply = session.read_reply(call, message).map_err(|mismatch| {
            match mismatch {
                Mismatch::OtherCall(other) => log!(Error, PERFORM, "Received bad reply: {other} (wanted {call})"),
                _ => log!(Error, PERFORM, "Received bad reply: No id set"),
            }
            ENOMSG
        })?;
        log_failure(&reply, &command.operation);

        if command.options.contains(CallOptions::DISCARD_REPLY) {
            return Ok(Outcome::Code(reply.rc()));
        }
        Ok(Outcome::new(reply.rc(), reply.output()))
    }

    /// Removes the connection from the main loop and closes it. Returns whether it was in the main loop.
    fn close(&self) -> bool {
        let was_watched = self.watch.take().is_some();
        self.ipc.take();
        was_watched
    }
}

/// Passes waiting notifications and replies to the caller's callbacks. Returns whether the connection is still open.
fn deliver_events(cib: &Connection, ipc: &Ipc, is_watched: &Cell<bool>) -> bool {
    let is_live = || is_watched.get();
    dispatch_events(ipc, &is_live, |text| match parse(text) {
        Some(message) => dispatch(cib, message, &is_live),
        None => log!(Warning, c"cib_native_dispatch_internal", "Received a NULL message from the CIB manager"),
    })
}

/// Logs a failed call, except for `-EPERM` and ordinary failures of queries.
fn log_failure(reply: &Reply, operation: &str) {
    let result = reply.rc();
    if result == 0 || result == -libc::EPERM {
        return;
    }

    // These two are about the communication with the manager, not about the request.
    if [EPROTO, ENOMSG].contains(&result) {
        log!(Error, PERFORM, "Call failed: {}", results::describe(result));
    } else if operation != Operation::Query.name() {
        log!(Warning, PERFORM, "Call failed: {}", results::describe(result));
    }
}

/// Signs on (`signon_raw()`). If `event_fd` is not null, it receives the descriptor, and the main loop does not handle the
/// connection.
#[entry(on_panic = ENOTCONN, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn cib_native_signon_raw(
    cib: Handle<Cib>,
    name: Text,
    purpose: c_uint,
    event_fd: Out<c_int>,
) -> c_int {
    let Some(cib) = cib.state() else { return EINVAL };
    cib.variant_as::<Native>().map_or(EINVAL, |native| native.sign_on_raw(&cib, name, purpose, event_fd))
}
