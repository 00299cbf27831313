//! The types and constants of `saAis.h`, which is generated from this file.
#![allow(non_camel_case_types, non_snake_case, missing_docs, reason = "the specification names fields and values")]

use std::ffi::c_char;
use zerocopy::TryFromBytes;

/// A truth value.
#[repr(C)]
#[derive(Clone, Copy)]
pub enum SaBoolT {
    SA_FALSE = 0,
    SA_TRUE = 1,
}

pub type SaInt8T = i8;
pub type SaInt16T = i16;
pub type SaInt32T = i32;
pub type SaInt64T = i64;
pub type SaUint8T = u8;
pub type SaUint16T = u16;
pub type SaUint32T = u32;
pub type SaUint64T = u64;
pub type SaFloatT = f32;
pub type SaDoubleT = f64;

/// A string that ends with NUL.
pub type SaStringT = *mut c_char;

/// A duration, or a time since 1970, in nanoseconds.
pub type SaTimeT = SaInt64T;

/// A time that never comes.
pub const SA_TIME_END: SaTimeT = 0x7fff_ffff_ffff_ffff;

/// The earliest time.
pub const SA_TIME_BEGIN: u64 = 0_u64;

/// The value of a time that is not known.
pub const SA_TIME_UNKNOWN: u64 = 0x8000_0000_0000_0000_u64;

pub const SA_TIME_ONE_MICROSECOND: u64 = 1_000_u64;
pub const SA_TIME_ONE_MILLISECOND: u64 = 1_000_000_u64;
pub const SA_TIME_ONE_SECOND: u64 = 1_000_000_000_u64;
pub const SA_TIME_ONE_MINUTE: u64 = 60_000_000_000_u64;
pub const SA_TIME_ONE_HOUR: u64 = 3_600_000_000_000_u64;
pub const SA_TIME_ONE_DAY: u64 = 86_400_000_000_000_u64;

/// A duration without an end.
pub const SA_TIME_MAX: SaTimeT = SA_TIME_END;

/// Maximum length of a name in bytes.
pub const SA_MAX_NAME_LENGTH: usize = 256;

/// A name: the first `length` bytes of `value`. It needs no NUL.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaNameT {
    pub length: SaUint16T,
    pub value: [SaUint8T; SA_MAX_NAME_LENGTH],
}

/// A version of an interface, such as B.1.1.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaVersionT {
    pub releaseCode: c_char,
    pub majorVersion: u8,
    pub minorVersion: u8,
}

/// The id of a notification. Systole has no notification service and ignores it.
pub type SaNtfIdentifierT = SaUint64T;

/// Reports the members once, now.
pub const SA_TRACK_CURRENT: u8 = 1;

/// Reports all members after each change.
pub const SA_TRACK_CHANGES: u8 = 2;

/// Reports the changed members after each change.
pub const SA_TRACK_CHANGES_ONLY: u8 = 4;

/// When a dispatch returns: after one callback, when none is pending, or when the handle is finalized.
#[repr(C)]
#[derive(Clone, Copy, TryFromBytes)]
pub enum SaDispatchFlagsT {
    SA_DISPATCH_ONE = 1,
    SA_DISPATCH_ALL = 2,
    SA_DISPATCH_BLOCKING = 3,
}

/// The result of a call.
#[repr(C)]
#[derive(Clone, Copy)]
pub enum SaAisErrorT {
    SA_AIS_OK = 1,
    SA_AIS_ERR_LIBRARY = 2,
    SA_AIS_ERR_VERSION = 3,
    SA_AIS_ERR_INIT = 4,
    SA_AIS_ERR_TIMEOUT = 5,
    SA_AIS_ERR_TRY_AGAIN = 6,
    SA_AIS_ERR_INVALID_PARAM = 7,
    SA_AIS_ERR_NO_MEMORY = 8,
    SA_AIS_ERR_BAD_HANDLE = 9,
    SA_AIS_ERR_BUSY = 10,
    SA_AIS_ERR_ACCESS = 11,
    SA_AIS_ERR_NOT_EXIST = 12,
    SA_AIS_ERR_NAME_TOO_LONG = 13,
    SA_AIS_ERR_EXIST = 14,
    SA_AIS_ERR_NO_SPACE = 15,
    SA_AIS_ERR_INTERRUPT = 16,
    SA_AIS_ERR_NAME_NOT_FOUND = 17,
    SA_AIS_ERR_NO_RESOURCES = 18,
    SA_AIS_ERR_NOT_SUPPORTED = 19,
    SA_AIS_ERR_BAD_OPERATION = 20,
    SA_AIS_ERR_FAILED_OPERATION = 21,
    SA_AIS_ERR_MESSAGE_ERROR = 22,
    SA_AIS_ERR_QUEUE_FULL = 23,
    SA_AIS_ERR_QUEUE_NOT_AVAILABLE = 24,
    SA_AIS_ERR_BAD_FLAGS = 25,
    SA_AIS_ERR_TOO_BIG = 26,
    SA_AIS_ERR_NO_SECTIONS = 27,
    SA_AIS_ERR_SECURITY = 100,
}

/// The value of a limit. All of Systole's limits use `uint64Value`.
#[repr(C)]
#[derive(Clone, Copy)]
pub union SaLimitValueT {
    pub int64Value: SaInt64T,
    pub uint64Value: SaUint64T,
    pub timeValue: SaTimeT,
    pub floatValue: SaFloatT,
    pub doubleValue: SaDoubleT,
}

/// A file descriptor that is readable while a callback is pending.
pub type SaSelectionObjectT = SaUint64T;

/// A number that links a callback to its call or its response.
pub type SaInvocationT = SaUint64T;

/// A number of bytes or of elements.
pub type SaSizeT = SaUint64T;

/// A value that no handle has.
pub const SA_HANDLE_INVALID: u64 = 0_u64;
