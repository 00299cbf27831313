//! Handles.

use crate::callbacks::deliver;
use crate::types::*;
use capi_ais::Library;
use capi_ais::types::*;
use capi_ffi::{Enum, In, InOut, Out, guard};

pub(crate) static LIBRARY: Library<SaAmfCallbacksT> = Library::new(b'B', 1, 1);

/// Creates a handle. `callbacks` may be null. `version` names the wanted version, and is set to the library's.
///
/// SA_AIS_ERR_VERSION: the library has another release letter, or a lower major version.
#[capi_ffi::symbol_version("OPENAIS_AMF_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saAmfInitialize(
    handle: Out<SaAmfHandleT>,
    callbacks: In<SaAmfCallbacksT>,
    version: InOut<SaVersionT>,
) -> u32 {
    guard(|| LIBRARY.initialize(handle, callbacks, version))
}

/// Returns the descriptor that is readable while a callback is pending.
#[capi_ffi::symbol_version("OPENAIS_AMF_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saAmfSelectionObjectGet(handle: SaAmfHandleT, object: Out<SaSelectionObjectT>) -> u32 {
    guard(|| LIBRARY.selection_object(handle, object))
}

/// Calls the pending callbacks of a handle. SA_DISPATCH_ONE waits for one.
#[capi_ffi::symbol_version("OPENAIS_AMF_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saAmfDispatch(handle: SaAmfHandleT, flags: Enum<SaDispatchFlagsT>) -> u32 {
    guard(|| LIBRARY.dispatch(handle, flags, deliver))
}

/// Ends a handle and the registrations that were made with it.
#[capi_ffi::symbol_version("OPENAIS_AMF_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saAmfFinalize(handle: SaAmfHandleT) -> u32 {
    guard(|| LIBRARY.finalize(handle))
}
