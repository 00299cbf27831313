//! The functions that a caller puts into its `crm_cluster_t`. Only C callers create them, so each is what its header says.

use crate::foreign::{GroupName, Handle, Owner};
use capi_ffi::call;
use glib_sys::gpointer;
use std::ffi::c_void;

/// A `cpg_deliver_fn_t`.
#[repr(transparent)]
#[derive(Clone, Copy, Debug)]
pub(crate) struct Deliver(unsafe extern "C-unwind" fn(Handle, *const GroupName, u32, u32, *mut c_void, usize));

/// A `cpg_confchg_fn_t`, which only libcpg calls.
#[repr(transparent)]
#[derive(Clone, Copy, Debug)]
pub(crate) struct GroupChange(
    unsafe extern "C-unwind" fn(
        Handle,
        *const GroupName,
        *const Address,
        usize,
        *const Address,
        usize,
        *const Address,
        usize,
    ),
);

/// `struct cpg_address`.
#[repr(C)]
struct Address([u8; 0]);

/// `cpg_callbacks_t`.
#[repr(C)]
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Callbacks {
    pub(crate) deliver: Option<Deliver>,
    pub(crate) change: Option<GroupChange>,
}

/// The function for the end of a connection.
#[repr(transparent)]
#[derive(Clone, Copy, Debug)]
pub(crate) struct Destroy(unsafe extern "C-unwind" fn(gpointer));

impl Destroy {
    pub(crate) fn call(self, owner: Owner) {
        // SAFETY: `destroy` in crm/cluster.h: its argument is the caller's structure
        call(|| unsafe { self.0(owner.as_ptr().cast()) });
    }
}

/// Notes the size of each message. `pcmk_message_common_cs()` is not given it, and must not trust the sender.
#[cfg(not(pacemaker_3))]
pub(crate) mod sizes {
    use super::{Callbacks, Deliver, GroupName, Handle, c_void};
    use crate::{connection, process_wide::ProcessWide};

    /// The address and the size of the message that a callback has now.
    static DELIVERED: ProcessWide<(*const c_void, usize)> = ProcessWide::new((std::ptr::null(), 0));

    /// Returns callbacks that note the size, and then pass the message to their connection's own function.
    pub(crate) fn noted(callbacks: Callbacks) -> Callbacks {
        Callbacks { deliver: callbacks.deliver.and(Some(Deliver(deliver))), ..callbacks }
    }

    /// Returns the size of a message that is being delivered.
    pub(crate) fn of(message: *const c_void) -> Option<usize> {
        DELIVERED.with(|(delivered, size)| (*delivered == message).then_some(*size))
    }

    /// Passes a message to the user's callback. It owns nothing, so that exceptions may pass through it.
    unsafe extern "C-unwind" fn deliver(
        handle: Handle,
        group: *const GroupName,
        node: u32,
        pid: u32,
        message: *mut c_void,
        size: usize,
    ) {
        let connection = connection::find(|connection| connection.handle == handle);
        if let Some(Deliver(deliver)) = connection.and_then(|found| found.deliver) {
            let outer = DELIVERED.with(|current| std::mem::replace(current, (message, size)));
            // SAFETY: both functions are a `cpg_deliver_fn_t`, and libcpg's arguments are unchanged
            unsafe { deliver(handle, group, node, pid, message, size) };
            DELIVERED.with(|current| *current = outer);
        }
    }
}
