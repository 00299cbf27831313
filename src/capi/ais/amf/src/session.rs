//! Handles.

use crate::callbacks::deliver;
use crate::types::*;
use capi_ais::types::*;
use capi_ais::{Enum, In, InOut, Library, Out};

pub(crate) static LIBRARY: Library<SaAmfCallbacksT> = Library::new(b'B', 1, 1);

capi_ffi::export! {
    version "OPENAIS_AMF_B.01.01";

    /// Creates a handle for availability management. `callbacks` may be null. `version` names the wanted version, and
    /// is set to B.1.1.
    fn saAmfInitialize(handle: Out<SaAmfHandleT>, callbacks: In<SaAmfCallbacksT>, version: InOut<SaVersionT>) {
        LIBRARY.initialize(handle, callbacks, version)
    }

    /// Returns the descriptor that is readable when saAmfDispatch() has work.
    fn saAmfSelectionObjectGet(handle: SaAmfHandleT, object: Out<SaSelectionObjectT>) {
        LIBRARY.selection_object(handle, object)
    }

    /// Calls the pending callbacks of a handle from saAmfInitialize(). SA_DISPATCH_ONE waits for one.
    fn saAmfDispatch(handle: SaAmfHandleT, flags: Enum<SaDispatchFlagsT>) {
        LIBRARY.dispatch(handle, flags, deliver)
    }

    /// Ends a handle and the registrations that were made with it.
    fn saAmfFinalize(handle: SaAmfHandleT) {
        LIBRARY.finalize(handle)
    }
}
