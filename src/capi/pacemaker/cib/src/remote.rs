//! Connects to another host's CIB manager over TCP or TLS.
//!
//! Counterpart: `lib/cib/cib_remote.c` (2.1.5). There are two connections. One carries synchronous requests. The other one
//! carries asynchronous requests, their replies and events. Each one needs a login with user name and password.

use crate::callbacks::dispatch;
use crate::convert::{EINVAL, ENOMSG, ENOTCONN, EPROTO, UNSUPPORTED, parse, text};
use crate::object::{self, Variant};
use crate::requests::{client_name, read_command};
use crate::session::{Outcome, Registration, perform_for_caller, text_of};
use crate::types::{Cib, Dnotify, connection, state, variant};
use crate::watch::{Ready, Watch, Watched};
use capi_ffi::pacemaker::{Output, OutputObject, Remote, entry, log, log_remote, results};
use core_messages::cib::call_of;
use core_types::text::from_bytes;
use core_xml::Document;
use glib_sys::{GFALSE, gboolean, gpointer};
use nix::errno::Errno;
use pacemaker_client::cib::{Address, AddressError, CallOptions, Channel, Command, Mismatch, Reply, Session};
use pacemaker_client::{
    CallId,
    session::{Request, Session as _},
};
use std::cell::{Cell, RefCell};
use std::ffi::{CStr, c_char, c_int, c_uint};
use std::ptr::null_mut;
use std::rc::Rc;
use std::time::{Duration, Instant};
use sys_xml::node::XmlNode;

/// Timeout for the reply to a login.
const LOGIN_TIMEOUT: Duration = Duration::from_secs(60);
/// Default timeout of a request, in seconds.
const TIMEOUT: u64 = 60;
/// Minimum distance to the expected call id at which a higher id is an old one, from before the ids restarted at 1.
const WRAP_DISTANCE: c_int = 10_000;

/// The private data of a remote variant.
struct RemoteCib {
    address: Address,
    password: RefCell<Option<String>>,
    /// The tool's output object, or null.
    output: Cell<*mut OutputObject>,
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
        let watch = self.watch.borrow_mut().take();
        drop(watch);
        self.registration.clear();
        let remote = self.remote.borrow_mut().take();
        drop(remote);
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

/// Creates a disconnected `cib_t` for another host's CIB manager.
pub(crate) fn new_handle(mut address: Address) -> *mut Cib {
    let password = RefCell::new(address.password.take());
    let own = RemoteCib {
        address,
        password,
        output: Cell::new(null_mut()),
        command: Link::default(),
        events: Link::default(),
    };
    object::new_handle(RemoteCib::KIND, Box::into_raw(Box::new(own)).cast(), |cib, operations| {
        cib.delegate = Some(cib_remote_perform_op);
        operations.signon = Some(cib_remote_signon);
        operations.signoff = Some(cib_remote_signoff);
        operations.free = Some(cib_remote_free);
        #[cfg(not(pacemaker_3))]
        {
            operations.inputfd = Some(inputfd);
        }
        operations.client_id = Some(client_ids);
        operations.register_notification = Some(register_notification);
        operations.set_connection_dnotify = Some(set_connection_dnotify);
    })
}

impl Variant for RemoteCib {
    const KIND: u32 = variant::REMOTE;
}

impl RemoteCib {
    /// Closes both connections. Does not change the state of the `cib_t`.
    fn close(&self) {
        self.command.close();
        self.events.close();
    }

    /// Prompts for the password if none was given, through the tool's output object if there is one.
    ///
    /// # Safety
    /// The output object is null or live.
    unsafe fn prompt_missing_password(&self) {
        if self.password.borrow().is_some() {
            return;
        }
        let object = self.output.get();
        let output = if object.is_null() { Output::Console } else { Output::Object(object) };
        // SAFETY: the caller's contract, passed on
        let answer = unsafe { output.prompt_secret("Password") };
        *self.password.borrow_mut() = answer.map(|answer| from_bytes(answer.to_bytes()).into_owned());
    }

    /// Opens one of the two connections, logs in and adds it to the main loop, where `ready` handles its input. An
    /// error is a negative errno, or -1 if TLS fails.
    fn log_in(&self, cib: *mut Cib, link: &Link, ready: fn(&RefCell<Remote>, &Watched) -> bool) -> Result<(), c_int> {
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

        let ready: Box<Ready> = Box::new(move |watched| ready(&remote, watched));
        *link.watch.borrow_mut() = Some(Watch::new(cib, fd, ready, on_connection_lost));
        Ok(())
    }

    /// Opens both connections anew, logs in on each and registers as `name`. Prompts for the password if none was
    /// given.
    ///
    /// # Safety
    /// `cib` owns this object, and the output object is null or live.
    unsafe fn sign_on(&self, cib: *mut Cib, name: Option<&str>) -> Result<(), c_int> {
        // SAFETY: the caller's contract, passed on
        unsafe { self.prompt_missing_password() };
        self.close();
        self.log_in(cib, &self.command, discard_late_replies)?;
        self.log_in(cib, &self.events, deliver_events)?;

        self.command.send(&self.events.registration.session().ok_or(EPROTO)?.introduce(name));
        if cfg!(pacemaker_3) {
            // SAFETY: live, by the caller's contract; the registration counts as a call
            unsafe { (*cib).next_call() };
        }
        Ok(())
    }

    /// Sends a request with the next call id, and waits for the reply to a synchronous one. With `cib_discard_reply`, returns
    /// 0 without waiting.
    fn perform(&self, cib: &mut Cib, command: &Command) -> Outcome {
        let call = CallId(cib.next_call());
        let is_synchronous = command.options.contains(CallOptions::SYNC_CALL);

        // Requests on both connections have the id of the one for events. A lost connection has none, and sends nothing.
        let session = self.events.registration.session().unwrap_or_else(|| Rc::new(Session::new(Channel::Remote)));
        let link = if is_synchronous { &self.command } else { &self.events };
        link.send(&session.request(call, command));

        if command.options.contains(CallOptions::DISCARD_REPLY) {
            return Outcome::Code(0);
        }
        if !is_synchronous {
            return Outcome::Code(call.0);
        }

        let timeout = u64::try_from(cib.call_timeout).ok().filter(|seconds| *seconds > 0).unwrap_or(TIMEOUT);
        match self.await_reply(&session, call, Duration::from_secs(timeout)) {
            Ok(reply) => {
                if ![0, -libc::EPERM].contains(&reply.rc()) {
                    log!(Error, PERFORM, "Call failed: {}", results::describe(reply.rc()));
                }
                Outcome::Replied(reply)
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

const LOG_IN: &CStr = c"cib_tls_signon";
const PERFORM: &CStr = c"cib_remote_perform_op";

/// Discards late replies to synchronous requests. Returns whether the connection is still open.
fn discard_late_replies(remote: &RefCell<Remote>, _watched: &Watched) -> bool {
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
fn deliver_events(remote: &RefCell<Remote>, watched: &Watched) -> bool {
    loop {
        let received = match remote.try_borrow_mut() {
            Ok(mut remote) => remote.try_receive(),
            Err(_) => return true,
        };
        match received {
            Ok(Some(text)) => {
                let Some(message) = parse(&text) else { continue };
                // SAFETY: the `cib_t` is live as long as it is watched
                unsafe { dispatch(watched.cib(), message, &|| watched.is_live()) };
                if !watched.is_live() {
                    return false;
                }
                if capi_ffi::pacemaker::is_unwinding() {
                    return true;
                }
            }
            Ok(None) => return true,
            Err(_) => return false,
        }
    }
}

/// Closes both connections after one of them was lost. Does not change the state of the `cib_t`.
///
/// # Safety
/// `cib` is of this library.
unsafe fn on_connection_lost(cib: *mut Cib) {
    log!(Error, c"cib_remote_connection_destroy", "Connection destroyed");
    // SAFETY: the caller's contract, passed on
    if let Some(own) = unsafe { RemoteCib::of(cib) } {
        own.close();
    }
}

/// Calls `handler` for the input of the connection that `link` selects, outside the main loop. Returns 0, or -1 if the
/// connection has ended.
///
/// # Safety
/// `cib` is of this library.
unsafe fn run_handler(
    cib: *mut Cib,
    link: impl Fn(&RemoteCib) -> &Link,
    handler: fn(&RefCell<Remote>, &Watched) -> bool,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    let Some(link) = (unsafe { RemoteCib::of(cib) }).map(link) else { return -1 };
    let (remote, watched) = (link.remote(), link.watch.borrow().as_ref().map(Watch::watched));
    match (remote, watched) {
        (Ok(remote), Some(watched)) if handler(&remote, &watched) => 0,
        _ => -1,
    }
}

/// Gives the ids that the manager has assigned to the two connections (`client_id()`).
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn client_ids(
    cib: *const Cib,
    for_async: *mut *const c_char,
    for_sync: *mut *const c_char,
) -> c_int {
    // SAFETY: the caller's contract (crm/cib/cib_types.h), passed on
    unsafe {
        let Some(own) = RemoteCib::of(cib) else { return EINVAL };
        object::report_ids(
            [for_async, for_sync],
            [own.events.registration.client_id(), own.command.registration.client_id()],
        )
    }
}

/// Creates a connection to another host's manager. Without a password, the user is asked for one at sign-on.
///
/// # Safety
/// The texts are null or strings.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_remote_new(
    server: *const c_char,
    user: *const c_char,
    password: *const c_char,
    port: c_int,
    encrypted: gboolean,
) -> *mut Cib {
    // SAFETY: null or strings, by the caller's contract
    let (server, user, password) = unsafe { (text(server), text(user), text(password)) };
    new_handle(Address { server, user, password, port, encrypted: encrypted != GFALSE })
}

/// Signs on (`signon()` of remote variants). Ignores `kind`: the connection is always for commands.
///
/// # Safety
/// `cib` is null or of this library; `name` is null or a string.
#[entry(on_panic = ENOTCONN, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_remote_signon(cib: *mut Cib, name: *const c_char, _kind: c_uint) -> c_int {
    const FUNCTION: &CStr = c"cib_remote_signon";
    // SAFETY: the caller's contract, passed on
    let (Some(own), name) = (unsafe { (RemoteCib::of(cib), client_name(name)) }) else { return EINVAL };
    // SAFETY: of this library; the output object is live as long as the tool uses the `cib_t`
    let signed_on = unsafe { own.sign_on(cib, name.as_deref()) };
    let (server, port) = (own.address.server.as_deref().unwrap_or("(null)"), own.address.port);
    let name = name.as_deref().unwrap_or("(null)");
    match signed_on {
        Ok(()) => {
            log!(Info, FUNCTION, "Opened connection to {server}:{port} for {name}");
            // SAFETY: of this library
            unsafe {
                (*cib).state = state::CONNECTED_COMMAND;
                (*cib).kind = connection::COMMAND;
            }
            0
        }
        Err(code) => {
            own.close();
            log!(Info, FUNCTION, "Connection to {server}:{port} for {name} failed: {}", results::describe(code));
            code
        }
    }
}

/// Signs off (`signoff()` of remote variants).
///
/// # Safety
/// `cib` is null or of this library.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_remote_signoff(cib: *mut Cib) -> c_int {
    log!(Debug, c"cib_remote_signoff", "Disconnecting from the CIB manager");
    // SAFETY: the caller's contract, passed on
    let Some(own) = (unsafe { RemoteCib::of(cib) }) else { return EINVAL };
    own.close();
    // SAFETY: of this library
    unsafe { object::set_signed_off(cib) };
    0
}

/// Signs off and frees the `cib_t` (`free()` of remote variants).
///
/// # Safety
/// `cib` is null or of this library. It is not used any more.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_remote_free(cib: *mut Cib) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe {
        let Some(own) = RemoteCib::of(cib) else { return EINVAL };
        own.close();
        drop(Box::from_raw((*cib).own.cast::<RemoteCib>()));
        object::free(cib);
    }
    0
}

/// Sends a request of a remote variant. Returns its result, or the call id of an asynchronous request. For pacemaker 2.1,
/// `user` counts only after `set_user()`.
///
/// # Safety
/// As `cib_internal_op()`.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_remote_perform_op(
    cib: *mut Cib,
    operation: *const c_char,
    host: *const c_char,
    section: *const c_char,
    data: *mut XmlNode,
    output: *mut *mut XmlNode,
    options: c_int,
    user: *const c_char,
) -> c_int {
    // SAFETY: crm/cib/internal.h: a `cib_t`, strings and a node that may be null, and a place for the output
    unsafe {
        let Some(own) = RemoteCib::of(cib) else { return EINVAL };
        let user = if cfg!(pacemaker_3) || !(*cib).user.is_null() { user } else { std::ptr::null() };
        let command = read_command(operation, host, section, data, options, user);
        perform_for_caller(cib, PERFORM, command, output, |cib, command| own.perform(cib, command))
    }
}

/// Handles input on the connection for events. Returns 0, or -1 if the connection has ended.
///
/// # Safety
/// `cib` is null or of this library.
#[entry(on_panic = -1, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_remote_callback_dispatch(cib: gpointer) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe { run_handler(cib.cast(), |own| &own.events, deliver_events) }
}

/// Handles input on the connection for synchronous requests. Returns 0, or -1 if the connection has ended.
///
/// # Safety
/// As `cib_remote_callback_dispatch()`.
#[entry(on_panic = -1, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_remote_command_dispatch(cib: gpointer) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe { run_handler(cib.cast(), |own| &own.command, discard_late_replies) }
}

/// Handles a lost connection.
///
/// # Safety
/// As `cib_remote_callback_dispatch()`.
#[entry(exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_remote_connection_destroy(cib: gpointer) {
    // SAFETY: the caller's contract, passed on
    unsafe { on_connection_lost(cib.cast()) };
}

/// Returns the descriptor of the connection for events, or 0 if there is none.
#[cfg(not(pacemaker_3))]
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn inputfd(cib: *mut Cib) -> c_int {
    // SAFETY: the caller's contract, passed on
    let remote = unsafe { RemoteCib::of(cib) }.and_then(|own| own.events.remote().ok());
    remote.and_then(|remote| remote.try_borrow().ok().map(|remote| remote.fd())).unwrap_or(0)
}

/// Subscribes to an event, or unsubscribes if `enabled` is 0. Returns 0 even if the message was not sent.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn register_notification(
    cib: *mut Cib,
    event: *const c_char,
    enabled: c_int,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    let (Some(own), event) = (unsafe { (RemoteCib::of(cib), text(event)) }) else { return EINVAL };
    if let Some(session) = own.events.registration.session() {
        own.events.send(&session.subscribe(event.as_deref(), enabled != 0));
    }
    0
}

/// Returns `-EPROTONOSUPPORT`: remote variants do not report a lost connection.
#[entry(on_panic = UNSUPPORTED)]
pub(crate) unsafe extern "C-unwind" fn set_connection_dnotify(_cib: *mut Cib, _notify: Option<Dnotify>) -> c_int {
    UNSUPPORTED
}

/// Sets the output object that prompts for the password of a remote connection. Does nothing for other variants.
///
/// # Safety
/// `cib` is null or of this library. The object is live as long as the `cib_t` is signed on.
#[entry(exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib__set_output(cib: *mut Cib, out: *mut OutputObject) {
    // SAFETY: the caller's contract, passed on
    if let Some(own) = unsafe { RemoteCib::of(cib) } {
        own.output.set(out);
    }
}
