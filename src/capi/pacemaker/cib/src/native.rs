//! Connects to this host's CIB manager over libqb IPC.
//!
//! Counterpart: `lib/cib/cib_native.c` (2.1.5). The GLib main loop delivers events and replies to asynchronous calls. If the
//! caller polls the descriptor itself, they are not delivered.

use crate::callbacks::{dispatch, free_notify, remove_all_callbacks};
use crate::convert::{COMM_CODES, ECOMM, EINVAL, ENOMSG, ENOTCONN, EPROTO, parse, set, text};
use crate::object::{self, Variant};
use crate::requests::{client_name, is_consistent, read_command};
use crate::session::{Outcome, Registration, perform_for_caller, text_of};
use crate::types::{Cib, Dnotify, connection, state, variant};
use crate::watch::{Watch, Watched};
use capi_ffi::pacemaker::{Ipc, dispatch_events, entry, log, results};
use pacemaker_client::cib::{CallOptions, Channel, Command, Mismatch, Operation, Reply, Session, socket};
use pacemaker_client::{CallId, session::Request};
use std::cell::{Cell, RefCell};
use std::ffi::{CStr, c_char, c_int, c_uint};
use std::ptr::null_mut;
use std::rc::Rc;
use std::time::Duration;
use sys_xml::node::XmlNode;

/// Timeout of a request in seconds (`PCMK__IPC_TIMEOUT`).
const TIMEOUT: c_int = 120;
/// Timeout of a request if the caller has set none.
const SHORT_TIMEOUT: Duration = Duration::from_secs(5);
/// Minimum size of the message buffer, in bytes, for connections in the main loop.
const MIN_BUFFER: usize = 512 << 10;

/// The private data of a native variant.
#[derive(Default)]
struct Native {
    /// The IPC connection. The main loop's source shares it, so that it stays valid if a callback signs off.
    ipc: RefCell<Option<Rc<Ipc>>>,
    registration: Registration,
    /// Name of the manager's socket.
    socket: Cell<&'static str>,
    dnotify: Cell<Option<Dnotify>>,
    watch: RefCell<Option<Watch>>,
}

/// Creates a disconnected `cib_t` for this host's CIB manager.
pub(crate) fn new_handle() -> *mut Cib {
    let own = Box::into_raw(Box::<Native>::default());
    object::new_handle(Native::KIND, own.cast(), |cib, operations| {
        cib.delegate = Some(cib_native_perform_op_delegate);
        operations.signon = Some(cib_native_signon);
        #[cfg(not(pacemaker_3))]
        {
            operations.signon_raw = Some(cib_native_signon_raw);
        }
        operations.client_id = Some(client_ids);
        operations.signoff = Some(cib_native_signoff);
        operations.free = Some(cib_native_free);
        operations.register_notification = Some(cib_native_register_notification);
        operations.set_connection_dnotify = Some(cib_native_set_connection_dnotify);
    })
}

impl Variant for Native {
    const KIND: u32 = variant::NATIVE;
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
    fn register(&self, name: Option<&str>) -> Result<(), c_int> {
        let session = Session::new(Channel::Local);
        let reply = self.call(&session.register(name), None).map_err(|_| ECOMM)?;

        self.registration.complete(session, &parse(&reply).ok_or(EPROTO)?).map_err(|mismatch| {
            if let Mismatch::Operation(kind) = mismatch {
                log!(Info, SIGNON, "Reply to CIB registration message has unknown type '{kind}'");
            }
            EPROTO
        })
    }

    /// Performs a request, and marks the `cib_t` as disconnected if the connection has ended meanwhile.
    fn perform(&self, cib: &mut Cib, command: &Command) -> Outcome {
        let outcome = self.exchange(cib, command).unwrap_or_else(Outcome::Code);

        if !self.ipc().is_ok_and(|ipc| ipc.is_connected()) {
            log!(Error, PERFORM, "The CIB manager disconnected");
            cib.state = state::DISCONNECTED;
        }
        outcome
    }

    /// Sends a request with the next call id, and waits for the reply to a synchronous one. An error is a negative errno for a
    /// failure to communicate or for inconsistent options.
    fn exchange(&self, cib: &mut Cib, command: &Command) -> Result<Outcome, c_int> {
        let session = self.registration.session().ok_or(EPROTO)?;
        let call = CallId(cib.next_call());
        if !is_consistent(command.options) {
            return Err(EPROTO);
        }

        // as for libqb, 0 stands for five seconds and a negative value for no limit
        let timeout = cib.call_timeout;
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
        Ok(Outcome::Replied(reply))
    }

    /// Subscribes to an event, or unsubscribes. `timeout` is in seconds. Returns the size of the manager's acknowledgement with
    /// its header; `None` without one.
    fn subscribe(&self, event: Option<&str>, is_wanted: bool, timeout: c_int) -> Option<usize> {
        let request = self.registration.session()?.subscribe(event, is_wanted);
        let limit = u64::try_from(timeout).ok().filter(|limit| *limit > 0).map_or(SHORT_TIMEOUT, Duration::from_secs);

        let reply = self.call(&request, Some(limit)).ok()?;
        Some(capi_ffi::pacemaker::HEADER_SIZE + reply.len() + 1)
    }

    /// Removes the connection from the main loop. Returns whether it was there.
    fn unwatch(&self) -> bool {
        let watch = self.watch.borrow_mut().take();
        watch.is_some()
    }
}

const SIGNON: &CStr = c"cib_native_signon_raw";
const PERFORM: &CStr = c"cib_native_perform_op_delegate";

/// Passes waiting notifications and replies to the caller's callbacks. Returns whether the connection is still open.
fn deliver_events(ipc: &Ipc, watched: &Watched) -> bool {
    dispatch_events(ipc, &|| watched.is_live(), |text| {
        let Some(message) = parse(text) else {
            log!(Warning, c"cib_native_dispatch_internal", "Received a NULL message from the CIB manager");
            return;
        };
        // SAFETY: the `cib_t` is live as long as it is watched
        unsafe { dispatch(watched.cib(), message, &|| watched.is_live()) };
    })
}

/// Marks the `cib_t` as disconnected after the manager closed the connection, and calls the caller's `dnotify`
/// callback.
///
/// # Safety
/// `cib` is of this library.
unsafe fn on_connection_lost(cib: *mut Cib) {
    // SAFETY: the caller's contract, passed on
    let Some(native) = (unsafe { Native::of(cib) }) else { return };
    let service = native.socket.get();
    log!(Error, c"mainloop_gio_callback", "Connection to {service} closed");
    native.unwatch();
    native.ipc.borrow_mut().take();
    // SAFETY: of this library
    unsafe { (*cib).state = state::DISCONNECTED };
    if let Some(notify) = native.dnotify.get() {
        // SAFETY: the caller's function, which may free the `cib_t`
        capi_ffi::pacemaker::call(|| unsafe { notify(cib.cast()) });
    }
}

/// Adds a connection to the main loop.
fn watch(cib: *mut Cib, ipc: &Rc<Ipc>) -> Watch {
    let (fd, ipc) = (ipc.fd(), Rc::clone(ipc));
    Watch::new(cib, fd, Box::new(move |watched| deliver_events(&ipc, watched)), on_connection_lost)
}

/// Connects to the manager's socket for `kind`, an `enum cib_conn_type`, and registers as `name`. With a null
/// `event_fd`, the main loop handles events; otherwise it receives the descriptor. Signs off if connecting or
/// registering fails.
///
/// # Safety
/// `cib` is of this library and native. `event_fd` is null or valid for a write.
unsafe fn sign_on(
    cib: *mut Cib,
    native: &Native,
    name: Option<&str>,
    kind: c_uint,
    event_fd: *mut c_int,
) -> Result<(), c_int> {
    let (now, service) = match kind {
        connection::COMMAND => (state::CONNECTED_COMMAND, socket::COMMANDS),
        connection::COMMAND_NONBLOCKING => (state::CONNECTED_COMMAND, socket::ASYNCHRONOUS),
        connection::QUERY => (state::CONNECTED_QUERY, socket::QUERIES),
        _ => return Err(ENOTCONN),
    };
    // SAFETY: of this library, by the caller's contract
    unsafe {
        (*cib).call_timeout = TIMEOUT;
        (*cib).state = now;
    }
    let least = if event_fd.is_null() { MIN_BUFFER } else { 0 };
    let client = name.unwrap_or("(null)");
    let connected = Ipc::connect(service, least).map(Rc::new).map_err(|_| {
        log!(Info, SIGNON, "Could not connect to CIB manager for {client}");
        ENOTCONN
    });
    let registered = connected.and_then(|ipc| {
        native.unwatch();
        native.socket.set(service);
        *native.ipc.borrow_mut() = Some(Rc::clone(&ipc));
        if event_fd.is_null() {
            *native.watch.borrow_mut() = Some(watch(cib, &ipc));
        } else {
            // SAFETY: valid for a write, by the caller's contract
            unsafe { set(event_fd, ipc.fd()) };
        }
        if cfg!(pacemaker_3) {
            // SAFETY: of this library; the registration counts as a call
            unsafe { (*cib).next_call() };
        }
        native.register(name)
    });
    match registered {
        Ok(()) => log!(Info, SIGNON, "Successfully connected to CIB manager for {client}"),
        Err(code) => {
            log!(Info, SIGNON, "Connection to CIB manager for {client} failed: {}", results::describe(code));
            // SAFETY: of this library
            unsafe { cib_native_signoff(cib) };
        }
    }
    registered
}

/// Logs a failed call, except for `-EPERM` and ordinary failures of queries.
fn log_failure(reply: &Reply, operation: &str) {
    let result = reply.rc();
    if result == 0 || result == -libc::EPERM {
        return;
    }

    if COMM_CODES.contains(&result) {
        log!(Error, PERFORM, "Call failed: {}", results::describe(result));
    } else if operation != Operation::Query.name() {
        log!(Warning, PERFORM, "Call failed: {}", results::describe(result));
    }
}

/// Gives the id that the manager has assigned, for both kinds of requests (`client_id()`).
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn client_ids(
    cib: *const Cib,
    for_async: *mut *const c_char,
    for_sync: *mut *const c_char,
) -> c_int {
    // SAFETY: the caller's contract (crm/cib/cib_types.h), passed on
    unsafe {
        let Some(own) = Native::of(cib) else { return EINVAL };
        object::report_ids([for_async, for_sync], [own.registration.client_id(); 2])
    }
}

/// Signs on (`signon()` of native variants).
///
/// # Safety
/// `cib` is null or of this library; `name` is null or a string.
#[entry(on_panic = ENOTCONN, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_native_signon(cib: *mut Cib, name: *const c_char, kind: c_uint) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe { cib_native_signon_raw(cib, name, kind, null_mut()) }
}

/// Signs on (`signon_raw()`). If `event_fd` is not null, it receives the descriptor, and the main loop does not handle the
/// connection.
///
/// # Safety
/// As `cib_native_signon()`; `event_fd` is null or valid for a write.
#[entry(on_panic = ENOTCONN, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_native_signon_raw(
    cib: *mut Cib,
    name: *const c_char,
    kind: c_uint,
    event_fd: *mut c_int,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe {
        let (Some(native), name) = (Native::of(cib), client_name(name)) else { return EINVAL };
        sign_on(cib, native, name.as_deref(), kind, event_fd).err().unwrap_or(0)
    }
}

/// Signs off (`signoff()` of native variants).
///
/// # Safety
/// `cib` is null or of this library.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_native_signoff(cib: *mut Cib) -> c_int {
    // SAFETY: the caller's contract, passed on
    let Some(native) = (unsafe { Native::of(cib) }) else { return EINVAL };
    log!(Debug, c"cib_native_signoff", "Disconnecting from the CIB manager");
    // SAFETY: of this library
    unsafe { free_notify(cib) };
    remove_all_callbacks();
    let watched = native.unwatch();
    let ipc = native.ipc.borrow_mut().take();
    drop(ipc);
    // SAFETY: of this library
    unsafe { object::set_signed_off(cib) };
    // the caller's callback for a lost connection is called for a sign-off, too
    if let Some(notify) = native.dnotify.get().filter(|_| watched) {
        // SAFETY: the caller's function
        capi_ffi::pacemaker::call(|| unsafe { notify(cib.cast()) });
    }
    0
}

/// Signs off and frees the `cib_t` (`free()` of native variants).
///
/// # Safety
/// `cib` is null or of this library. It is not used any more.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_native_free(cib: *mut Cib) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe {
        let Some(native) = Native::of(cib) else { return EINVAL };
        let result = if (*cib).state == state::DISCONNECTED { 0 } else { cib_native_signoff(cib) };
        native.unwatch();
        drop(Box::from_raw((*cib).own.cast::<Native>()));
        object::free(cib);
        result
    }
}

/// Sends a request of a native variant for the default user.
///
/// # Safety
/// As `cib_internal_op()`.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_native_perform_op(
    cib: *mut Cib,
    operation: *const c_char,
    host: *const c_char,
    section: *const c_char,
    data: *mut XmlNode,
    output: *mut *mut XmlNode,
    options: c_int,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe { cib_native_perform_op_delegate(cib, operation, host, section, data, output, options, std::ptr::null()) }
}

/// Sends a request of a native variant. Returns its result, or the call id of an asynchronous request.
///
/// # Safety
/// As `cib_internal_op()`.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_native_perform_op_delegate(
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
        let Some(native) = Native::of(cib) else { return EINVAL };
        let command = read_command(operation, host, section, data, options, user);
        perform_for_caller(cib, PERFORM, command, output, |cib, command| native.perform(cib, command))
    }
}

/// Sets the callback for a lost connection (`set_connection_dnotify()` of native variants).
///
/// # Safety
/// `cib` is null or of this library.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_native_set_connection_dnotify(cib: *mut Cib, notify: Option<Dnotify>) -> c_int {
    // SAFETY: the caller's contract, passed on
    if let Some(native) = unsafe { Native::of(cib) } {
        native.dnotify.set(notify);
    }
    0
}

/// Subscribes to an event, or unsubscribes (`register_notification()` of native variants).
///
/// # Safety
/// `cib` is null or of this library; `event` is null or a string.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_native_register_notification(
    cib: *mut Cib,
    event: *const c_char,
    enabled: c_int,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    let (Some(native), event) = (unsafe { (Native::of(cib), text(event)) }) else { return EINVAL };
    // SAFETY: of this library
    let (now, timeout) = unsafe { ((*cib).state, (*cib).call_timeout) };
    if now == state::DISCONNECTED {
        return 0;
    }

    let size = native.subscribe(event.as_deref(), enabled != 0, timeout);
    size.map_or(ECOMM, |size| c_int::try_from(size).unwrap_or(c_int::MAX))
}
