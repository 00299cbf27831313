//! Queue groups.

use crate::members::list_members;
use crate::session::LIBRARY;
use crate::types::*;
use capi_ais::types::*;
use capi_ais::{MemberBuffer, Tracking, expect_reply, free, read_name};
use capi_ffi::{Enum, In, InOut, guard};
use core_ais_messages::Reply;
use core_ais_messages::Request::Msg;
use core_ais_messages::msg::{GroupRequest, Policy, Request};
use core_types::CsError;

/// Sends a request about a group.
fn call(handle: SaMsgHandleT, group: In<SaNameT>, request: GroupRequest) -> Result<Reply, CsError> {
    LIBRARY.session(handle)?.source.call(Msg(Request::Group(read_name(group)?, request)))
}

/// Creates an empty group of queues. Messages to its name go to its members as `policy` says.
#[capi_ffi::symbol_version("OPENAIS_MSG_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saMsgQueueGroupCreate(
    handle: SaMsgHandleT,
    group: In<SaNameT>,
    policy: Enum<SaMsgQueueGroupPolicyT>,
) -> u32 {
    guard(|| {
        let policy = match policy.get()? {
            SaMsgQueueGroupPolicyT::SA_MSG_QUEUE_GROUP_ROUND_ROBIN => Policy::RoundRobin,
            SaMsgQueueGroupPolicyT::SA_MSG_QUEUE_GROUP_LOCAL_ROUND_ROBIN => Policy::LocalRoundRobin,
            SaMsgQueueGroupPolicyT::SA_MSG_QUEUE_GROUP_LOCAL_BEST_QUEUE => Policy::LocalBestQueue,
            SaMsgQueueGroupPolicyT::SA_MSG_QUEUE_GROUP_BROADCAST => Policy::Broadcast,
        };
        call(handle, group, GroupRequest::Create(policy)).map(drop)
    })
}

/// Adds a queue to a group.
///
/// SA_AIS_ERR_EXIST: the queue is a member already.
#[capi_ffi::symbol_version("OPENAIS_MSG_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saMsgQueueGroupInsert(handle: SaMsgHandleT, group: In<SaNameT>, queue: In<SaNameT>) -> u32 {
    guard(|| call(handle, group, GroupRequest::Insert(read_name(queue)?)).map(drop))
}

/// Removes a queue from a group.
#[capi_ffi::symbol_version("OPENAIS_MSG_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saMsgQueueGroupRemove(handle: SaMsgHandleT, group: In<SaNameT>, queue: In<SaNameT>) -> u32 {
    guard(|| call(handle, group, GroupRequest::Remove(read_name(queue)?)).map(drop))
}

/// Deletes a group. Its queues stay, and its trackers get SA_AIS_ERR_NOT_EXIST.
#[capi_ffi::symbol_version("OPENAIS_MSG_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saMsgQueueGroupDelete(handle: SaMsgHandleT, group: In<SaNameT>) -> u32 {
    guard(|| call(handle, group, GroupRequest::Delete).map(drop))
}

/// Reports a group's members, now or after each change.
///
/// `flags` and `buffer` work as in saClmClusterTrack(). Release an allocated array with
/// saMsgQueueGroupNotificationFree().
#[capi_ffi::symbol_version("OPENAIS_MSG_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saMsgQueueGroupTrack(
    handle: SaMsgHandleT,
    group: In<SaNameT>,
    flags: SaUint8T,
    buffer: InOut<SaMsgQueueGroupNotificationBufferT>,
) -> u32 {
    guard(|| {
        let has_callback = LIBRARY.session(handle)?.callbacks.saMsgQueueGroupTrackCallback.is_some();
        let tracking = Tracking::new(flags, buffer, has_callback)?;
        let found = expect_reply!(QueueGroup, call(handle, group, GroupRequest::Track(tracking.track))?);
        let Some(buffer) = tracking.buffer else { return Ok(()) };
        buffer.queueGroupPolicy = Enum::new(found.policy as u32);
        // SAFETY: ais_overview(3): the array has `numberOfItems` elements
        unsafe { buffer.store(&list_members(&found)) }
    })
}

/// Ends the reports of saMsgQueueGroupTrack().
#[capi_ffi::symbol_version("OPENAIS_MSG_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saMsgQueueGroupTrackStop(handle: SaMsgHandleT, group: In<SaNameT>) -> u32 {
    guard(|| call(handle, group, GroupRequest::TrackStop).map(drop))
}

// openais exports the following functions without a version node.

/// Releases an array that saMsgQueueGroupTrack() has allocated.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saMsgQueueGroupNotificationFree(
    handle: SaMsgHandleT,
    notification: *mut SaMsgQueueGroupNotificationT,
) -> u32 {
    guard(|| {
        LIBRARY.session(handle)?;
        // SAFETY: saMsgQueueGroupNotificationFree(3): the library has allocated it
        unsafe { free(notification) }
    })
}
