//! Converts libcrmcommon's times with its public functions (crm/common/iso8601.h).

use capi_ffi::pacemaker::c_text;
use core_cib_model::values::{DateTime, Notation};
use std::ffi::{c_char, c_int, c_longlong};

/// `crm_time_t`, which is opaque.
#[repr(C)]
#[derive(Debug)]
pub struct Time([u8; 0]);

unsafe extern "C" {
    /// Frees a time. Ignores null.
    pub fn crm_time_free(time: *mut Time);
    fn crm_time_new(text: *const c_char) -> *mut Time;
    fn crm_time_is_defined(time: *const Time) -> bool;
    fn crm_time_set(target: *mut Time, source: *const Time);
    fn crm_time_get_gregorian(time: *const Time, year: *mut u32, month: *mut u32, day: *mut u32) -> c_int;
    fn crm_time_get_timeofday(time: *const Time, hour: *mut u32, minute: *mut u32, second: *mut u32) -> c_int;
    fn crm_time_get_seconds_since_epoch(time: *const Time) -> c_longlong;
}

/// Returns the local time, for [`crm_time_free`].
#[must_use]
pub fn current_time() -> *mut Time {
    // SAFETY: null stands for the current time
    unsafe { crm_time_new(std::ptr::null()) }
}

/// Creates a time, for [`crm_time_free`].
#[must_use]
pub fn create_time(time: DateTime) -> *mut Time {
    // SAFETY: a string
    unsafe { crm_time_new(c_text(&time.text(Notation::Calendar)).as_ptr()) }
}

/// Converts a time. Returns `None` for null and for what is no date.
///
/// # Safety
/// `time` is null or a time.
#[must_use]
pub unsafe fn read_time(time: *const Time) -> Option<DateTime> {
    let [mut year, mut month, mut day, mut hour, mut minute, mut second] = [0; 6];
    // SAFETY: a time by the caller's contract, and places for the results
    let timestamp = unsafe {
        if time.is_null() || !crm_time_is_defined(time) {
            return None;
        }
        crm_time_get_gregorian(time, &mut year, &mut month, &mut day);
        crm_time_get_timeofday(time, &mut hour, &mut minute, &mut second);
        crm_time_get_seconds_since_epoch(time)
    };
    let seconds = i32::try_from(u64::from(hour) * 3600 + u64::from(minute) * 60 + u64::from(second)).ok()?;
    let at =
        |offset| DateTime::new(year.try_into().ok()?, month.try_into().ok()?, day.try_into().ok()?, seconds, offset);
    // the sign of the offset is not public, but it follows from the timestamp
    at(at(0)?.timestamp().checked_sub(timestamp)?.try_into().ok()?)
}

/// Sets a time to `limit`, unless it is defined and not later. Ignores null.
///
/// # Safety
/// `time` is null or a time.
pub(crate) unsafe fn lower_time(time: *mut Time, limit: DateTime) {
    // SAFETY: the caller's contract, passed on
    if time.is_null() || unsafe { read_time(time) }.is_some_and(|known| known <= limit) {
        return;
    }
    // SAFETY: the new time is null or this function's own
    unsafe {
        let new = create_time(limit);
        if !new.is_null() {
            crm_time_set(time, new);
        }
        crm_time_free(new);
    }
}
