//! What the local and the remote variant add to the client's [`Session`].
//!
//! The call counter and the open calls are not in the session, because callers can see them: in `cib_t`, and through
//! `cib__lookup_id()`. The session therefore never changes after its welcome, and callbacks and signal handlers can share it.

use capi_ffi::Text;
use capi_ffi::pacemaker::{c_text, find_symbol, text};
use core_xml::{Document, Form};
use pacemaker_client::cib::{Mismatch, Session};
use pacemaker_client::session::Request;
use std::cell::RefCell;
use std::ffi::{CString, c_char};
use std::ptr::null;
use std::rc::Rc;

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

/// Returns the name under which a client registers. Pacemaker 3.0 has the program's name as the default.
pub(crate) fn client_name(name: Text) -> Option<String> {
    name.owned().or_else(|| cfg!(pacemaker_3).then(|| system_name().unwrap_or_else(|| "client".to_owned())))
}

/// Returns the program's name as libcrmcommon knows it, or `None` without libcrmcommon.
pub(crate) fn system_name() -> Option<String> {
    let variable = find_symbol(c"crm_system_name")?.cast::<*const c_char>();
    // SAFETY: crm/crm.h: the variable is null or a string
    unsafe { text(variable.read()) }
}
