//! Handles, the waiter callback, and the service's properties.

use crate::types::*;
use capi_ais::types::*;
use capi_ais::{Enum, Library, Out, Table, required};
use core_ais_messages::{Event, limits};

pub(crate) static LIBRARY: Library<SaLckCallbacksT> =
    Library::new(b'B', 3, 1).on_close(|resource| drop(LOCKS.remove_children(resource)));
/// The held and requested locks of each open resource.
pub(crate) static LOCKS: Table<()> = Table::empty();

/// Calls the waiter callback, unless the lock has been released meanwhile.
fn deliver(callbacks: &SaLckCallbacksT, event: Event) {
    if let Event::LockWaiter { lock, signal, held, requested } = event
        && let Some(callback) = callbacks.saLckLockWaiterCallback
        && LOCKS.get(lock).is_ok()
    {
        capi_ffi::call(|| callback(signal, lock, Enum::new(held as u32), Enum::new(requested as u32)));
    }
}

capi_ais::export_common! {
    "OPENAIS_LCK_B.01.01", LIBRARY, deliver, SaLckHandleT, SaLckCallbacksT,
    saLckInitialize, saLckSelectionObjectGet, saLckDispatch
}

capi_ffi::export! {
    version "OPENAIS_LCK_B.01.01";

    /// Ends a handle and closes its resources.
    fn saLckFinalize(handle: SaLckHandleT) {
        LIBRARY.finalize(handle)
    }
}

// openais exports these without a version node.
capi_ffi::export! {
    /// Returns the optional features. Systole has orphan locks, and detects no deadlocks.
    fn saLckOptionCheck(handle: SaLckHandleT, options: Out<SaLckOptionsT>) {
        LIBRARY.session(handle)?;
        required(options)?.write(SA_LCK_OPT_ORPHAN_LOCKS);
        Ok(())
    }

    /// Returns the maximum number of held and requested locks in the cluster.
    fn saLckLimitGet(handle: SaLckHandleT, limit: Enum<SaLckLimitIdT>, value: Out<SaLimitValueT>) {
        LIBRARY.session(handle)?;
        let SaLckLimitIdT::SA_LCK_MAX_NUM_LOCKS_ID = limit.get()?;
        required(value)?.write(SaLimitValueT { uint64Value: limits::LOCKS_MAX as u64 });
        Ok(())
    }
}
