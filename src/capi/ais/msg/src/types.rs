//! The types and constants of `saMsg.h`, which is generated from this file.
#![allow(non_camel_case_types, non_snake_case, missing_docs, reason = "the specification names fields and values")]

use capi_ais::types::{SaAisErrorT, SaInvocationT, SaNameT, SaSizeT, SaTimeT, SaUint8T, SaUint32T, SaUint64T};
use capi_ffi::Enum;
use std::ffi::c_void;
use zerocopy::TryFromBytes;

/// A handle from saMsgInitialize().
pub type SaMsgHandleT = SaUint64T;

/// An open queue.
pub type SaMsgQueueHandleT = SaUint64T;

/// A sender that waits for a reply, or 0.
pub type SaMsgSenderIdT = SaUint64T;

/// Asks for a callback with the result of sending.
pub const SA_MSG_MESSAGE_DELIVERED_ACK: u32 = 1;

/// 0 or SA_MSG_MESSAGE_DELIVERED_ACK.
pub type SaMsgAckFlagsT = SaUint32T;

/// Keeps a closed queue until it is unlinked.
pub const SA_MSG_QUEUE_PERSISTENT: u32 = 1;

/// 0 or SA_MSG_QUEUE_PERSISTENT.
pub type SaMsgQueueCreationFlagsT = SaUint32T;

pub const SA_MSG_MESSAGE_HIGHEST_PRIORITY: u8 = 0;
pub const SA_MSG_MESSAGE_LOWEST_PRIORITY: u8 = 3;

/// A queue's room in bytes for each priority, and how long it stays after it is closed.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaMsgQueueCreationAttributesT {
    pub creationFlags: SaMsgQueueCreationFlagsT,
    pub size: [SaSizeT; 4],
    pub retentionTime: SaTimeT,
}

/// Creates the queue unless it exists.
pub const SA_MSG_QUEUE_CREATE: u32 = 1;

/// Asks for a callback for each message.
pub const SA_MSG_QUEUE_RECEIVE_CALLBACK: u32 = 2;

/// Discards the messages in the queue.
pub const SA_MSG_QUEUE_EMPTY: u32 = 4;

/// Any of SA_MSG_QUEUE_CREATE, SA_MSG_QUEUE_RECEIVE_CALLBACK and SA_MSG_QUEUE_EMPTY.
pub type SaMsgQueueOpenFlagsT = SaUint32T;

/// The room of one priority and its use, in bytes.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaMsgQueueUsageT {
    pub queueSize: SaSizeT,
    pub queueUsed: SaSizeT,
    pub numberOfMessages: SaUint32T,
}

/// The status of a queue.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaMsgQueueStatusT {
    pub creationFlags: SaMsgQueueCreationFlagsT,
    pub retentionTime: SaTimeT,
    pub closeTime: SaTimeT,
    pub saMsgQueueUsage: [SaMsgQueueUsageT; 4],
}

/// Which of a group's queues get a message.
#[repr(C)]
#[derive(Clone, Copy, TryFromBytes)]
pub enum SaMsgQueueGroupPolicyT {
    SA_MSG_QUEUE_GROUP_ROUND_ROBIN = 1,
    SA_MSG_QUEUE_GROUP_LOCAL_ROUND_ROBIN = 2,
    SA_MSG_QUEUE_GROUP_LOCAL_BEST_QUEUE = 3,
    SA_MSG_QUEUE_GROUP_BROADCAST = 4,
}

/// What happened to a member of a group.
#[repr(C)]
#[derive(Clone, Copy)]
pub enum SaMsgQueueGroupChangesT {
    SA_MSG_QUEUE_GROUP_NO_CHANGE = 1,
    SA_MSG_QUEUE_GROUP_ADDED = 2,
    SA_MSG_QUEUE_GROUP_REMOVED = 3,
    SA_MSG_QUEUE_GROUP_STATE_CHANGED = 4,
}

/// A member of a group.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaMsgQueueGroupMemberT {
    pub queueName: SaNameT,
}

/// A member and its change.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaMsgQueueGroupNotificationT {
    pub member: SaMsgQueueGroupMemberT,
    pub change: Enum<SaMsgQueueGroupChangesT>,
}

/// A list of a group's members.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaMsgQueueGroupNotificationBufferT {
    pub numberOfItems: SaUint32T,
    pub notification: *mut SaMsgQueueGroupNotificationT,
    pub queueGroupPolicy: Enum<SaMsgQueueGroupPolicyT>,
}

/// A message of `size` bytes. `type` and `version` are the program's own. `senderName` may be null.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaMsgMessageT {
    pub r#type: SaUint32T,
    pub version: SaUint32T,
    pub size: SaSizeT,
    pub senderName: *mut SaNameT,
    pub data: *mut c_void,
    pub priority: SaUint8T,
}

/// Receives the result of saMsgQueueOpenAsync().
pub type SaMsgQueueOpenCallbackT =
    Option<extern "C-unwind" fn(invocation: SaInvocationT, queueHandle: SaMsgQueueHandleT, error: Enum<SaAisErrorT>)>;

/// Receives the reports of saMsgQueueGroupTrack().
pub type SaMsgQueueGroupTrackCallbackT = Option<
    extern "C-unwind" fn(
        queueGroupName: &SaNameT,
        notificationBuffer: &SaMsgQueueGroupNotificationBufferT,
        numberOfMembers: SaUint32T,
        error: Enum<SaAisErrorT>,
    ),
>;

/// Receives the result of saMsgMessageSendAsync() or saMsgMessageReplyAsync().
pub type SaMsgMessageDeliveredCallbackT =
    Option<extern "C-unwind" fn(invocation: SaInvocationT, error: Enum<SaAisErrorT>)>;

/// Reports that a message waits for saMsgMessageGet().
pub type SaMsgMessageReceivedCallbackT = Option<extern "C-unwind" fn(queueHandle: SaMsgQueueHandleT)>;

/// The callbacks of a handle. Each may be null. Their pointer arguments are valid until they return.
#[repr(C)]
#[derive(Clone, Copy, Default)]
pub struct SaMsgCallbacksT {
    pub saMsgQueueOpenCallback: SaMsgQueueOpenCallbackT,
    pub saMsgQueueGroupTrackCallback: SaMsgQueueGroupTrackCallbackT,
    pub saMsgMessageDeliveredCallback: SaMsgMessageDeliveredCallbackT,
    pub saMsgMessageReceivedCallback: SaMsgMessageReceivedCallbackT,
}

/// A state in notifications. No function uses it.
#[repr(C)]
#[derive(Clone, Copy)]
pub enum SaMsgMessageCapacityStatusT {
    SA_MSG_QUEUE_CAPACITY_REACHED = 1,
    SA_MSG_QUEUE_CAPACITY_AVAILABLE = 2,
    SA_MSG_QUEUE_GROUP_CAPACITY_REACHED = 3,
    SA_MSG_QUEUE_GROUP_CAPACITY_AVAILABLE = 4,
}

/// For each priority, the bytes at which a queue counts as full, and as available again.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaMsgQueueThresholdsT {
    pub capacityReached: [SaSizeT; 4],
    pub capacityAvailable: [SaSizeT; 4],
}

/// A kind of state in notifications. No function uses it.
#[repr(C)]
#[derive(Clone, Copy)]
pub enum SaMsgStateT {
    SA_MSG_DEST_CAPACITY_STATUS = 1,
}

/// A limit of the message service.
#[repr(C)]
#[derive(Clone, Copy, TryFromBytes)]
pub enum SaMsgLimitIdT {
    SA_MSG_MAX_PRIORITY_AREA_SIZE_ID = 1,
    SA_MSG_MAX_QUEUE_SIZE_ID = 2,
    SA_MSG_MAX_NUM_QUEUES_ID = 3,
    SA_MSG_MAX_NUM_QUEUE_GROUPS_ID = 4,
    SA_MSG_MAX_NUM_QUEUES_PER_GROUP_ID = 5,
    SA_MSG_MAX_MESSAGE_SIZE_ID = 6,
    SA_MSG_MAX_REPLY_SIZE_ID = 7,
}
