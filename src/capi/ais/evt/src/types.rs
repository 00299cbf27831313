//! The types and constants of `saEvt.h`, which is generated from this file.
#![allow(non_camel_case_types, non_snake_case, missing_docs, reason = "the specification names fields and values")]

use capi_ais::types::{SaAisErrorT, SaInvocationT, SaSizeT, SaUint8T, SaUint32T, SaUint64T};
use capi_ffi::Enum;
use zerocopy::TryFromBytes;

/// A handle from saEvtInitialize().
pub type SaEvtHandleT = SaUint64T;

/// An allocated or delivered event.
pub type SaEvtEventHandleT = SaUint64T;

/// An open channel.
pub type SaEvtChannelHandleT = SaUint64T;

/// The caller's number for a subscription of one channel handle.
pub type SaEvtSubscriptionIdT = SaUint32T;

/// Receives an event, which stays until saEvtEventFree() or saEvtChannelClose().
pub type SaEvtEventDeliverCallbackT = Option<
    extern "C-unwind" fn(subscriptionId: SaEvtSubscriptionIdT, eventHandle: SaEvtEventHandleT, eventDataSize: SaSizeT),
>;

/// Receives the result of saEvtChannelOpenAsync().
pub type SaEvtChannelOpenCallbackT = Option<
    extern "C-unwind" fn(invocation: SaInvocationT, channelHandle: SaEvtChannelHandleT, error: Enum<SaAisErrorT>),
>;

/// The callbacks of a handle. Each may be null. Their pointer arguments are valid until they return.
#[repr(C)]
#[derive(Clone, Copy, Default)]
pub struct SaEvtCallbacksT {
    pub saEvtChannelOpenCallback: SaEvtChannelOpenCallbackT,
    pub saEvtEventDeliverCallback: SaEvtEventDeliverCallbackT,
}

/// Allows publishing.
pub const SA_EVT_CHANNEL_PUBLISHER: u8 = 1;

/// Allows subscribing.
pub const SA_EVT_CHANNEL_SUBSCRIBER: u8 = 2;

/// Creates the channel unless it exists.
pub const SA_EVT_CHANNEL_CREATE: u8 = 4;

/// Any of SA_EVT_CHANNEL_PUBLISHER, SA_EVT_CHANNEL_SUBSCRIBER and SA_EVT_CHANNEL_CREATE.
pub type SaEvtChannelOpenFlagsT = SaUint8T;

/// A pattern of `patternSize` bytes. `allocatedSize` is the room for a result.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaEvtEventPatternT {
    pub allocatedSize: SaSizeT,
    pub patternSize: SaSizeT,
    pub pattern: *mut SaUint8T,
}

pub const SA_EVT_HIGHEST_PRIORITY: u8 = 0;
pub const SA_EVT_LOWEST_PRIORITY: u8 = 3;

/// The id of an event that was not delivered.
pub const SA_EVT_EVENTID_NONE: u64 = 0;

/// The id of the event that tells a slow subscriber that it has lost events.
pub const SA_EVT_EVENTID_LOST: u64 = 1;

/// Maximum size of an event's data in bytes.
pub const SA_EVT_DATA_MAX_LEN: u64 = 64 * 1024;

/// A list of `patternsNumber` patterns. `allocatedNumber` is the room for a result.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaEvtEventPatternArrayT {
    pub allocatedNumber: SaSizeT,
    pub patternsNumber: SaSizeT,
    pub patterns: *mut SaEvtEventPatternT,
}

/// A priority from SA_EVT_HIGHEST_PRIORITY to SA_EVT_LOWEST_PRIORITY.
pub type SaEvtEventPriorityT = SaUint8T;

/// The id of a published event, unique in the cluster.
pub type SaEvtEventIdT = SaUint64T;

/// The part of a pattern that must equal a filter.
#[repr(C)]
#[derive(Clone, Copy, TryFromBytes)]
pub enum SaEvtEventFilterTypeT {
    SA_EVT_PREFIX_FILTER = 1,
    SA_EVT_SUFFIX_FILTER = 2,
    SA_EVT_EXACT_FILTER = 3,
    SA_EVT_PASS_ALL_FILTER = 4,
}

/// A condition for one pattern.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaEvtEventFilterT {
    pub filterType: Enum<SaEvtEventFilterTypeT>,
    pub filter: SaEvtEventPatternT,
}

/// A list of filters. Each applies to the pattern at its position.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaEvtEventFilterArrayT {
    pub filtersNumber: SaSizeT,
    pub filters: *mut SaEvtEventFilterT,
}
