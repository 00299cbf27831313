//! `pcmk_ipc_api_t`: a connection that passes one daemon's answers to a callback.
//!
//! The callback may disconnect, connect or free the object; sbd frees it there. So whoever calls it holds a reference. The object
//! has forgotten a connection when the callback hears of its end.

#[cfg(not(pacemaker_3))]
mod attributes;
mod controller;
mod event;
mod launcher;
mod scheduler;

use super::connection::{Connection, DEFAULT_TIMEOUT};
use super::own_request;
use crate::runtime::mainloop::Io;
use capi_ffi::pacemaker::{call, entry, is_unwinding, log, parse, results};
use capi_ffi::{Handle, Object, Out, Text};
use core_ipc::Flags;
use core_messages::client::{self, Call};
use core_messages::nodes::NodeKey;
use core_messages::{self as messages, exit};
use core_types::text::from_bytes;
use core_xml::Document;
use nix::errno::Errno;
use std::cell::{Cell, RefCell};
use std::ffi::{CStr, c_char, c_int, c_uint, c_void};
use std::ptr::{null, null_mut};
use std::rc::{Rc, Weak};
use std::time::Duration;

/// `pcmk_ipc_event_disconnect` and `pcmk_ipc_event_reply`.
const DISCONNECT: c_uint = 1;
const REPLY: c_uint = 2;
/// Maximum time in milliseconds until a request that waits for its answer notices the daemon's end. With libqb's transport over
/// sockets, the descriptor for events does not show it.
const CHECK_INTERVAL: c_int = 1000;
/// Time after which 3.0 tries once more to connect to a daemon that is too busy.
const RETRY_DELAY: Duration = Duration::from_millis(500);

/// Gets the object, the kind of event, an exit code, the event's data and the user's.
type Callback = unsafe extern "C-unwind" fn(*const Api, c_uint, c_uint, *mut c_void, *mut c_void);

/// The daemons that have such an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Daemon {
    Attributes,
    Controller,
    Launcher,
    Scheduler,
}

impl Daemon {
    /// Reads an `enum pcmk_ipc_server`. In 3.0, that begins with `pcmk_ipc_unknown`.
    fn of(server: c_uint) -> Option<Daemon> {
        match server.checked_sub(cfg!(pacemaker_3).into())? {
            0 => Some(Daemon::Attributes),
            2 => Some(Daemon::Controller),
            5 => Some(Daemon::Launcher),
            6 => Some(Daemon::Scheduler),
            _ => None,
        }
    }

    /// Returns the name of its socket, and its name for users.
    fn names(self) -> (&'static CStr, &'static CStr) {
        match self {
            Daemon::Attributes => (c"attrd", c"attribute manager"),
            Daemon::Controller => (c"crmd", c"controller"),
            Daemon::Launcher => (c"pacemakerd", c"launcher"),
            Daemon::Scheduler => (c"pengine", c"scheduler"),
        }
    }

    fn title(self) -> &'static str {
        self.names().1.to_str().unwrap_or_default()
    }

    /// Returns the minimum size of its buffers in bytes. The scheduler's messages hold a whole CIB or graph.
    fn least_buffer(self) -> usize {
        if self == Daemon::Scheduler { 5 << 20 } else { 0 }
    }
}

/// `enum pcmk_ipc_dispatch`: when the callback gets answers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Dispatch {
    MainLoop,
    OnDemand,
    DuringRequest,
}

/// Whether the daemon acknowledges or answers a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Expect {
    Nothing,
    Reply,
}

/// `pcmk_ipc_api_t`. The user owns one reference.
struct Api {
    itself: Weak<Api>,
    daemon: Daemon,
    dispatch: Cell<Dispatch>,
    /// It may not be open yet, or lost. `None` once the callback has been told of its end.
    connection: RefCell<Option<Rc<Connection>>>,
    /// The connection's source in the main loop.
    source: RefCell<Weak<Io>>,
    callback: Cell<Option<Callback>>,
    data: Cell<*mut c_void>,
    is_freed: Cell<bool>,
    /// The number of requests that the controller has not answered yet.
    unanswered: Cell<c_uint>,
}

// SAFETY: `itself` points into the object's own `Rc`, whose share from `pcmk_new_ipc_api()` stays until the user frees it
unsafe impl Object for Api {
    type State = Api;

    fn state(&self) -> *const Api {
        self.itself.as_ptr()
    }
}

/// Converts a result to a standard code.
fn code_of(result: Result<(), Errno>) -> c_int {
    result.map_or_else(|errno| errno as c_int, |()| 0)
}

impl Api {
    fn new(daemon: Daemon) -> Rc<Api> {
        let api = Rc::new_cyclic(|itself| Api {
            itself: itself.clone(),
            daemon,
            dispatch: Cell::new(Dispatch::MainLoop),
            connection: RefCell::new(None),
            source: RefCell::default(),
            callback: Cell::new(None),
            data: Cell::new(null_mut()),
            is_freed: Cell::new(false),
            unanswered: Cell::new(0),
        });
        api.renew_connection();
        api
    }

    fn renew_connection(&self) -> Rc<Connection> {
        let connection = Rc::new(Connection::new(self.daemon.names().0.into(), self.daemon.least_buffer()));
        self.connection.replace(Some(Rc::clone(&connection)));
        connection
    }

    fn connection(&self) -> Option<Rc<Connection>> {
        self.connection.borrow().clone()
    }

    fn is_connected(&self) -> bool {
        self.connection().is_some_and(|connection| connection.is_connected())
    }

    /// Connects, unless there is a connection. sbd calls this every second.
    fn connect(self: &Rc<Api>, dispatch: Dispatch) -> Result<(), Errno> {
        if !self.is_connected() {
            // The main loop may not have noticed the end of the last connection yet. The callback then hears of it now.
            Io::remove(&self.source.take());
        }
        if self.is_freed.get() {
            return Err(Errno::ENOTCONN);
        }
        if self.is_connected() {
            return Ok(());
        }
        self.dispatch.set(dispatch);
        let connection = self.renew_connection();
        connection.connect()?;
        if dispatch == Dispatch::MainLoop {
            self.watch(&connection);
        }
        if self.daemon == Daemon::Controller {
            self.send(&controller::hello(), Expect::Nothing).inspect_err(|_| self.disconnect())?;
        }
        Ok(())
    }

    /// Lets the main loop pass on a connection's events and its end.
    fn watch(self: &Rc<Api>, connection: &Rc<Connection>) {
        let api = Rc::clone(self);
        let on_event = move |connection: &Connection, _| {
            api.handle_event(connection);
            true
        };
        let (api, watched) = (Rc::clone(self), Rc::clone(connection));
        let on_end = move || {
            api.connection.borrow_mut().take_if(|current| Rc::ptr_eq(current, &watched));
            api.report_end();
        };
        self.source.replace(Io::for_connection(connection, glib_sys::G_PRIORITY_DEFAULT, on_event, on_end));
    }

    /// Ends the connection. In a callback from the main loop, the callback hears of that after it has returned.
    fn disconnect(&self) {
        let Some(connection) = self.connection.take() else { return };
        if self.dispatch.get() == Dispatch::MainLoop {
            Io::remove(&self.source.take());
        } else {
            connection.close();
            self.report_end();
        }
    }

    fn report_end(&self) {
        let suffix = if cfg!(pacemaker_3) { "" } else { " IPC API" };
        log!(Info, c"ipc_post_disconnect", "Disconnected from {}{suffix}", self.daemon.title());
        self.tell(DISCONNECT, exit::DISCONNECT, null_mut());
    }

    fn tell(&self, event: c_uint, status: u8, details: *mut c_void) {
        if let Some(callback) = self.callback.get() {
            let (api, data) = (self.itself.as_ptr(), self.data.get());
            // SAFETY: the user's function and data; the object and the details live meanwhile
            call(|| unsafe { callback(api, event, status.into(), details, data) });
        }
    }

    /// Passes the daemon's structure for an answer to the callback.
    fn deliver<T>(&self, status: u8, reply: &mut T) {
        self.tell(REPLY, status, std::ptr::from_mut(reply).cast());
    }

    /// Handles a message. Returns whether the request that it belongs to is still waiting for its answer.
    fn handle(&self, message: &Document) -> bool {
        if client::is_acknowledgement(message) {
            return match self.daemon {
                Daemon::Controller => !cfg!(pacemaker_3) || self.unanswered.get() > 0,
                Daemon::Launcher => client::announces_answer(message),
                Daemon::Attributes | Daemon::Scheduler => false,
            };
        }
        match self.daemon {
            Daemon::Controller => controller::deliver(self, message),
            Daemon::Launcher => launcher::deliver(self, message),
            Daemon::Scheduler => scheduler::deliver(self, message),
            #[cfg(not(pacemaker_3))]
            Daemon::Attributes => attributes::deliver(self, message),
            // without a function for queries, there are no answers
            #[cfg(pacemaker_3)]
            Daemon::Attributes => {}
        }
        false
    }

    /// Handles the event that a connection has just read. Returns the same as [`Api::handle`]; true for invalid XML.
    fn handle_event(&self, connection: &Connection) -> bool {
        let Some(message) = parse(&from_bytes(connection.text().as_bytes())) else {
            log!(Warning, c"dispatch_ipc_data", "Malformed message received from {} IPC", self.daemon.title());
            return true;
        };
        self.handle(&message)
    }

    /// Sends a request. With [`Dispatch::DuringRequest`], also sleeps until the answer is there or the daemon is gone.
    fn send(&self, request: &Document, expect: Expect) -> Result<(), Errno> {
        let connection = self.connection().ok_or(Errno::EINVAL)?;
        let waits = expect == Expect::Reply && self.dispatch.get() == Dispatch::DuringRequest;
        let flags = if waits { Flags::CLIENT_RESPONSE } else { Flags::empty() };
        let reply = connection.send(request, flags, Some(DEFAULT_TIMEOUT))?.reply;
        let mut is_waiting = reply.is_some_and(|reply| self.handle(&reply));
        while is_waiting && !is_unwinding() {
            match connection.read() {
                Ok(_) => is_waiting = self.handle_event(&connection),
                Err(Errno::EAGAIN) => {
                    let _ignored = connection.wait(CHECK_INTERVAL); // the next read shows what happened
                }
                Err(Errno::ENOMSG) => break,
                Err(errno) => return Err(errno),
            }
        }
        Ok(())
    }

    /// Asks the daemon to forget a node.
    fn forget_node(&self, name: Option<&str>, id: u32) -> Result<(), Errno> {
        let keys = [(id > 0).then_some(NodeKey::Id(id)), name.map(NodeKey::Name)];
        let first = keys.into_iter().flatten().next().ok_or(Errno::EINVAL)?;
        let daemon = match self.daemon {
            Daemon::Scheduler => return Err(Errno::EOPNOTSUPP),
            Daemon::Controller => messages::controller::NAME,
            Daemon::Launcher => messages::launcher::NAME,
            Daemon::Attributes => {
                let mut request = messages::attributes::forget(first);
                keys.into_iter().flatten().for_each(|key| messages::attributes::add_node(&mut request, key));
                return self.send(&request, Expect::Nothing);
            }
        };
        let call = Call { task: Some(messages::controller::task::FORGET_NODE), to: Some(daemon), ..Call::default() };
        let mut request = own_request(daemon, call, None);
        keys.into_iter().flatten().for_each(|key| key.write(&mut request));
        let is_acknowledged = cfg!(pacemaker_3) && self.daemon == Daemon::Controller;
        self.send(&request, if is_acknowledged { Expect::Reply } else { Expect::Nothing })
    }
}

/// Creates an object that is not connected yet.
#[entry(on_panic = libc::ENOMEM)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_new_ipc_api(place: Out<*const Api>, server: c_uint) -> c_int {
    let Some(place) = place else { return libc::EINVAL };
    let api = Daemon::of(server).map_or(null(), |daemon| Rc::into_raw(Api::new(daemon)));
    place.write(api);
    if api.is_null() { libc::EOPNOTSUPP } else { 0 }
}

/// Disconnects and frees an object.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_free_ipc_api(api: Handle<Api>) {
    let Some(api) = api.state() else { return };

    // The callback may free the object again while it hears of its end.
    if !api.is_freed.replace(true) {
        api.disconnect();
        // SAFETY: the share from `pcmk_new_ipc_api()`, which `is_freed` lets only one call give up
        unsafe { Rc::decrement_strong_count(Rc::as_ptr(&api)) };
    }
}

/// Sets an object's callback.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_register_ipc_callback(
    api: Option<&Api>,
    callback: Option<Callback>,
    data: *mut c_void,
) {
    if let Some(api) = api {
        api.callback.set(callback);
        api.data.set(data);
    }
}

/// Connects, unless there is a connection.
#[entry(on_panic = libc::ENOTCONN)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_connect_ipc(api: Handle<Api>, dispatch: c_uint) -> c_int {
    let dispatch = [Dispatch::MainLoop, Dispatch::OnDemand, Dispatch::DuringRequest].get(dispatch as usize).copied();
    let (Some(api), Some(dispatch)) = (api.state(), dispatch) else { return libc::EINVAL };
    let mut result = api.connect(dispatch);
    if !cfg!(pacemaker_3) {
        return code_of(result);
    }
    if let Err(Errno::EAGAIN | Errno::EALREADY) = result {
        std::thread::sleep(RETRY_DELAY);
        result = api.connect(dispatch);
    }
    let code = if result == Err(Errno::ECONNABORTED) { results::RC_UNAUTHORIZED } else { code_of(result) };
    if code != 0 {
        log!(
            Error,
            c"pcmk_connect_ipc",
            "Connection to {} failed: {}",
            api.daemon.title(),
            results::describe_standard(code)
        );
    }
    code
}

/// Disconnects, and tells the callback.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_disconnect_ipc(api: Handle<Api>) {
    if let Some(api) = api.state() {
        api.disconnect();
    }
}

/// Returns whether there is a connection.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_ipc_is_connected(api: Option<&Api>) -> bool {
    api.is_some_and(Api::is_connected)
}

/// Waits for an answer, for `pcmk_dispatch_ipc()`.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_poll_ipc(api: Option<&Api>, milliseconds: c_int) -> c_int {
    let Some(api) = api.filter(|api| api.dispatch.get() == Dispatch::OnDemand) else { return libc::EINVAL };
    code_of(api.connection().map_or(Err(Errno::ENOTCONN), |connection| connection.wait(milliseconds)))
}

/// Passes all waiting answers to the callback.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_dispatch_ipc(api: Handle<Api>) {
    let Some(api) = api.state() else { return };
    while let Some(connection) = api.connection().filter(|_| !is_unwinding()) {
        match connection.read() {
            Ok(_) => {
                api.handle_event(&connection);
            }
            Err(Errno::EBADMSG) if connection.is_connected() => {}
            Err(_) => break,
        }
    }
}

/// Returns the daemon's name for users, or that of its socket.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_ipc_name(api: Option<&Api>, is_for_users: bool) -> *const c_char {
    let (socket, title) = api.map(|api| api.daemon.names()).unzip();
    if is_for_users { title.unwrap_or(c"Pacemaker").as_ptr() } else { socket.map_or(null(), CStr::as_ptr) }
}

/// Asks the daemon to forget a node.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_ipc_purge_node(api: Handle<Api>, name: Text, id: u32) -> c_int {
    api.state().map_or(libc::EINVAL, |api| code_of(api.forget_node(name.owned().as_deref(), id)))
}
