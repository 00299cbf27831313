//! Handles, and the requests of an open checkpoint.

use crate::cursor::Cursor;
use crate::types::*;
use capi_ais::types::*;
use capi_ais::{Library, Table};
use capi_ffi::Lock;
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

capi_ais::export_common! {
    "OPENAIS_CKPT_B.01.01", LIBRARY, deliver, SaCkptHandleT, SaCkptCallbacksT,
    saCkptInitialize, saCkptSelectionObjectGet, saCkptDispatch
}

capi_ffi::export! {
    version "OPENAIS_CKPT_B.01.01";

    /// Ends a handle and closes its checkpoints.
    fn saCkptFinalize(handle: SaCkptHandleT) {
        LIBRARY.finalize(handle)
    }
}
