//! Connects to this host's executor over libqb IPC.

use crate::connection::{Connection, ENOMSG, ENOTCONN, Transport};
use crate::types::event;
use capi_ffi::pacemaker::{Ipc, Watch, Watched, dispatch_events, log, parse};
use core_messages::executor;
use core_xml::Document;
use pacemaker_client::executor::Incoming;
use pacemaker_client::session::Request;
use std::cell::{Cell, RefCell};
use std::ffi::c_int;
use std::os::fd::RawFd;
use std::rc::Rc;
use std::time::Duration;

/// The connection of an `lrmd_t` to the local executor.
#[derive(Default)]
pub(crate) struct Local {
    /// The IPC connection. The main loop's source shares it, so that it stays valid if a callback disconnects.
    ipc: RefCell<Option<Rc<Ipc>>>,
    /// The source in the main loop, if the main loop handles events.
    watch: RefCell<Option<Watch>>,
}

/// Receives events from the main loop.
struct Listener {
    local: Rc<Local>,
    connection: Rc<Connection>,
    ipc: Rc<Ipc>,
}

impl Watched for Listener {
    fn readable(&self, live: &Cell<bool>) -> bool {
        dispatch_events(&self.ipc, &|| live.get(), |text| handle_event(&self.connection, text))
    }

    fn ended(&self) {
        log!(Info, c"lrmd_ipc_connection_destroy", "IPC connection destroyed");
        self.local.watch.borrow_mut().take();
        self.local.ipc.borrow_mut().take();
        self.connection.report_event(event::DISCONNECT, 0);
    }
}

/// Passes an event to the connection. Ignores it if there is no callback.
fn handle_event(connection: &Connection, text: &str) {
    if connection.callback.get().is_some()
        && let Some(notice) = parse(text)
        && let Some(Incoming::Event(event)) = connection.interpret(notice)
    {
        connection.deliver(&event);
    }
}

/// Returns a request's timeout; `None` if it has no limit.
fn timeout_of(request: &Request) -> Option<Duration> {
    (request.timeout != Duration::MAX).then_some(request.timeout)
}

impl Local {
    /// Returns a shared reference to the IPC connection, or `None` while disconnected.
    fn ipc(&self) -> Option<Rc<Ipc>> {
        self.ipc.borrow().clone()
    }
}

impl Transport for Local {
    fn is_local(&self) -> bool {
        true
    }

    fn is_connected(&self) -> bool {
        self.ipc().is_some_and(|ipc| ipc.is_connected())
    }

    fn call(
        self: Rc<Self>,
        _connection: &Rc<Connection>,
        request: Request,
        _requested: c_int,
    ) -> Result<Document, c_int> {
        let ipc = self.ipc().ok_or(ENOTCONN)?;
        let timeout = timeout_of(&request);
        let reply = ipc.call(&request.into_text(), timeout);
        parse(&reply.map_err(|errno| -(errno as c_int))?).ok_or(ENOMSG)
    }

    /// Returns the message's size with its header.
    fn post(&self, _connection: &Connection, request: Request) -> Result<c_int, c_int> {
        let ipc = self.ipc().ok_or(ENOTCONN)?;
        let timeout = timeout_of(&request);
        let text = request.into_text();
        let sent = ipc.send(&text, timeout);
        sent.map_err(|errno| -(errno as c_int))?;
        Ok(c_int::try_from(capi_ffi::pacemaker::HEADER_SIZE + text.len() + 1).unwrap_or(c_int::MAX))
    }

    fn connect(self: Rc<Self>, connection: &Rc<Connection>, in_loop: bool) -> Result<RawFd, c_int> {
        const FUNCTION: &std::ffi::CStr = c"lrmd_ipc_connect";
        log!(Info, FUNCTION, "Connecting to executor");
        let ipc = Ipc::connect(executor::NAME, 0).map(Rc::new).map_err(|errno| {
            if in_loop {
                log!(Debug, FUNCTION, "Could not connect to the executor API");
            } else {
                log!(Error, FUNCTION, "Connection to executor failed: {} ({})", errno.desc(), errno as c_int);
            }
            ENOTCONN
        })?;
        let fd = ipc.fd();
        drop(self.watch.borrow_mut().take());
        *self.ipc.borrow_mut() = Some(Rc::clone(&ipc));
        if in_loop {
            let listener = Listener { local: Rc::clone(&self), connection: Rc::clone(connection), ipc };
            *self.watch.borrow_mut() = Some(Watch::new(fd, Rc::new(listener)));
        }
        Ok(fd)
    }

    /// Connects at once: a local executor answers or does not run.
    fn connect_async(
        self: Rc<Self>,
        connection: &Rc<Connection>,
        name: Option<&str>,
        _timeout: c_int,
    ) -> Result<(), c_int> {
        self.connect(connection, true)?;
        connection.register(name)?;
        connection.report_event(event::CONNECT, 0);
        Ok(())
    }

    fn disconnect(&self, connection: &Connection) {
        let watch = self.watch.borrow_mut().take();
        let ipc = self.ipc.borrow_mut().take();
        drop(ipc);
        let in_loop = watch.is_some();
        drop(watch);
        if in_loop {
            connection.report_event(event::DISCONNECT, 0);
        }
    }

    fn poll(&self, _connection: &Connection) -> c_int {
        let Some(ipc) = self.ipc() else { return ENOTCONN };
        ipc.has_event().map_or_else(|errno| -(errno as c_int), c_int::from)
    }

    fn dispatch(&self, connection: &Connection) {
        let live = Cell::new(true);
        while !capi_ffi::pacemaker::is_unwinding() && self.poll(connection) > 0 {
            let Some(ipc) = self.ipc() else { return };
            if !dispatch_events(&ipc, &|| live.get(), |text| handle_event(connection, text)) {
                return;
            }
        }
    }
}
