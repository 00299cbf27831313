//! The exported functions that differ between the libraries only in their names.

/// Exports `Initialize`, `SelectionObjectGet` and `Dispatch` of a [`Library`](crate::Library), with a version node.
/// Each library exports `Finalize` itself, because libSaTmr's has no node.
#[macro_export]
macro_rules! export_common {
    ($node:literal, $library:ident, $deliver:ident, $handle:ty, $callbacks:ty, $init:ident, $select:ident, $dispatch:ident) => {
        capi_ffi::export! {
            version $node;

            /// Creates a handle. `callbacks` may be null. `version` names the wanted version, and is set to the library's.
            ///
            /// SA_AIS_ERR_VERSION: the library has another release letter, or a lower major version.
            fn $init(handle: $crate::Out<$handle>, callbacks: $crate::In<$callbacks>, version: $crate::InOut<SaVersionT>) {
                $library.initialize(handle, callbacks, version)
            }

            /// Returns the descriptor that is readable while a callback is pending.
            fn $select(handle: $handle, object: $crate::Out<SaSelectionObjectT>) {
                $library.selection_object(handle, object)
            }

            /// Calls the pending callbacks of a handle. SA_DISPATCH_ONE waits for one.
            fn $dispatch(handle: $handle, flags: $crate::Enum<SaDispatchFlagsT>) {
                $library.dispatch(handle, flags, $deliver)
            }
        }
    };
}
