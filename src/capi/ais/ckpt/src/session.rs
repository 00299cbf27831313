//! Handles, and the requests of an open checkpoint. All callbacks are results of calls.

use crate::cursor::Cursor;
use crate::types::*;
use capi_ais::types::*;
use capi_ais::{Enum, In, InOut, Library, Out, Table};
use core_ais_messages::Reply;
use core_ais_messages::Request::Ckpt;
use core_ais_messages::ckpt::{Query, Request, Update};
use core_types::CsError;
use std::sync::{Arc, Mutex};

pub(crate) static LIBRARY: Library<SaCkptCallbacksT> =
    Library::new(b'B', 1, 1).on_close(|checkpoint| drop(ITERATIONS.remove_children(checkpoint)));
/// The iterations of each open checkpoint.
pub(crate) static ITERATIONS: Table<Arc<Mutex<Cursor>>> = Table::empty();

/// Changes a checkpoint.
pub(crate) fn update(checkpoint: SaCkptCheckpointHandleT, update: Update) -> Result<Reply, CsError> {
    LIBRARY.owner(checkpoint)?.source.call(Ckpt(Request::Update(checkpoint, update)))
}

/// Reads from a checkpoint.
pub(crate) fn query(checkpoint: SaCkptCheckpointHandleT, query: Query) -> Result<Reply, CsError> {
    LIBRARY.owner(checkpoint)?.source.call(Ckpt(Request::Query(checkpoint, query)))
}

capi_ffi::export! {
    version "OPENAIS_CKPT_B.01.01";

    /// Creates a handle for checkpoints. `callbacks` may be null. `version` names the wanted version, and is set to
    /// B.1.1.
    fn saCkptInitialize(handle: Out<SaCkptHandleT>, callbacks: In<SaCkptCallbacksT>, version: InOut<SaVersionT>) {
        LIBRARY.initialize(handle, callbacks, version)
    }

    /// Returns the descriptor that is readable when saCkptDispatch() has work.
    fn saCkptSelectionObjectGet(handle: SaCkptHandleT, object: Out<SaSelectionObjectT>) {
        LIBRARY.selection_object(handle, object)
    }

    /// Calls the pending callbacks of a handle from saCkptInitialize(). SA_DISPATCH_ONE waits for one.
    fn saCkptDispatch(handle: SaCkptHandleT, flags: Enum<SaDispatchFlagsT>) {
        LIBRARY.dispatch(handle, flags, |_, _| {})
    }

    /// Ends a handle and closes its checkpoints.
    fn saCkptFinalize(handle: SaCkptHandleT) {
        LIBRARY.finalize(handle)
    }
}
