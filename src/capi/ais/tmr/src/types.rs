//! The types and constants of `saTmr.h`, which is generated from this file.
#![allow(non_camel_case_types, non_snake_case, missing_docs, reason = "the specification names fields and values")]

use capi_ais::types::{SaTimeT, SaUint64T};
use capi_ffi::Enum;
use std::ffi::c_void;
use zerocopy::TryFromBytes;

/// A handle from saTmrInitialize().
pub type SaTmrHandleT = SaUint64T;

/// A timer of one handle.
pub type SaTmrTimerIdT = SaUint64T;

/// Whether a time counts from 1970 or from the call.
#[repr(C)]
#[derive(Clone, Copy, TryFromBytes)]
pub enum SaTmrTimeTypeT {
    SA_TIME_ABSOLUTE = 1,
    SA_TIME_DURATION = 2,
}

/// A timer's first expiration, and its period. With a period of 0, it expires once.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaTmrTimerAttributesT {
    pub r#type: Enum<SaTmrTimeTypeT>,
    pub initialExpirationTime: SaTimeT,
    pub timerPeriodDuration: SaTimeT,
}

/// Reports an expiration. The count includes all since the start, also skipped and missed ones.
pub type SaTmrTimerExpiredCallbackT =
    Option<extern "C-unwind" fn(timerId: SaTmrTimerIdT, timerData: *const c_void, expirationCount: SaUint64T)>;

/// The callbacks of a handle. Each may be null. Their pointer arguments are valid until they return.
#[repr(C)]
#[derive(Clone, Copy, Default)]
pub struct SaTmrCallbacksT {
    pub saTmrTimerExpiredCallback: SaTmrTimerExpiredCallbackT,
}
