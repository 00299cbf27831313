//! Data that belong to a document, and are dropped with it, whoever frees it.

use super::Node;
use crate::{ffi, node::XmlNode};
use std::{any::Any, cell::OnceCell, collections::BTreeMap, ffi::c_void, ptr::null_mut};
use sys_lock::Lock;

type Table = BTreeMap<usize, Box<dyn Any + Send>>;

/// The data, by the address of their documents.
static TABLE: Lock<Table> = Lock::new(BTreeMap::new());

thread_local! {
    /// The function that libxml2 called for freed nodes before [`drop_data`]. libxml2 has one for each thread.
    static FORMER: OnceCell<ffi::xmlDeregisterNodeFunc> = const { OnceCell::new() };
}

/// The private field of documents with data. It tells them from later ones at the same address, if another thread freed them.
fn mark() -> *mut c_void {
    (&raw const TABLE).cast_mut().cast()
}

/// Drops the data of a document that libxml2 is about to free. It also passes all other nodes and attributes.
unsafe extern "C" fn drop_data(pointer: *mut XmlNode) {
    // SAFETY: xmlDeregisterNodeDefault(): a node that still exists; only fields that attributes have too are used
    if let Some(document) = unsafe { Node::from_ptr(pointer) }.filter(|node| node.is_document()) {
        drop(document.detach_any());
    }
    if let Some(former) = FORMER.with(|former| former.get().copied().flatten()) {
        // SAFETY: the function was registered for such nodes
        unsafe { former(pointer) };
    }
}

impl Node {
    /// Gives this node's document data, in place of its former ones. Only threads that call this pay for freed nodes.
    pub fn attach<T: Any + Send>(self, data: T) {
        // SAFETY: xmlDeregisterNodeDefault(): a function for nodes of all kinds
        FORMER.with(|former| *former.get_or_init(|| unsafe { ffi::xmlDeregisterNodeDefault(Some(drop_data)) }));
        let document = self.document();
        document.set_private(mark());
        TABLE.lock().insert(document.as_ptr().addr(), Box::new(data));
    }

    /// Takes the data from this node's document. Returns `None` if it has none of this type.
    #[must_use]
    pub fn detach<T: Any>(self) -> Option<T> {
        self.document().detach_any()?.downcast().ok().map(|data| *data)
    }

    fn detach_any(self) -> Option<Box<dyn Any + Send>> {
        if self.private() != mark() {
            return None;
        }
        self.set_private(null_mut());
        // This runs below libxml2, through which nothing may unwind.
        TABLE.lock_if_intact()?.remove(&self.as_ptr().addr())
    }
}
