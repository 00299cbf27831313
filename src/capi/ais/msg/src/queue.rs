//! Queues.

use crate::session::LIBRARY;
use crate::types::*;
use capi_ais::types::*;
use capi_ais::{check_flags, expect_reply, read_name, required};
use capi_ffi::{In, InOut, Out, guard};
use core_ais_messages::Request::Msg;
use core_ais_messages::msg::{Attributes, Options, Request, Thresholds};
use core_types::CsError;

/// Checks the arguments of an open. Returns a function that makes the request for a new handle.
fn prepare_open(
    handle: SaMsgHandleT,
    name: In<SaNameT>,
    attributes: In<SaMsgQueueCreationAttributesT>,
    flags: SaMsgQueueOpenFlagsT,
) -> Result<impl FnOnce(u64) -> core_ais_messages::Request, CsError> {
    let name = read_name(name)?;
    let [creates, notifies, empties] =
        check_flags(flags, [SA_MSG_QUEUE_CREATE, SA_MSG_QUEUE_RECEIVE_CALLBACK, SA_MSG_QUEUE_EMPTY])?;
    let create = match (creates, attributes) {
        (true, Some(given)) => {
            let [is_persistent] = check_flags(given.creationFlags, [SA_MSG_QUEUE_PERSISTENT])?;
            Some(Attributes { is_persistent, sizes: given.size, retention: given.retentionTime })
        }
        (false, None) => None,
        _ => return Err(CsError::InvalidParam),
    };
    if notifies && LIBRARY.session(handle)?.callbacks.saMsgMessageReceivedCallback.is_none() {
        return Err(CsError::Init);
    }
    Ok(move |handle| Msg(Request::Open { handle, name, options: Options { create, notifies, empties } }))
}

/// Opens or creates a queue to receive from. `attributes` is null without SA_MSG_QUEUE_CREATE. A `timeout` of 0
/// waits.
///
/// SA_AIS_ERR_BUSY: the queue is open already, on any node.
/// SA_AIS_ERR_EXIST: the queue exists with other attributes.
/// SA_AIS_ERR_NOT_EXIST: no queue has this name.
#[capi_ffi::symbol_version("OPENAIS_MSG_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saMsgQueueOpen(
    handle: SaMsgHandleT,
    name: In<SaNameT>,
    attributes: In<SaMsgQueueCreationAttributesT>,
    flags: SaMsgQueueOpenFlagsT,
    timeout: SaTimeT,
    queue: Out<SaMsgQueueHandleT>,
) -> u32 {
    guard(|| {
        required(queue)?.write(LIBRARY.open(handle, timeout, prepare_open(handle, name, attributes, flags)?)?);
        Ok(())
    })
}

/// Opens a queue with the result in a callback. See saMsgQueueOpen().
#[capi_ffi::symbol_version("OPENAIS_MSG_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saMsgQueueOpenAsync(
    handle: SaMsgHandleT,
    invocation: SaInvocationT,
    name: In<SaNameT>,
    attributes: In<SaMsgQueueCreationAttributesT>,
    flags: SaMsgQueueOpenFlagsT,
) -> u32 {
    guard(|| {
        let request = prepare_open(handle, name, attributes, flags)?;
        LIBRARY.open_async(handle, invocation, |callbacks| callbacks.saMsgQueueOpenCallback, request)
    })
}

/// Closes a queue. It keeps and accepts messages for its retention time, or for ever if it is persistent.
#[capi_ffi::symbol_version("OPENAIS_MSG_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saMsgQueueClose(queue: SaMsgQueueHandleT) -> u32 {
    guard(|| LIBRARY.close(queue, Msg(Request::Close(queue))))
}

/// Returns a queue's attributes and use.
#[capi_ffi::symbol_version("OPENAIS_MSG_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saMsgQueueStatusGet(
    handle: SaMsgHandleT,
    name: In<SaNameT>,
    status: Out<SaMsgQueueStatusT>,
) -> u32 {
    guard(|| {
        let status = required(status)?;
        let found = expect_reply!(Queue, LIBRARY.session(handle)?.source.call(Msg(Request::Status(read_name(name)?)))?);
        status.write(SaMsgQueueStatusT {
            creationFlags: if found.attributes.is_persistent { SA_MSG_QUEUE_PERSISTENT } else { 0 },
            retentionTime: found.attributes.retention,
            closeTime: found.close_time,
            saMsgQueueUsage: std::array::from_fn(|priority| SaMsgQueueUsageT {
                queueSize: found.attributes.sizes[priority],
                queueUsed: found.used[priority],
                numberOfMessages: found.messages[priority],
            }),
        });
        Ok(())
    })
}

/// Frees a queue's name. An open queue ends when it is closed.
#[capi_ffi::symbol_version("OPENAIS_MSG_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saMsgQueueUnlink(handle: SaMsgHandleT, name: In<SaNameT>) -> u32 {
    guard(|| LIBRARY.session(handle)?.source.run(Msg(Request::Unlink(read_name(name)?))))
}

// openais exports the following functions without a version node.

/// Sets how long a queue stays after it is closed.
///
/// SA_AIS_ERR_BAD_OPERATION: the queue is persistent or unlinked.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saMsgQueueRetentionTimeSet(queue: SaMsgQueueHandleT, retention: InOut<SaTimeT>) -> u32 {
    guard(|| LIBRARY.owner(queue)?.source.run(Msg(Request::SetRetention(queue, *required(retention)?))))
}

/// Stores a queue's thresholds. Crossing one has no effect, because Systole has no notification service.
///
/// SA_AIS_ERR_INVALID_PARAM: `capacityAvailable` is above `capacityReached`, or that is above the queue's size.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saMsgQueueCapacityThresholdsSet(
    queue: SaMsgQueueHandleT,
    thresholds: In<SaMsgQueueThresholdsT>,
) -> u32 {
    guard(|| {
        let given = required(thresholds)?;
        let thresholds = Thresholds { reached: given.capacityReached, available: given.capacityAvailable };
        LIBRARY.owner(queue)?.source.run(Msg(Request::SetThresholds(queue, thresholds)))
    })
}

/// Returns a queue's thresholds.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saMsgQueueCapacityThresholdsGet(
    queue: SaMsgQueueHandleT,
    thresholds: Out<SaMsgQueueThresholdsT>,
) -> u32 {
    guard(|| {
        let thresholds = required(thresholds)?;
        let found = expect_reply!(Thresholds, LIBRARY.owner(queue)?.source.call(Msg(Request::Thresholds(queue)))?);
        thresholds.write(SaMsgQueueThresholdsT { capacityReached: found.reached, capacityAvailable: found.available });
        Ok(())
    })
}
