//! Connects to another host's CIB manager over TCP or TLS.
//!
//! Counterpart: `lib/cib/cib_remote.c` (2.1.5). There are two connections. One carries synchronous requests. The other one
//! carries asynchronous requests, their replies and events. Each one needs a login with user name and password.

use crate::codes::{EINVAL, ENOMSG, ENOTCONN, EPROTO};
use crate::connection::{ClientIds, Connection, Outcome, Variant};
use crate::printer::{Printer, ToolOutput};
use crate::session::{Registration, client_name, text_of};
use crate::types::{Cib, variant};
use crate::watch::{dispatch, watch};
use capi_ffi::pacemaker::{Remote, Watch, entry, is_unwinding, log, log_remote, parse, results};
use capi_ffi::{Handle, Text};
use core_messages::cib::call_of;
use core_types::text::from_bytes;
use core_xml::Document;
use nix::errno::Errno;
use pacemaker_client::cib::{Address, AddressError, CallOptions, Channel, Command, Mismatch, Reply, Session};
use pacemaker_client::{
    CallId,
    session::{Request, Session as _},
};
use std::cell::{Cell, RefCell};
use std::ffi::{CStr, c_int, c_uint};
use std::rc::Rc;
use std::time::{Duration, Instant};

const LOG_IN: &CStr = c"cib_tls_signon";
const PERFORM: &CStr = c"cib_remote_perform_op";

/// Timeout for the reply to a login.
const LOGIN_TIMEOUT: Duration = Duration::from_secs(60);
/// Default timeout of a request, in seconds.
const TIMEOUT: u64 = 60;
/// Minimum distance to the expected call id at which a higher id is an old one, from before the ids restarted at 1.
const WRAP_DISTANCE: c_int = 10_000;

/// A function that handles the input of a link. It stops when its last argument returns false, and returns whether the link is
/// still open.
type Handler = fn(&Connection, &RefCell<Remote>, &dyn Fn() -> bool) -> bool;

/// The variant for another host's manager.
pub(crate) struct RemoteCib {
    address: Address,
    password: RefCell<Option<String>>,
    /// Asks for a missing password.
    prompter: Cell<Printer>,
    command: Link,
    events: Link,
}

/// One of the two connections.
#[derive(Default)]
struct Link {
    /// The connection. The main loop's source shares it, so that it stays valid if a callback signs off.
    remote: RefCell<Option<Rc<RefCell<Remote>>>>,
    registration: Registration,
    watch: RefCell<Option<Watch>>,
}

impl Link {
    /// Removes the connection from the main loop, closes it and clears its client id.
    fn close(&self) {
        self.watch.take();
        self.registration.clear();
        self.remote.take();
    }

    /// Handles input outside the main loop. Returns 0, or -1 if the connection has ended.
    fn handle_input(&self, cib: &Connection, handler: Handler) -> c_int {
        let Ok(remote) = self.remote() else { return -1 };
        let is_live = || self.remote().is_ok_and(|current| Rc::ptr_eq(&current, &remote));
        if handler(cib, &remote, &is_live) { 0 } else { -1 }
    }

    /// Returns the open connection, or `-ENOTCONN`.
    fn remote(&self) -> Result<Rc<RefCell<Remote>>, c_int> {
        self.remote.borrow().clone().ok_or(ENOTCONN)
    }

    /// Sends a request. As upstream, libcib ignores a failure here: it shows in the missing reply.
    fn send(&self, request: &Request) {
        // works in a callback, too: a message is removed from the connection before it is delivered
        if let Ok(remote) = self.remote()
            && let Ok(mut remote) = remote.try_borrow_mut()
        {
            let _ignored = remote.send(text_of(request));
        }
    }

    /// Waits for a message. Fails with `-ENOTCONN` if the connection is lost, and `-ENOMSG` after the timeout or for an
    /// invalid message.
    fn receive(&self, timeout: Duration) -> Result<Document, c_int> {
        let remote = self.remote()?;
        let received = remote.try_borrow_mut().map_err(|_| ENOTCONN)?.receive(timeout);
        match received {
            Ok(text) => parse(&text).ok_or(ENOMSG),
            Err(Errno::ENOTCONN) => Err(ENOTCONN),
            Err(_) => Err(ENOMSG),
        }
    }
}

impl Variant for RemoteCib {
    fn kind(&self) -> u32 {
        variant::REMOTE
    }

    /// Ignores the purpose: the connection is always for commands.
    fn sign_on(&self, cib: &Rc<Connection>, name: Text, _purpose: c_uint) -> c_int {
        const FUNCTION: &CStr = c"cib_remote_signon";
        let name = client_name(name);
        let opened = self.open(cib, name.as_deref());

        let server = self.address.server.as_deref().unwrap_or("(null)");
        let port = self.address.port;
        let name = name.as_deref().unwrap_or("(null)");
        if let Err(code) = opened {
            self.close();
            log!(Info, FUNCTION, "Connection to {server}:{port} for {name} failed: {}", results::describe(code));
            return code;
        }

        log!(Info, FUNCTION, "Opened connection to {server}:{port} for {name}");
        cib.set_signed_on();
        0
    }

    fn sign_off(&self, cib: &Connection) -> c_int {
        log!(Debug, c"cib_remote_signoff", "Disconnecting from the CIB manager");
        self.close();
        cib.set_signed_off();
        0
    }

    fn shut_down(&self, _cib: &Connection) -> c_int {
        self.close();
        0
    }

    /// Sends a request with the next call id, and waits for the reply to a synchronous one. With `cib_discard_reply`, returns
    /// 0 without waiting.
    fn perform(&self, cib: &Connection, mut command: Command) -> Outcome {
        // In 2.1, a request names its user only after `set_user()`.
        if cfg!(not(pacemaker_3)) && cib.user().is_none() {
            command.user = None;
        }

        let call = cib.next_call();
        let is_synchronous = command.options.contains(CallOptions::SYNC_CALL);

        // Requests on both connections have the id of the one for events. A lost connection has none, and sends nothing.
        let session = self.events.registration.session().unwrap_or_else(|| Rc::new(Session::new(Channel::Remote)));
        let link = if is_synchronous { &self.command } else { &self.events };
        link.send(&session.request(call, &command));

        if command.options.contains(CallOptions::DISCARD_REPLY) {
            return Outcome::Code(0);
        }
        if !is_synchronous {
            return Outcome::Code(call.0);
        }

        let timeout = u64::try_from(cib.call_timeout()).ok().filter(|seconds| *seconds > 0).unwrap_or(TIMEOUT);
        match self.await_reply(&session, call, Duration::from_secs(timeout)) {
            Ok(reply) => {
                if ![0, -libc::EPERM].contains(&reply.rc()) {
                    log!(Error, PERFORM, "Call failed: {}", results::describe(reply.rc()));
                }
                Outcome::new(reply.rc(), reply.output())
            }
            Err(code) => {
                match code {
                    ENOTCONN => log!(Error, PERFORM, "Disconnected while waiting for reply."),
                    _ => log!(Error, PERFORM, "No reply message - empty"),
                }
                Outcome::Code(code)
            }
        }
    }

    fn client_ids(&self) -> ClientIds {
        ClientIds { for_async: self.events.registration.client_id(), for_sync: self.command.registration.client_id() }
    }

    fn log_missing_operation(&self) {
        log!(Error, PERFORM, "No operation specified");
    }

    /// Returns 0 even if the message was not sent.
    fn subscribe(&self, _cib: &Connection, event: Option<&str>, is_wanted: bool) -> c_int {
        if let Some(session) = self.events.registration.session() {
            self.events.send(&session.subscribe(event, is_wanted));
        }
        0
    }

    /// Closes the other connection, too. As upstream does, leaves the `cib_t` signed on, and tells no callback.
    fn handle_loss(&self, _cib: &Connection) {
        log!(Error, c"cib_remote_connection_destroy", "Connection destroyed");
        self.close();
    }

    /// Returns 0 without a connection.
    #[cfg(not(pacemaker_3))]
    fn descriptor(&self) -> c_int {
        let Ok(remote) = self.events.remote() else { return 0 };
        remote.try_borrow().map_or(0, |remote| remote.fd())
    }
}

impl RemoteCib {
    /// Creates the variant. Without a password in the address, it asks the user at sign-on.
    pub(crate) fn new(mut address: Address) -> RemoteCib {
        RemoteCib {
            password: RefCell::new(address.password.take()),
            address,
            prompter: Cell::new(Printer::CONSOLE),
            command: Link::default(),
            events: Link::default(),
        }
    }

    /// Closes both connections. Does not change the state of the `cib_t`.
    fn close(&self) {
        self.command.close();
        self.events.close();
    }

    /// Opens one of the two connections, logs in and adds it to the main loop, where `handler` gets its input. An
    /// error is a negative errno, or -1 if TLS fails.
    fn log_in(&self, cib: &Rc<Connection>, link: &Link, handler: Handler) -> Result<(), c_int> {
        let Address { server, user, port, .. } = &self.address;
        let (Some(server), Some(user)) = (server, user) else { return Err(EINVAL) };
        let remote = self.address.connect(log_remote).map_err(|error| {
            if error == AddressError::Unreachable {
                log!(Info, LOG_IN, "Remote connection to {server}:{port} failed: {}", results::describe(ENOTCONN));
                return ENOTCONN;
            }
            log!(Error, LOG_IN, "Session creation for {server}:{port} failed: {error}");
            // as in the reference
            -1
        })?;
        let fd = remote.fd();
        let remote = Rc::new(RefCell::new(remote));
        *link.remote.borrow_mut() = Some(Rc::clone(&remote));

        let session = Session::new(Channel::Remote);
        link.send(&session.log_in(user, self.password.borrow().as_deref()));
        let reply = link.receive(LOGIN_TIMEOUT).map_err(|_| EPROTO)?;
        link.registration.complete(session, &reply).map_err(|mismatch| {
            if let Mismatch::Operation(kind) = mismatch {
                log!(Error, LOG_IN, "Invalid registration message: {kind}");
            }
            EPROTO
        })?;

        let watch = watch(cib, fd, move |cib, is_watched| handler(cib, &remote, &|| is_watched.get()));
        link.watch.replace(Some(watch));
        Ok(())
    }

    /// Opens both connections anew, logs in on each and registers as `name`. Prompts for the password if none was given.
    fn open(&self, cib: &Rc<Connection>, name: Option<&str>) -> Result<(), c_int> {
        if self.password.borrow().is_none() {
            let answer = self.prompter.get().prompt_secret("Password");
            self.password.replace(answer.map(|answer| from_bytes(answer.to_bytes()).into_owned()));
        }

        self.close();
        self.log_in(cib, &self.command, discard_late_replies)?;
        self.log_in(cib, &self.events, deliver_events)?;

        self.command.send(&self.events.registration.session().ok_or(EPROTO)?.introduce(name));
        // In 3.0, the registration counts as a call.
        if cfg!(pacemaker_3) {
            cib.next_call();
        }
        Ok(())
    }

    /// Waits on the command connection for the reply to `call`. Logs and discards other replies. Fails as
    /// [`Link::receive`] does.
    fn await_reply(&self, session: &Session, call: CallId, timeout: Duration) -> Result<Reply, c_int> {
        let limit = Instant::now() + timeout;
        loop {
            let message = self.command.receive(limit.saturating_duration_since(Instant::now()))?;
            if session.is_reply(call, &message) {
                return session.read_reply(call, message).map_err(|_| ENOMSG);
            }

            let id = call_of(&message).unwrap_or(-1);
            if id < call.0 || id - WRAP_DISTANCE > call.0 {
                log!(Debug, PERFORM, "Received old reply: {id} (wanted {call})");
            } else {
                log!(Error, PERFORM, "Received a __future__ reply: {id} (wanted {call})");
            }
        }
    }
}

/// Discards late replies to synchronous requests. Returns whether the connection is still open.
fn discard_late_replies(_cib: &Connection, remote: &RefCell<Remote>, _is_live: &dyn Fn() -> bool) -> bool {
    let Ok(mut remote) = remote.try_borrow_mut() else { return true };
    loop {
        match remote.try_receive() {
            Ok(Some(_)) => {
                log!(
                    Error,
                    c"cib_remote_command_dispatch",
                    "received late reply for remote cib connection, discarding"
                );
            }
            Ok(None) => return true,
            Err(_) => return false,
        }
    }
}

/// Delivers events and replies to asynchronous requests. Returns whether the connection is still open.
fn deliver_events(cib: &Connection, remote: &RefCell<Remote>, is_live: &dyn Fn() -> bool) -> bool {
    loop {
        let received = match remote.try_borrow_mut() {
            Ok(mut remote) => remote.try_receive(),
            Err(_) => return true,
        };
        match received {
            Ok(Some(text)) => {
                let Some(message) = parse(&text) else { continue };
                dispatch(cib, message, is_live);
                if !is_live() {
                    return false;
                }
                if is_unwinding() {
                    return true;
                }
            }
            Ok(None) => return true,
            Err(_) => return false,
        }
    }
}

/// Calls a function with a connection's variant. Returns `None` for null and for other variants.
fn with_remote<T>(cib: Handle<Cib>, function: impl FnOnce(&RemoteCib, &Connection) -> T) -> Option<T> {
    let cib = cib.state()?;
    Some(function(cib.variant_as()?, &cib))
}

/// Handles input on the connection for events. Returns 0, or -1 if the connection has ended.
#[entry(on_panic = -1, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_remote_callback_dispatch(cib: Handle<Cib>) -> c_int {
    with_remote(cib, |remote, cib| remote.events.handle_input(cib, deliver_events)).unwrap_or(-1)
}

/// Handles input on the connection for synchronous requests. Returns 0, or -1 if the connection has ended.
#[entry(on_panic = -1, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_remote_command_dispatch(cib: Handle<Cib>) -> c_int {
    with_remote(cib, |remote, cib| remote.command.handle_input(cib, discard_late_replies)).unwrap_or(-1)
}

/// Handles a lost connection.
#[entry(exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_remote_connection_destroy(cib: Handle<Cib>) {
    with_remote(cib, RemoteCib::handle_loss);
}

/// Sets the output object that prompts for the password of a remote connection. Does nothing for other variants.
#[entry(exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib__set_output(cib: Handle<Cib>, out: ToolOutput) {
    let prompter = if out.is_null() { Printer::CONSOLE } else { out.into() };
    with_remote(cib, |remote, _| remote.prompter.set(prompter));
}
