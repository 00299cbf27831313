//! The caller's functions for events and for types of messages.

use crate::message::{HaMsg, Owned};
use core_heartbeat_messages::Message;
use core_heartbeat_messages::client::Event;
use std::{
    cell::{Cell, RefCell},
    collections::BTreeMap,
    ffi::{CString, c_char, c_void},
};

/// `llc_msg_callback_t`.
pub(crate) type MessageFn = unsafe extern "C-unwind" fn(HaMsg, *mut c_void);
/// `llc_nstatus_callback_t`.
pub(crate) type NodeFn = unsafe extern "C-unwind" fn(*const c_char, *const c_char, *mut c_void);
/// `llc_ifstatus_callback_t` and `llc_cstatus_callback_t`: the status of a part of a node.
pub(crate) type PartFn = unsafe extern "C-unwind" fn(*const c_char, *const c_char, *const c_char, *mut c_void);

/// A function with its last argument, or none.
pub(crate) type Slot<F> = Cell<Option<(F, *mut c_void)>>;

/// The functions of a handle. They may change these, so nothing is borrowed while one runs.
#[derive(Default)]
pub(crate) struct Callbacks {
    pub(crate) node: Slot<NodeFn>,
    pub(crate) link: Slot<PartFn>,
    pub(crate) client: Slot<PartFn>,
    by_type: RefCell<BTreeMap<String, (MessageFn, *mut c_void)>>,
}

impl Callbacks {
    /// Sets or removes the function for a type of messages.
    pub(crate) fn set_for_type(&self, kind: String, function: Option<MessageFn>, data: *mut c_void) {
        match function {
            Some(function) => self.by_type.borrow_mut().insert(kind, (function, data)),
            None => self.by_type.borrow_mut().remove(&kind),
        };
    }

    /// Calls the function for a message's event, or else that for its type. Returns the message if there is none.
    pub(crate) fn deliver(&self, message: &Message) -> Option<Owned> {
        if Event::read(message).is_some_and(|event| self.report(event).is_some()) {
            return None;
        }
        let owned = Owned::new(message)?;
        let Some((function, data)) = self.by_type.borrow().get(message.kind()).copied() else { return Some(owned) };
        // SAFETY: hb_api.h: the caller's function with its own data; it does not free the message
        capi_ffi::call(|| unsafe { function(owned.lend(), data) });
        None
    }

    /// Calls the function for an event. Returns `None` if there is none.
    fn report(&self, event: Event) -> Option<()> {
        let to_c = |text: &str| CString::new(text).unwrap_or_default();
        let (slot, texts) = match event {
            Event::Link { node, link, status } => (&self.link, [node, link, status]),
            Event::Client { node, client, status } => (&self.client, [node, client, status]),
            Event::Node { node, status } => {
                let ((function, data), [node, status]) = (self.node.get()?, [node, status].map(to_c));
                // SAFETY: hb_api.h: the caller's function with its own data, and strings that outlive the call
                capi_ffi::call(|| unsafe { function(node.as_ptr(), status.as_ptr(), data) });
                return Some(());
            }
        };
        let ((function, data), [node, part, status]) = (slot.get()?, texts.map(to_c));
        // SAFETY: as above
        capi_ffi::call(|| unsafe { function(node.as_ptr(), part.as_ptr(), status.as_ptr(), data) });
        Some(())
    }
}
