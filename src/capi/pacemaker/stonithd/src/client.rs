//! A connection to this host's fencer: sends requests and passes results and events to the caller's callbacks.
//!
//! Counterpart: the connection in `lib/fencing/st_client.c` (2.1.5).

use crate::callbacks::Callbacks;
use crate::notifications::Notifications;
use crate::results::legacy_code;
use crate::types::{Stonith, state};
use capi_ffi::pacemaker::{Ipc, Source, Watch, Watched, dispatch_events, log, parse, results};
use core_agents::{ExecStatus, Outcome};
use core_messages::fencer::{self, Call, FenceResult, Notification, Options, Request, code};
use core_xml::{Document, Form};
use nix::errno::Errno;
use std::cell::{Cell, RefCell};
use std::ffi::{CStr, c_int};
use std::ptr::null_mut;
use std::rc::Rc;
use std::time::Duration;

pub(crate) const EINVAL: c_int = -libc::EINVAL;
pub(crate) const ENOTCONN: c_int = -libc::ENOTCONN;
const ECOMM: c_int = -libc::ECOMM;
const EPROTO: c_int = -libc::EPROTO;
const ENOMSG: c_int = -libc::ENOMSG;

/// Time that the fencer gets in addition to a request's own timeout.
const GRACE: Duration = Duration::from_secs(60);

const CONNECT: &CStr = c"stonith_api_signon";
const SEND: &CStr = c"stonith_send_command";

/// The private data of a `stonith_t`. The main loop's sources share it, so that it stays valid if a callback deletes the
/// `stonith_t`.
pub(crate) struct Client {
    /// Null once the `stonith_t` is deleted.
    handle: Cell<*mut Stonith>,
    link: RefCell<Option<Link>>,
    /// The id that the fencer assigned. `None` without a working connection.
    token: RefCell<Option<String>>,
    /// Whether the main loop is passing events to callbacks.
    is_delivering: Cell<bool>,
    pub(crate) callbacks: Callbacks,
    pub(crate) notifications: Notifications,
}

/// An IPC connection. The main loop's source shares it, so that it stays valid if a callback disconnects.
struct Link {
    ipc: Rc<Ipc>,
    /// The source in the main loop, if the main loop handles events.
    watch: Option<Watch>,
}

/// Receives events from the main loop.
struct Listener {
    client: Rc<Client>,
    ipc: Rc<Ipc>,
}

impl Watched for Listener {
    fn readable(&self, live: &Cell<bool>) -> bool {
        self.client.is_delivering.set(true);
        let is_open = dispatch_events(&self.ipc, &|| live.get(), |text| self.client.handle_message(text));
        self.client.is_delivering.set(false);
        // a callback may have disconnected, and even connected again
        if !live.get() && !self.client.is_connected() {
            self.client.report_disconnection();
        }
        is_open
    }

    fn ended(&self) {
        log!(Error, c"mainloop_gio_callback", "Connection to {} closed", fencer::NAME);
        self.client.link.take();
        self.client.mark_disconnected();
        self.client.report_disconnection();
    }
}

/// The answer to a request.
pub(crate) enum Answer {
    /// The request was sent. The result of the call with this number arrives later.
    Sent(c_int),
    /// The result, and the message that contains it.
    Done(FenceResult, Box<Document>),
}

impl Answer {
    /// Returns the number of the call, or its result: 0 or a negative errno.
    pub(crate) fn code(&self) -> c_int {
        match self {
            Answer::Sent(call) => *call,
            Answer::Done(result, _) => legacy_code(result),
        }
    }
}

impl Client {
    /// Creates the private data of `handle`, without callbacks. Does not connect.
    pub(crate) fn new(handle: *mut Stonith) -> Client {
        Client {
            handle: Cell::new(handle),
            link: RefCell::default(),
            token: RefCell::default(),
            is_delivering: Cell::new(false),
            callbacks: Callbacks::default(),
            notifications: Notifications::default(),
        }
    }

    /// Returns the client of a `stonith_t`, or `None` for null.
    ///
    /// # Safety
    /// `st` is null or of this library and not deleted.
    pub(crate) unsafe fn of(st: *const Stonith) -> Option<Rc<Client>> {
        // SAFETY: null or of this library, by the caller's contract
        let client = unsafe { st.as_ref() }?.client.cast::<Client>();
        // SAFETY: made by Rc::into_raw() when the `stonith_t` was created; it owns a reference
        unsafe {
            Rc::increment_strong_count(client);
            Some(Rc::from_raw(client))
        }
    }

    /// Returns the `stonith_t`, or null if it is deleted.
    pub(crate) fn handle(&self) -> *mut Stonith {
        self.handle.get()
    }

    /// Removes the connection, all callbacks and the pointer to the `stonith_t`, which is about to be deleted.
    pub(crate) fn detach(&self) {
        drop(self.link.take());
        self.callbacks.clear();
        self.notifications.clear();
        self.handle.set(null_mut());
    }

    /// Returns the `stonith_t`, or `None` once it is deleted.
    fn fields(&self) -> Option<&Stonith> {
        // SAFETY: null or live: `detach` is called before it is freed; its fields are cells
        unsafe { self.handle.get().as_ref() }
    }

    /// Returns whether the field `state` of the `stonith_t` says connected. Does not check the socket.
    pub(crate) fn is_connected(&self) -> bool {
        self.fields().is_some_and(|fields| fields.state.get() != state::DISCONNECTED)
    }

    /// Clears the client id and sets the state to disconnected. Neither closes the connection nor reports an event.
    fn mark_disconnected(&self) {
        self.token.take();
        if let Some(fields) = self.fields() {
            fields.state.set(state::DISCONNECTED);
        }
    }

    /// Connects and registers. With a null `fd`, the main loop handles events. Otherwise, `fd` receives the descriptor, and the
    /// caller polls it.
    ///
    /// # Safety
    /// `fd` is null or valid for a write.
    pub(crate) unsafe fn connect(self: &Rc<Self>, name: Option<&str>, fd: *mut c_int) -> Result<(), c_int> {
        let in_loop = fd.is_null();
        let client = name.unwrap_or("client");
        log!(
            Debug,
            CONNECT,
            "Attempting fencer connection by {client} with{} mainloop",
            if in_loop { "" } else { "out" }
        );
        drop(self.link.take());
        let connected = Ipc::connect(fencer::NAME, 0).map_err(|_| ENOTCONN).and_then(|ipc| {
            // SAFETY: null or valid for a write, by the caller's contract
            unsafe { capi_ffi::set(fd, ipc.fd()) };
            register(&ipc, name).map(|token| (ipc, token))
        });
        let (ipc, token) = connected.inspect_err(|code| {
            let reason = results::describe(*code);
            log!(Debug, CONNECT, "Connection attempt to fencer by {client} failed: {reason} | rc={code}");
            self.mark_disconnected();
        })?;
        log!(Debug, CONNECT, "Connection to fencer by {client} succeeded (registration token: {token})");
        let (fd, ipc) = (ipc.fd(), Rc::new(ipc));
        let listener = || Listener { client: Rc::clone(self), ipc: Rc::clone(&ipc) };
        let watch = in_loop.then(|| Watch::new(fd, Rc::new(listener())));
        self.link.replace(Some(Link { ipc, watch }));
        self.token.replace(Some(token));
        if let Some(fields) = self.fields() {
            fields.state.set(state::CONNECTED);
        }
        Ok(())
    }

    /// Disconnects. If the main loop handled events, reports `st_notify_disconnect`; inside a callback, only after that
    /// callback has returned.
    pub(crate) fn disconnect(&self) {
        log!(Debug, c"stonith_api_signoff", "Disconnecting from the fencer");
        let was_in_loop = self.link.take().is_some_and(|link| link.watch.is_some());
        self.mark_disconnected();
        if was_in_loop && !self.is_delivering.get() {
            self.report_disconnection();
        }
    }

    /// Calls the callbacks that are registered for `st_notify_disconnect`.
    fn report_disconnection(&self) {
        self.notifications.report_disconnection(self.handle());
    }

    /// Returns a shared reference to the IPC connection, or `None` if there is none.
    fn ipc(&self) -> Option<Rc<Ipc>> {
        self.link.borrow().as_ref().map(|link| Rc::clone(&link.ipc))
    }

    /// Sends a request. `options` are of `enum stonith_call_options`, `timeout` is in seconds.
    ///
    /// # Errors
    /// A negative errno if the request was not sent, or if its reply is missing or invalid.
    pub(crate) fn request(&self, request: Request, options: c_int, timeout: c_int) -> Result<Answer, c_int> {
        let fields = self.fields().filter(|_| self.is_connected()).ok_or(ENOTCONN)?;
        let (ipc, token) = (self.ipc().ok_or(ENOTCONN)?, self.token.borrow().clone().ok_or(ENOTCONN)?);
        let number = fields.call_id.get().checked_add(1).filter(|number| *number > 0).unwrap_or(1);
        fields.call_id.set(number);
        let operation = request.operation().name();
        let call = Call { request, options: Options::from_bits_retain(options), timeout };
        let text = call.document(&token, number).direct_text();
        let limit = GRACE + Duration::from_secs(u64::try_from(timeout).unwrap_or(0));
        let reply = if call.is_synchronous() {
            ipc.call(&text, Some(limit)).map(Some)
        } else {
            ipc.send(&text, Some(limit)).map(|()| None)
        };
        if !ipc.is_connected() {
            log!(Error, SEND, "Fencer disconnected");
            self.mark_disconnected();
        }
        let reply = reply.map_err(|errno: Errno| {
            let code = -(errno as c_int);
            log!(Error, SEND, "Couldn't perform {operation} operation (timeout={timeout}s): {code}: {}", errno.desc());
            ECOMM
        })?;
        reply.map_or(Ok(Answer::Sent(number)), |text| read_reply(&text, number))
    }

    /// Subscribes to an event at the fencer, or unsubscribes, and waits for the acknowledgement. Does nothing while
    /// disconnected, and only logs a failure.
    pub(crate) fn subscribe(&self, event: &str, is_wanted: bool) {
        let Some(ipc) = self.ipc().filter(|_| self.is_connected()) else { return };
        let acknowledged = ipc.call(&fencer::subscription(event, is_wanted).direct_text(), None);
        if let Err(errno) = acknowledged {
            let reason = errno.desc();
            log!(Debug, c"stonith_set_notification", "Couldn't register for fencing notifications: {reason}");
        }
    }

    /// Starts a timer that reports a timeout to the callbacks of call `number` after `seconds` plus [`GRACE`]. The
    /// fencer normally reports its own timeout first. Returns `None` unless `seconds` is positive.
    pub(crate) fn start_result_timer(self: &Rc<Self>, number: c_int, seconds: c_int) -> Option<Source> {
        let seconds = u64::try_from(seconds).ok().filter(|seconds| *seconds > 0)?;
        let milliseconds = u32::try_from((seconds + GRACE.as_secs()) * 1000).unwrap_or(u32::MAX);
        let client = Rc::downgrade(self);
        let time_out = move || {
            let Some(client) = client.upgrade() else { return };
            log!(Error, c"stonith_async_timeout_handler", "Async call {number} timed out after {milliseconds}ms");
            let reason = "Fencer accepted request but did not reply in time";
            let result = Outcome::with_reason(code::ERROR, ExecStatus::Timeout, reason).into();
            client.callbacks.report(client.handle(), number, &result);
        };
        Some(Source::after(milliseconds, time_out))
    }

    /// Handles an asynchronous message: passes a result or an event to its callbacks, or updates a call's timer.
    fn handle_message(self: &Rc<Self>, text: &str) {
        const FUNCTION: &CStr = c"stonith_dispatch_internal";
        let Some(message) = parse(text) else {
            log!(Warning, FUNCTION, "Received malformed message from fencer: {text}");
            return;
        };
        match Notification::of(&message) {
            Some(Notification::Result(call, result)) => self.callbacks.report(self.handle(), call, &result),
            Some(Notification::Timeout(call, seconds)) => {
                self.callbacks.update_timer(call, || self.start_result_timer(call, seconds));
            }
            Some(Notification::Event(event, details)) => self.notifications.report(self.handle(), &event, &details),
            None => {
                log!(Error, FUNCTION, "Unknown message: {}", message.text(message.root(), Form::Compact));
            }
        }
    }

    /// Handles all waiting events, for callers without a main loop. Returns whether the connection is still open.
    pub(crate) fn dispatch(self: &Rc<Self>) -> bool {
        while let Some(ipc) = self.ipc() {
            match ipc.has_event() {
                Ok(true) if !capi_ffi::pacemaker::is_unwinding() => {}
                Ok(_) => return true,
                Err(_) => break,
            }
            // a callback may have connected again
            let is_live = || self.ipc().is_some_and(|current| Rc::ptr_eq(&current, &ipc));
            if !dispatch_events(&ipc, &is_live, |text| self.handle_message(text)) && is_live() {
                break;
            }
        }
        log!(Error, c"stonith_dispatch", "Connection closed");
        self.mark_disconnected();
        false
    }
}

/// Registers with the fencer. Returns the client id that it assigned.
fn register(ipc: &Ipc, name: Option<&str>) -> Result<String, c_int> {
    let reply = ipc.call(&fencer::registration(name).direct_text(), None).map_err(|errno| {
        let (reason, code) = (errno.desc(), -(errno as c_int));
        log!(Debug, CONNECT, "Couldn't register with the fencer: {reason} | rc={code}");
        ECOMM
    })?;
    let reply = parse(&reply);
    reply.as_ref().and_then(fencer::client_id).map(str::to_owned).ok_or_else(|| {
        log!(Debug, CONNECT, "Couldn't register with the fencer: invalid reply");
        EPROTO
    })
}

/// Parses the reply to the call with this number. Returns `-ENOMSG` if it is invalid or belongs to another call.
fn read_reply(text: &str, number: c_int) -> Result<Answer, c_int> {
    let reply = parse(text).ok_or(ENOMSG)?;
    match Notification::of(&reply) {
        Some(Notification::Result(call, result)) if call == number => Ok(Answer::Done(result, Box::new(reply))),
        Some(Notification::Result(call, _)) => {
            log!(Error, SEND, "Received bad reply: {call} (wanted {number})");
            Err(ENOMSG)
        }
        _ => {
            log!(Error, SEND, "Received bad reply: No id set");
            Err(ENOMSG)
        }
    }
}
