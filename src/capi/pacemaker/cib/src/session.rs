//! What the local and the remote variant add to the client's [`Session`].
//!
//! The call counter and the open calls are not in the session, because callers can see them: in `cib_t`, and through
//! `cib__lookup_id()`. The session therefore never changes after its welcome, and callbacks and signal handlers can share it.

use crate::convert::{EINVAL, ENOTCONN, c_text, set, set_with, to_c_node};
use crate::types::{Cib, state};
use capi_ffi::pacemaker::log;
use core_xml::{Document, Form};
use pacemaker_client::cib::{Command, Mismatch, Reply, Session};
use pacemaker_client::session::Request;
use std::cell::RefCell;
use std::ffi::{CStr, CString, c_char, c_int};
use std::ptr::{null, null_mut};
use std::rc::Rc;
use sys_xml::node::XmlNode;

/// A connection's session, once the manager has welcomed it.
#[derive(Default)]
pub(crate) struct Registration(RefCell<Option<(Rc<Session>, CString)>>);

impl Registration {
    /// Keeps a session if `welcome` accepts it.
    pub(crate) fn complete(&self, mut session: Session, welcome: &Document) -> Result<(), Mismatch> {
        session.handle_welcome(welcome)?;
        let id = c_text(session.client_id());
        self.0.replace(Some((Rc::new(session), id)));
        Ok(())
    }

    /// Forgets the session.
    pub(crate) fn clear(&self) {
        self.0.take();
    }

    /// Returns the session, which stays valid if the caller signs off meanwhile.
    pub(crate) fn session(&self) -> Option<Rc<Session>> {
        self.0.borrow().as_ref().map(|(session, _)| Rc::clone(session))
    }

    /// Returns the client's id, or null. It is valid until the registration changes.
    pub(crate) fn client_id(&self) -> *const c_char {
        self.0.borrow().as_ref().map_or(null(), |(_, id)| id.as_ptr())
    }
}

/// Returns the text that libcib sends for a request.
pub(crate) fn text_of(request: &Request) -> Vec<u8> {
    let message = &request.message;
    if request.is_verbatim { message.direct_text() } else { message.text(message.root(), Form::Compact).into_bytes() }
}

/// How a request has ended for its caller.
pub(crate) enum Outcome {
    /// With this code and no output: the call id of an asynchronous request, 0, or a negative errno.
    Code(c_int),
    /// With the manager's reply.
    Replied(Reply),
}

/// Does what both variants do around a request: checks the state, passes `command` to `perform`, and hands out the output.
/// `command` is `None` if the caller has named no operation. `function` is for the log.
///
/// # Safety
/// `cib` is of this library. `output` is null or valid for a write. `perform` runs none of the caller's callbacks.
pub(crate) unsafe fn perform_for_caller(
    cib: *mut Cib,
    function: &'static CStr,
    command: Option<Command>,
    output: *mut *mut XmlNode,
    perform: impl FnOnce(&mut Cib, &Command) -> Outcome,
) -> c_int {
    // SAFETY: of this library, and no callback can use or free it meanwhile
    let cib = unsafe { &mut *cib };
    if cib.state == state::DISCONNECTED {
        return ENOTCONN;
    }

    // SAFETY: null or valid for a write
    unsafe { set(output, null_mut()) };
    let Some(command) = command else {
        log!(Error, function, "No operation specified");
        return EINVAL;
    };

    match perform(cib, &command) {
        Outcome::Code(code) => code,
        Outcome::Replied(reply) => {
            if let Some(found) = reply.output() {
                // SAFETY: null or valid for a write
                unsafe { set_with(output, || to_c_node(&found)) };
            }
            reply.rc()
        }
    }
}
