//! Handles, and the requests of an open checkpoint.

use crate::cursor::Cursor;
use crate::types::*;
use capi_ais::types::*;
use capi_ais::{Library, Table};
use capi_ffi::{Enum, In, InOut, Lock, Out, guard};
use core_ais_messages::Reply;
use core_ais_messages::Request::Ckpt;
use core_ais_messages::ckpt::{Query, Request, Update};
use core_types::CsError;
use std::sync::Arc;

pub(crate) static LIBRARY: Library<SaCkptCallbacksT> =
    Library::new(b'B', 1, 1).on_close(|checkpoint| drop(ITERATIONS.remove_children(checkpoint)));
/// The iterations of each open checkpoint.
pub(crate) static ITERATIONS: Table<Arc<Lock<Cursor>>> = Table::empty();

/// Changes a checkpoint.
pub(crate) fn update(checkpoint: SaCkptCheckpointHandleT, update: Update) -> Result<Reply, CsError> {
    LIBRARY.owner(checkpoint)?.source.call(Ckpt(Request::Update(checkpoint, update)))
}

/// Reads from a checkpoint.
pub(crate) fn query(checkpoint: SaCkptCheckpointHandleT, query: Query) -> Result<Reply, CsError> {
    LIBRARY.owner(checkpoint)?.source.call(Ckpt(Request::Query(checkpoint, query)))
}

/// Does nothing: all of this library's callbacks are results of calls.
fn deliver(_: &SaCkptCallbacksT, _: core_ais_messages::Event) {}

/// Creates a handle. `callbacks` may be null. `version` names the wanted version, and is set to the library's.
///
/// SA_AIS_ERR_VERSION: the library has another release letter, or a lower major version.
#[capi_ffi::symbol_version("OPENAIS_CKPT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saCkptInitialize(
    handle: Out<SaCkptHandleT>,
    callbacks: In<SaCkptCallbacksT>,
    version: InOut<SaVersionT>,
) -> u32 {
    guard(|| LIBRARY.initialize(handle, callbacks, version))
}

/// Returns the descriptor that is readable while a callback is pending.
#[capi_ffi::symbol_version("OPENAIS_CKPT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saCkptSelectionObjectGet(handle: SaCkptHandleT, object: Out<SaSelectionObjectT>) -> u32 {
    guard(|| LIBRARY.selection_object(handle, object))
}

/// Calls the pending callbacks of a handle. SA_DISPATCH_ONE waits for one.
#[capi_ffi::symbol_version("OPENAIS_CKPT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saCkptDispatch(handle: SaCkptHandleT, flags: Enum<SaDispatchFlagsT>) -> u32 {
    guard(|| LIBRARY.dispatch(handle, flags, deliver))
}

/// Ends a handle and closes its checkpoints.
#[capi_ffi::symbol_version("OPENAIS_CKPT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saCkptFinalize(handle: SaCkptHandleT) -> u32 {
    guard(|| LIBRARY.finalize(handle))
}
