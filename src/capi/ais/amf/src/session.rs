//! Handles.

use crate::callbacks::deliver;
use crate::types::*;
use capi_ais::Library;
use capi_ais::types::*;

pub(crate) static LIBRARY: Library<SaAmfCallbacksT> = Library::new(b'B', 1, 1);

capi_ais::export_common! {
    "OPENAIS_AMF_B.01.01", LIBRARY, deliver, SaAmfHandleT, SaAmfCallbacksT,
    saAmfInitialize, saAmfSelectionObjectGet, saAmfDispatch
}

capi_ffi::export! {
    version "OPENAIS_AMF_B.01.01";

    /// Ends a handle and the registrations that were made with it.
    fn saAmfFinalize(handle: SaAmfHandleT) {
        LIBRARY.finalize(handle)
    }
}
