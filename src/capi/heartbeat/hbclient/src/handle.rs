//! `ll_cluster_t`: a connection with its callbacks.
//!
//! The caller holds one counted reference from `ll_cluster_new` to `delete`, and each running call another. A callback can
//! therefore delete the handle.

use crate::{
    callbacks::Callbacks,
    channel::Channel,
    message::{HaMsg, Owned},
    text::{LAST_ERROR, invalid, lasting},
};
use core_heartbeat_messages::client::{Numbering, Settings};
use core_heartbeat_messages::{Message, api::Request, field};
use heartbeat_client::{Client, Transport};
use std::{
    cell::{Cell, RefCell, RefMut},
    ffi::c_void,
    io, mem,
    ptr::null,
    rc::Rc,
    str::FromStr,
};

/// The number of signals that end a blocking read. Programs for the reference survive a single one, such as `SIGCHLD`.
const SIGNALS_MAX: usize = 2;

/// The names that a walk has not returned yet.
pub(crate) type Walk = std::vec::IntoIter<String>;

/// What lasts from a sign-on to its end.
pub(crate) struct Session {
    pub(crate) client: Client<Channel>,
    pub(crate) nodes: Walk,
    pub(crate) links: Walk,
    numbering: Numbering,
}

#[derive(Default)]
enum State {
    #[default]
    Unconnected,
    SignedOn(Box<Session>),
    /// The daemon has ended the connection.
    Lost(Channel),
    /// The caller has signed off, and wants to keep the channel.
    Kept(Channel),
}

/// `ll_cluster_t`, followed by the library's own fields.
#[repr(C)]
pub(crate) struct Handle {
    /// Points to the handle until it is deleted.
    private: Cell<*const Handle>,
    operations: *const c_void,
    state: RefCell<State>,
    /// Those of the last sign-on.
    settings: RefCell<Option<Settings>>,
    pub(crate) callbacks: Callbacks,
}

impl Handle {
    /// Returns the caller's reference to a new handle with this table of functions.
    pub(crate) fn create(operations: *const c_void) -> *const Handle {
        let (state, settings, callbacks) = Default::default();
        let handle = Rc::new(Handle { private: Cell::new(null()), operations, state, settings, callbacks });
        handle.private.set(Rc::into_raw(Rc::clone(&handle)));
        handle.private.get()
    }

    /// Runs the body of an entry. After an error or a panic, returns `failure`; `errmsg` then has the error.
    ///
    /// # Safety
    /// `pointer` is null or points to an `ll_cluster_t`.
    pub(crate) unsafe fn enter<T: Copy>(
        pointer: *const Handle,
        failure: T,
        body: impl FnOnce(&Rc<Handle>) -> io::Result<T>,
    ) -> T {
        let run = || {
            // SAFETY: the caller's promise; only a live handle of `create` begins with its own address
            let handle = unsafe {
                if pointer.is_null() || *pointer.cast::<*const Handle>() != pointer {
                    return Err(invalid("handle"));
                }
                Rc::increment_strong_count(pointer);
                Rc::from_raw(pointer)
            };
            body(&handle)
        };
        LAST_ERROR.set(c"".as_ptr());
        let record = |error: &io::Error| LAST_ERROR.set(lasting(&error.to_string()));
        capi_ffi::protect(|| run().inspect_err(record).ok()).flatten().unwrap_or(failure)
    }

    /// Signs off and gives up the caller's reference, unless that has happened.
    pub(crate) fn delete(self: &Rc<Handle>) -> io::Result<()> {
        self.sign_off(false)?;
        let callers = self.private.replace(null());
        if !callers.is_null() {
            // SAFETY: the reference from `create`, once
            drop(unsafe { Rc::from_raw(callers) });
        }
        Ok(())
    }

    /// Borrows the state. Fails in a signal handler that has interrupted another call.
    fn state(&self) -> io::Result<RefMut<'_, State>> {
        self.state.try_borrow_mut().map_err(|_| io::Error::other("another call uses the handle"))
    }

    /// Borrows the session. Release it before a callback runs.
    pub(crate) fn session(&self) -> io::Result<RefMut<'_, Session>> {
        let session = RefMut::filter_map(self.state()?, |state| match state {
            State::SignedOn(session) => Some(&mut **session),
            _ => None,
        });
        session.map_err(|_| not_signed_on())
    }

    /// Returns the channel, even if its connection has ended.
    pub(crate) fn channel(&self) -> io::Result<Channel> {
        match &*self.state()? {
            State::Unconnected => Err(not_signed_on()),
            State::SignedOn(session) => Ok(session.client.transport().clone()),
            State::Lost(channel) | State::Kept(channel) => Ok(channel.clone()),
        }
    }

    /// Returns whether the handle is without a connection by the caller's wish.
    pub(crate) fn is_signed_off(&self) -> bool {
        matches!(self.state().as_deref(), Ok(State::Unconnected | State::Kept(_)))
    }

    /// Returns a value from the last sign-on, or the type's default before the first.
    pub(crate) fn setting<T: Default>(&self, read: impl FnOnce(&Settings) -> T) -> T {
        self.settings.borrow().as_ref().map_or_default(read)
    }

    /// Signs on over a new connection. Ends the previous one first.
    pub(crate) fn sign_on(&self, name: Option<&str>) -> io::Result<()> {
        if self.is_signed_off() {
            // A kept channel is now the caller's, who may have destroyed it.
            mem::forget(self.state.take());
        }
        self.sign_off(false)?;
        let client = Client::sign_on_over(Channel::connect()?, name)?;
        self.settings.replace(Some(client.settings().clone()));
        let (nodes, links, numbering) = Default::default();
        *self.state()? = State::SignedOn(Box::new(Session { client, nodes, links, numbering }));
        Ok(())
    }

    /// Ends the connection, if there is one.
    pub(crate) fn sign_off(&self, keeps_channel: bool) -> io::Result<()> {
        if let Ok(mut session) = self.session() {
            let _ignored = session.client.sign_off(); // the daemon may have ended
        }
        let mut kept = self.channel().ok().filter(|_| keeps_channel);
        if let Some(channel) = &mut kept {
            channel.close();
        }
        *self.state()? = kept.map_or(State::Unconnected, State::Kept);
        Ok(())
    }

    /// Sends a request and returns its reply.
    pub(crate) fn request(&self, request: &Request) -> io::Result<Message> {
        self.session()?.client.request(request)
    }

    /// Sends a request and returns a field of its reply.
    pub(crate) fn query<T: FromStr>(&self, request: &Request, name: &str) -> io::Result<T> {
        self.request(request)?.parse(name).ok_or_else(unknown)
    }

    /// Sends a message of the caller.
    pub(crate) fn send(&self, message: HaMsg) -> io::Result<()> {
        self.session()?.client.check_may_send()?;
        self.channel()?.send_message(message)
    }

    /// Adds the next order number to a message of the caller, and sends it.
    pub(crate) fn send_ordered(&self, message: HaMsg) -> io::Result<()> {
        let Session { client, numbering, .. } = &mut *self.session()?;
        client.check_may_send()?;
        numbering
            .send(message.destination(), |number| client.transport().send_message(message.with(field::ORDER, number)?))
    }

    /// Returns whether a read would find a message or the end of the connection.
    pub(crate) fn is_ready(&self) -> io::Result<bool> {
        Ok(self.session()?.client.has_message().unwrap_or(true))
    }

    /// Passes messages to callbacks, and returns the first one that has none.
    pub(crate) fn read(&self, blocks: bool) -> io::Result<Option<Owned>> {
        let mut signals = 0;
        while signals < SIGNALS_MAX && !capi_ffi::is_unwinding() {
            let received = self.session()?.client.receive();
            match received {
                Ok(Some(message)) => match self.callbacks.deliver(&message) {
                    None => signals = 0,
                    unclaimed => return Ok(unclaimed),
                },
                Ok(None) if blocks => signals += usize::from(!self.channel()?.await_input()),
                Ok(None) => break,
                Err(error) => {
                    self.state.replace(State::Lost(self.channel()?));
                    return Err(error);
                }
            }
        }
        Ok(None)
    }
}

fn not_signed_on() -> io::Error {
    io::Error::new(io::ErrorKind::NotConnected, "not signed on")
}

/// Returns the error for a reply without the wanted field.
pub(crate) fn unknown() -> io::Error {
    io::Error::new(io::ErrorKind::NotFound, "heartbeat has no such value")
}
