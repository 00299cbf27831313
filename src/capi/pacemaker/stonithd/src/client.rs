//! Drives the session with this host's fencer for a `stonith_t`: moves its messages, runs its timers in GLib's main loop, and passes
//! its events to the caller's callbacks.
//!
//! Counterpart: the connection in `lib/fencing/st_client.c` (2.1.5). The protocol is `pacemaker_client::fencer`. Its session is never
//! borrowed during I/O or a callback, because a callback may use or delete the connection, or never return.

use crate::callbacks::{Callbacks, Registration};
use crate::notifications::Notifications;
use crate::results::legacy_code;
use crate::types::{Functions, Stonith, state};
use capi_ffi::pacemaker::{Ipc, Source, Watch, Watched, dispatch_events, log, parse, results};
use capi_ffi::{Backlink, Object, Out, Share, write_optional};
use core_agents::{ExecStatus, Outcome};
use core_messages::fencer::{self, Call, FenceResult, Notification, Options, Request, code};
use core_xml::Form;
use nix::errno::Errno;
use pacemaker_client::CallId;
use pacemaker_client::fencer::{Error, Event, Reply, Session, Updates, Wait, with_grace};
use pacemaker_client::session::Session as _;
use std::cell::{Cell, RefCell};
use std::ffi::{CStr, c_int};
use std::rc::Rc;
use std::time::{Duration, Instant};

pub(crate) const EINVAL: c_int = -libc::EINVAL;
pub(crate) const ENOTCONN: c_int = -libc::ENOTCONN;
const ECOMM: c_int = -libc::ECOMM;
const EPROTO: c_int = -libc::EPROTO;
const ENOMSG: c_int = -libc::ENOMSG;

const CONNECT: &CStr = c"stonith_api_signon";
const SEND: &CStr = c"stonith_send_command";

/// The private data of a `stonith_t`. The main loop's sources share it, so that it stays valid if a callback deletes the
/// `stonith_t`.
pub(crate) struct Client {
    pub(crate) handle: Backlink<Stonith>,
    link: RefCell<Option<Link>>,
    session: RefCell<Session>,
    /// Whether the main loop is passing events to callbacks.
    is_delivering: Cell<bool>,
    pub(crate) callbacks: Callbacks,
    pub(crate) notifications: Notifications,
}

impl Stonith {
    /// Creates a disconnected structure, which keeps a share of its client.
    pub(crate) fn new(functions: Functions, client: Rc<Client>) -> Stonith {
        Stonith {
            state: state::DISCONNECTED,
            call_id: 1,
            #[cfg(not(pacemaker_3))]
            call_timeout: 0,
            client: Share::new(client),
            functions: Some(Box::new(functions)),
        }
    }
}

// SAFETY: the structure owns this share
unsafe impl Object for Stonith {
    type State = Client;

    fn state(&self) -> *const Client {
        self.client.as_ptr()
    }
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
    /// The reply, with a success or a failure.
    Done(Reply),
}

impl Answer {
    /// Returns the number of the call, or its result: 0 or a negative errno.
    pub(crate) fn code(&self) -> c_int {
        match self {
            Answer::Sent(call) => *call,
            Answer::Done(reply) => legacy_code(&reply.result),
        }
    }
}

impl Client {
    /// Creates the private data of `handle`, without callbacks. Does not connect.
    pub(crate) fn new(handle: Backlink<Stonith>) -> Client {
        Client {
            handle,
            link: RefCell::default(),
            // This library waits forever for acknowledgements, so the timeout for those has no use.
            session: RefCell::new(Session::new(Duration::ZERO)),
            is_delivering: Cell::new(false),
            callbacks: Callbacks::default(),
            notifications: Notifications::default(),
        }
    }

    /// Removes the connection and all callbacks of a `stonith_t` that is about to be deleted.
    pub(crate) fn detach(&self) {
        drop(self.link.take());
        self.clear_callbacks();
        self.notifications.clear();
    }

    /// Returns whether the field `state` of the `stonith_t` says connected. Does not check the socket.
    pub(crate) fn is_connected(&self) -> bool {
        self.handle.get(|st| st.state).is_some_and(|current| current != state::DISCONNECTED)
    }

    /// Ends the registration and sets the state to disconnected. Neither closes the connection nor reports an event. Callbacks for
    /// results and their timers stay.
    fn mark_disconnected(&self) {
        self.session.borrow_mut().handle_disconnect();
        self.handle.set(|st| &mut st.state, state::DISCONNECTED);
    }

    /// Connects and registers. With a null `fd`, the main loop handles events. Otherwise, `fd` receives the descriptor, and the
    /// caller polls it.
    pub(crate) fn connect(self: &Rc<Self>, name: Option<&str>, fd: Out<c_int>) -> Result<(), c_int> {
        let in_loop = fd.is_none();
        let client = name.unwrap_or("client");
        log!(
            Debug,
            CONNECT,
            "Attempting fencer connection by {client} with{} mainloop",
            if in_loop { "" } else { "out" }
        );
        drop(self.link.take());
        let connected = Ipc::connect(fencer::NAME, 0).map_err(|_| ENOTCONN).and_then(|ipc| {
            write_optional(fd, ipc.fd());
            self.register(&ipc, name).map(|token| (ipc, token))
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
        self.handle.set(|st| &mut st.state, state::CONNECTED);
        Ok(())
    }

    /// Registers with the fencer. Returns the client id that it assigned.
    fn register(&self, ipc: &Ipc, name: Option<&str>) -> Result<String, c_int> {
        let registration = self.session.borrow().registration(name);
        let reply = ipc.call(&registration.message.direct_text(), None).map_err(|errno| {
            let (reason, code) = (errno.desc(), -(errno as c_int));
            log!(Debug, CONNECT, "Couldn't register with the fencer: {reason} | rc={code}");
            ECOMM
        })?;

        let welcome = parse(&reply);
        let token = welcome.as_ref().and_then(|welcome| self.session.borrow_mut().handle_welcome(welcome).ok());
        token.map(str::to_owned).ok_or_else(|| {
            log!(Debug, CONNECT, "Couldn't register with the fencer: invalid reply");
            EPROTO
        })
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
        self.notifications.report_disconnection(&self.handle);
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
        if !self.is_connected() {
            return Err(ENOTCONN);
        }
        let ipc = self.ipc().ok_or(ENOTCONN)?;

        // The counter is a public field, which callers may change.
        let id = CallId(self.handle.get(|st| st.call_id).ok_or(ENOTCONN)?).next();
        let operation = request.operation().name();
        let call = Call { request, options: Options::from_bits_retain(options), timeout };
        let request = self.session.borrow().request_with_id(id, &call).map_err(|_| ENOTCONN)?;
        self.handle.set(|st| &mut st.call_id, id.0);

        let text = request.message.direct_text();
        let limit = with_grace(timeout);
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
        reply.map_or(Ok(Answer::Sent(id.0)), |text| read_reply(&text, id))
    }

    /// Sends a request and discards any output. Returns 0 or a negative errno, or the call id of an asynchronous request.
    pub(crate) fn send(&self, request: Request, options: c_int, timeout: c_int) -> c_int {
        self.request(request, options, timeout).map_or_else(|code| code, |answer| answer.code())
    }

    /// Subscribes to an event at the fencer, or unsubscribes, and waits for the acknowledgement. Does nothing while
    /// disconnected, and only logs a failure.
    pub(crate) fn subscribe(&self, event: &str, is_wanted: bool) {
        let Some(ipc) = self.ipc().filter(|_| self.is_connected()) else { return };
        let subscription = self.session.borrow_mut().subscription(event, is_wanted);

        if let Err(errno) = ipc.call(&subscription.message.direct_text(), None) {
            let reason = errno.desc();
            log!(Debug, c"stonith_set_notification", "Couldn't register for fencing notifications: {reason}");
        }
    }

    /// Adds the callback for the result of a call, which reports a timeout if that does not arrive. `timeout` is the call's, in
    /// seconds; there is no limit unless it is positive.
    pub(crate) fn add_callback(self: &Rc<Self>, call: CallId, timeout: c_int, registration: Registration) {
        let follows_fencer = registration.options.contains(Options::TIMEOUT_UPDATES);
        let wait = Wait::for_timeout(timeout, if follows_fencer { Updates::Replace } else { Updates::Ignore });

        // A call beyond the session's limit still gets its result and its timer, but no updates of that timer.
        let _awaited = self.session.borrow_mut().await_result(call, wait, Instant::now());

        let timer = wait.limit.map(|limit| self.start_timer(call, limit));
        self.callbacks.add(call, registration, timer);
    }

    /// Removes the callback for the result of a call.
    pub(crate) fn remove_callback(&self, call: CallId) {
        self.session.borrow_mut().cancel(call);
        self.callbacks.remove(call);
    }

    /// Removes all callbacks for results.
    pub(crate) fn clear_callbacks(&self) {
        for call in self.callbacks.clear() {
            self.session.borrow_mut().cancel(call);
        }
    }

    /// Starts the timer that ends a call after `limit`. Each call has its own, as upstream, so the main loop's clock decides.
    fn start_timer(self: &Rc<Self>, call: CallId, limit: Duration) -> Source {
        let milliseconds = u32::try_from(limit.as_millis()).unwrap_or(u32::MAX);
        let client = Rc::downgrade(self);

        Source::after(milliseconds, move || {
            let Some(client) = client.upgrade() else { return };
            log!(Error, c"stonith_async_timeout_handler", "Async call {call} timed out after {milliseconds}ms");
            client.session.borrow_mut().cancel(call);

            let reason = "Fencer accepted request but did not reply in time";
            let result = FenceResult::from(Outcome::with_reason(code::ERROR, ExecStatus::Timeout, reason));
            client.callbacks.report(&client.handle, call, &result);
        })
    }

    /// Passes an asynchronous message to the session, and its event to the callbacks.
    fn handle_message(self: &Rc<Self>, text: &str) {
        const FUNCTION: &CStr = c"stonith_dispatch_internal";
        let Some(message) = parse(text) else {
            log!(Warning, FUNCTION, "Received malformed message from fencer: {text}");
            return;
        };
        let Some(notification) = Notification::of(&message) else {
            log!(Error, FUNCTION, "Unknown message: {}", message.text(message.root(), Form::Compact));
            return;
        };

        let event = self.session.borrow_mut().handle_notification(notification, Instant::now());
        match event {
            Event::Finished { call, result: Ok(result) } | Event::OtherResult { call, result } => {
                self.callbacks.report(&self.handle, call, &result);
            }
            Event::TimeoutUpdate { call, limit: Some(limit), .. } => {
                self.callbacks.replace_timer(call, self.start_timer(call, limit));
            }
            Event::Notification { topic, details } => self.notifications.report(&self.handle, topic.name(), &details),
            Event::OtherNotification { name, details } => self.notifications.report(&self.handle, &name, &details),
            // No message ends a call with an error.
            Event::TimeoutUpdate { limit: None, .. } | Event::Finished { result: Err(_), .. } => {}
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

/// Parses the reply to a call. Returns `-ENOMSG` if it is invalid or belongs to another call.
fn read_reply(text: &str, call: CallId) -> Result<Answer, c_int> {
    let message = parse(text).ok_or(ENOMSG)?;
    Reply::read(call, message).map(Answer::Done).map_err(|error| {
        if let Error::WrongReply { found: Some(found), .. } = error {
            log!(Error, SEND, "Received bad reply: {found} (wanted {call})");
        } else {
            log!(Error, SEND, "Received bad reply: No id set");
        }
        ENOMSG
    })
}
