//! Handles, the waiter callback, and the service's properties.

use crate::types::*;
use capi_ais::types::*;
use capi_ais::{Library, Table, required};
use capi_ffi::{Enum, In, InOut, Out, guard};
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

/// Creates a handle. `callbacks` may be null. `version` names the wanted version, and is set to the library's.
///
/// SA_AIS_ERR_VERSION: the library has another release letter, or a lower major version.
#[capi_ffi::symbol_version("OPENAIS_LCK_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saLckInitialize(
    handle: Out<SaLckHandleT>,
    callbacks: In<SaLckCallbacksT>,
    version: InOut<SaVersionT>,
) -> u32 {
    guard(|| LIBRARY.initialize(handle, callbacks, version))
}

/// Returns the descriptor that is readable while a callback is pending.
#[capi_ffi::symbol_version("OPENAIS_LCK_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saLckSelectionObjectGet(handle: SaLckHandleT, object: Out<SaSelectionObjectT>) -> u32 {
    guard(|| LIBRARY.selection_object(handle, object))
}

/// Calls the pending callbacks of a handle. SA_DISPATCH_ONE waits for one.
#[capi_ffi::symbol_version("OPENAIS_LCK_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saLckDispatch(handle: SaLckHandleT, flags: Enum<SaDispatchFlagsT>) -> u32 {
    guard(|| LIBRARY.dispatch(handle, flags, deliver))
}

/// Ends a handle and closes its resources.
#[capi_ffi::symbol_version("OPENAIS_LCK_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saLckFinalize(handle: SaLckHandleT) -> u32 {
    guard(|| LIBRARY.finalize(handle))
}

// openais exports the following functions without a version node.

/// Returns the optional features. Systole has orphan locks, and detects no deadlocks.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saLckOptionCheck(handle: SaLckHandleT, options: Out<SaLckOptionsT>) -> u32 {
    guard(|| {
        LIBRARY.session(handle)?;
        required(options)?.write(SA_LCK_OPT_ORPHAN_LOCKS);
        Ok(())
    })
}

/// Returns the maximum number of held and requested locks in the cluster.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saLckLimitGet(
    handle: SaLckHandleT,
    limit: Enum<SaLckLimitIdT>,
    value: Out<SaLimitValueT>,
) -> u32 {
    guard(|| {
        LIBRARY.session(handle)?;
        let SaLckLimitIdT::SA_LCK_MAX_NUM_LOCKS_ID = limit.get()?;
        required(value)?.write(SaLimitValueT { uint64Value: limits::LOCKS_MAX as u64 });
        Ok(())
    })
}
