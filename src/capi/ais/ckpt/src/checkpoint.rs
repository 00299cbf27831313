//! Checkpoints as a whole.

use crate::session::{LIBRARY, query, update};
use crate::types::*;
use capi_ais::types::*;
use capi_ais::{check_flags, code_of, expect_reply, read_name, required, wait_for};
use capi_ffi::{In, Out, guard};
use core_ais_messages::Request::Ckpt;
use core_ais_messages::ckpt::{Access, Attributes, Query, Request, Update};
use core_types::CsError;

/// Checks the arguments of an open. Returns a function that makes the request for a new handle.
fn prepare_open(
    name: In<SaNameT>,
    attributes: In<SaCkptCheckpointCreationAttributesT>,
    flags: SaCkptCheckpointOpenFlagsT,
) -> Result<impl FnOnce(u64) -> core_ais_messages::Request, CsError> {
    let name = read_name(name)?;
    let [can_read, can_write, creates] =
        check_flags(flags, [SA_CKPT_CHECKPOINT_READ, SA_CKPT_CHECKPOINT_WRITE, SA_CKPT_CHECKPOINT_CREATE])?;
    if creates != attributes.is_some() {
        return Err(CsError::InvalidParam);
    }
    let create = attributes.map(|given| Attributes {
        flags: given.creationFlags,
        size: given.checkpointSize,
        retention: given.retentionDuration,
        max_sections: given.maxSections,
        max_section_size: given.maxSectionSize,
        max_id_size: given.maxSectionIdSize,
    });
    Ok(move |handle| Ckpt(Request::Open { handle, name, create, access: Access { can_read, can_write } }))
}

/// Opens or creates a checkpoint. `attributes` is null without SA_CKPT_CHECKPOINT_CREATE. A `timeout` of 0 waits.
///
/// SA_AIS_ERR_EXIST: the checkpoint exists with other attributes.
/// SA_AIS_ERR_INVALID_PARAM: `checkpointSize` is more than `maxSections` times `maxSectionSize`.
/// SA_AIS_ERR_NOT_EXIST: no checkpoint has this name.
#[capi_ffi::symbol_version("OPENAIS_CKPT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saCkptCheckpointOpen(
    handle: SaCkptHandleT,
    name: In<SaNameT>,
    attributes: In<SaCkptCheckpointCreationAttributesT>,
    flags: SaCkptCheckpointOpenFlagsT,
    timeout: SaTimeT,
    checkpoint: Out<SaCkptCheckpointHandleT>,
) -> u32 {
    guard(|| {
        required(checkpoint)?.write(LIBRARY.open(handle, timeout, prepare_open(name, attributes, flags)?)?);
        Ok(())
    })
}

/// Opens a checkpoint with the result in a callback. See saCkptCheckpointOpen().
#[capi_ffi::symbol_version("OPENAIS_CKPT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saCkptCheckpointOpenAsync(
    handle: SaCkptHandleT,
    invocation: SaInvocationT,
    name: In<SaNameT>,
    attributes: In<SaCkptCheckpointCreationAttributesT>,
    flags: SaCkptCheckpointOpenFlagsT,
) -> u32 {
    guard(|| {
        let request = prepare_open(name, attributes, flags)?;
        LIBRARY.open_async(handle, invocation, |callbacks| callbacks.saCkptCheckpointOpenCallback, request)
    })
}

/// Closes a checkpoint and ends its iterations. The last close in the cluster starts the retention time.
#[capi_ffi::symbol_version("OPENAIS_CKPT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saCkptCheckpointClose(checkpoint: SaCkptCheckpointHandleT) -> u32 {
    guard(|| LIBRARY.close(checkpoint, Ckpt(Request::Close(checkpoint))))
}

/// Frees a checkpoint's name. Open handles go on working, and the checkpoint ends with the last of them.
#[capi_ffi::symbol_version("OPENAIS_CKPT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saCkptCheckpointUnlink(handle: SaCkptHandleT, name: In<SaNameT>) -> u32 {
    guard(|| LIBRARY.session(handle)?.source.run(Ckpt(Request::Unlink(read_name(name)?))))
}

/// Sets how long a checkpoint stays after its last close.
///
/// SA_AIS_ERR_BAD_OPERATION: the checkpoint is unlinked.
#[capi_ffi::symbol_version("OPENAIS_CKPT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saCkptCheckpointRetentionDurationSet(
    checkpoint: SaCkptCheckpointHandleT,
    retention: SaTimeT,
) -> u32 {
    guard(|| LIBRARY.owner(checkpoint)?.source.run(Ckpt(Request::SetRetention(checkpoint, retention))))
}

/// Gives a collocated checkpoint an active replica. Every node keeps all data regardless.
///
/// SA_AIS_ERR_BAD_OPERATION: the checkpoint is not collocated and asynchronous.
#[capi_ffi::symbol_version("OPENAIS_CKPT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saCkptActiveReplicaSet(checkpoint: SaCkptCheckpointHandleT) -> u32 {
    guard(|| update(checkpoint, Update::SetActiveReplica).map(drop))
}

/// Returns a checkpoint's attributes and size.
#[capi_ffi::symbol_version("OPENAIS_CKPT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saCkptCheckpointStatusGet(
    checkpoint: SaCkptCheckpointHandleT,
    status: Out<SaCkptCheckpointDescriptorT>,
) -> u32 {
    guard(|| {
        let status = required(status)?;
        let found = expect_reply!(Checkpoint, query(checkpoint, Query::Status)?);
        status.write(SaCkptCheckpointDescriptorT {
            checkpointCreationAttributes: SaCkptCheckpointCreationAttributesT {
                creationFlags: found.attributes.flags,
                checkpointSize: found.attributes.size,
                retentionDuration: found.attributes.retention,
                maxSections: found.attributes.max_sections,
                maxSectionSize: found.attributes.max_section_size,
                maxSectionIdSize: found.attributes.max_id_size,
            },
            numberOfSections: found.sections,
            memoryUsed: found.memory_used,
        });
        Ok(())
    })
}

/// Waits until earlier writes to an asynchronous checkpoint are replicated.
///
/// SA_AIS_ERR_BAD_OPERATION: the checkpoint is not asynchronous.
/// SA_AIS_ERR_TIMEOUT: `timeout` is 0 or has passed.
#[capi_ffi::symbol_version("OPENAIS_CKPT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saCkptCheckpointSynchronize(checkpoint: SaCkptCheckpointHandleT, timeout: SaTimeT) -> u32 {
    guard(|| {
        if timeout == 0 {
            return Err(CsError::Timeout);
        }
        let request = Ckpt(Request::Update(checkpoint, Update::Synchronize));
        LIBRARY.owner(checkpoint)?.source.call_in(wait_for(timeout), request).map(drop)
    })
}

/// Synchronizes a checkpoint with the result in a callback. See saCkptCheckpointSynchronize().
#[capi_ffi::symbol_version("OPENAIS_CKPT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saCkptCheckpointSynchronizeAsync(
    checkpoint: SaCkptCheckpointHandleT,
    invocation: SaInvocationT,
) -> u32 {
    guard(|| {
        let session = LIBRARY.owner(checkpoint)?;
        let callback = session.callbacks.saCkptCheckpointSynchronizeCallback.ok_or(CsError::Init)?;
        session.source.start(Ckpt(Request::Update(checkpoint, Update::Synchronize)), move |outcome| {
            capi_ffi::call(|| callback(invocation, code_of(&outcome)));
        })
    })
}
