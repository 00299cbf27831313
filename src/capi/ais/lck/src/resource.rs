//! Resources: the names that can be locked.

use crate::session::LIBRARY;
use crate::types::*;
use capi_ais::types::*;
use capi_ais::{check_flags, read_name, required};
use capi_ffi::{In, Out, guard};
use core_ais_messages::Request::Lck;
use core_ais_messages::lck::Request;
use core_types::CsError;

/// Checks the arguments of an open. Returns a function that makes the request for a new handle.
fn prepare_open(
    name: In<SaNameT>,
    flags: SaLckResourceOpenFlagsT,
) -> Result<impl FnOnce(u64) -> core_ais_messages::Request, CsError> {
    let name = read_name(name)?;
    let [create] = check_flags(flags, [SA_LCK_RESOURCE_CREATE])?;
    Ok(move |handle| Lck(Request::Open { handle, name, create }))
}

/// Opens or creates a resource. It exists while it is open or has an orphan lock. A `timeout` of 0 waits.
///
/// SA_AIS_ERR_NOT_EXIST: no resource has this name.
#[capi_ffi::symbol_version("OPENAIS_LCK_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saLckResourceOpen(
    handle: SaLckHandleT,
    name: In<SaNameT>,
    flags: SaLckResourceOpenFlagsT,
    timeout: SaTimeT,
    resource: Out<SaLckResourceHandleT>,
) -> u32 {
    guard(|| {
        required(resource)?.write(LIBRARY.open(handle, timeout, prepare_open(name, flags)?)?);
        Ok(())
    })
}

/// Opens a resource with the result in a callback. See saLckResourceOpen().
#[capi_ffi::symbol_version("OPENAIS_LCK_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saLckResourceOpenAsync(
    handle: SaLckHandleT,
    invocation: SaInvocationT,
    name: In<SaNameT>,
    flags: SaLckResourceOpenFlagsT,
) -> u32 {
    guard(|| {
        let request = prepare_open(name, flags)?;
        LIBRARY.open_async(handle, invocation, |callbacks| callbacks.saLckResourceOpenCallback, request)
    })
}

// openais exports the following functions without a version node.

/// Closes a resource. Its requests end without callbacks, and its locks are released unless they have SA_LCK_LOCK_ORPHAN.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saLckResourceClose(resource: SaLckResourceHandleT) -> u32 {
    guard(|| LIBRARY.close(resource, Lck(Request::Close(resource))))
}

/// Releases a resource's orphan locks.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saLckLockPurge(resource: SaLckResourceHandleT) -> u32 {
    guard(|| LIBRARY.owner(resource)?.source.run(Lck(Request::Purge(resource))))
}
