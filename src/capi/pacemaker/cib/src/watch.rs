//! Watches a connection's descriptor in the GLib main loop, and passes its messages to the caller's callbacks.

use crate::connection::Connection;
use crate::xml::Tree;
use crate::{notifications, replies};
use capi_ffi::pacemaker::{Watch, Watched, log};
use core_messages::cib::TYPE;
use core_xml::Document;
use pacemaker_client::cib::Event;
use std::cell::Cell;
use std::os::fd::RawFd;
use std::rc::{Rc, Weak};

/// A connection, and the function that handles its input.
struct Reader<F> {
    cib: Weak<Connection>,
    read: F,
}

impl<F: Fn(&Connection, &Cell<bool>) -> bool> Watched for Reader<F> {
    fn readable(&self, is_watched: &Cell<bool>) -> bool {
        self.cib.upgrade().is_some_and(|cib| (self.read)(&cib, is_watched))
    }

    fn ended(&self) {
        if let Some(cib) = self.cib.upgrade()
            && let Some(variant) = cib.variant()
        {
            variant.handle_loss(&cib);
        }
    }
}

/// Calls `read` when the descriptor has input, with a flag that turns false when a callback drops the watch. If `read` returns
/// false or the peer disconnects, the variant handles the loss.
pub(crate) fn watch(
    cib: &Rc<Connection>,
    descriptor: RawFd,
    read: impl Fn(&Connection, &Cell<bool>) -> bool + 'static,
) -> Watch {
    Watch::new(descriptor, Rc::new(Reader { cib: Rc::downgrade(cib), read }))
}

/// Passes a reply or a notification to its callbacks. A callback may sign off or free the connection; then `is_live` returns
/// false, and the remaining callbacks are skipped.
pub(crate) fn dispatch(cib: &Connection, message: Document, is_live: &dyn Fn() -> bool) {
    let tree = Tree::of(&message);
    // SAFETY: crm/cib.h: the XML that a callback gets is freed when it returns, so it keeps no node
    let root = tree.as_ref().map(|tree| unsafe { tree.root() });

    match Event::of(message) {
        Event::Answer(..) | Event::Unclaimed(_) => replies::deliver(Some(cib), root, 0, 0),
        Event::Changed(_) | Event::Notification(_) => notifications::deliver(cib, root, is_live),
        Event::Unknown(message) => {
            let kind = message.attribute(message.root(), TYPE).unwrap_or("(null)");
            log!(Error, c"cib_native_dispatch_internal", "Unknown message type: {kind}");
        }
    }
}
