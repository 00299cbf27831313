//! The list of a connection's callbacks for events, which callers can read.

use crate::types::NotifyCallback;
use capi_ffi::Text;
use glib_sys::GList;
use std::cell::{Cell, RefCell};
use std::cmp::Ordering;
use std::ptr::null_mut;
use std::rc::Rc;

/// `cib_notify_client_t`.
#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub(crate) struct NotifyClient {
    /// The caller keeps it only until the callback is removed.
    pub(crate) event: Text<'static>,
    object_id: Text<'static>,
    object_type: Text<'static>,
    pub(crate) callback: Option<NotifyCallback>,
}

impl NotifyClient {
    pub(crate) fn new(event: Text<'static>, callback: Option<NotifyCallback>) -> NotifyClient {
        NotifyClient { event, object_id: Text::NULL, object_type: Text::NULL, callback }
    }

    /// Compares by event, and then by the callback's address. A client without an event equals all others.
    pub(crate) fn compare(&self, other: &NotifyClient) -> Ordering {
        let key = |client: &Self| Some((client.event.get()?, client.callback.map(|callback| callback as usize)));
        key(self).zip(key(other)).map_or(Ordering::Equal, |(own, other)| own.cmp(&other))
    }
}

/// A connection's callbacks, the oldest first.
#[derive(Default)]
pub(crate) struct Subscribers {
    clients: RefCell<Vec<Rc<NotifyClient>>>,
    /// The same for the field `notify_list`, which callers may only read.
    list: Cell<*mut GList>,
}

impl Subscribers {
    pub(crate) fn all(&self) -> Vec<Rc<NotifyClient>> {
        self.clients.borrow().clone()
    }

    pub(crate) fn has(&self, is_wanted: impl Fn(&Rc<NotifyClient>) -> bool) -> bool {
        self.clients.borrow().iter().any(is_wanted)
    }

    pub(crate) fn has_event(&self, event: Text) -> bool {
        self.has(|client| client.event.get() == event.get())
    }

    /// Changes the callbacks, and returns their new list.
    pub(crate) fn change(&self, change: impl FnOnce(&mut Vec<Rc<NotifyClient>>)) -> *mut GList {
        let mut clients = self.clients.borrow_mut();
        change(&mut clients);

        // SAFETY: GLib's lists start as null, and never read their items; only this function has the old list
        unsafe {
            let prepend =
                |list, client: &Rc<NotifyClient>| glib_sys::g_list_prepend(list, Rc::as_ptr(client).cast_mut().cast());
            glib_sys::g_list_free(self.list.replace(clients.iter().rfold(null_mut(), prepend)));
        }
        self.list.get()
    }
}

impl Drop for Subscribers {
    fn drop(&mut self) {
        self.change(Vec::clear);
    }
}
