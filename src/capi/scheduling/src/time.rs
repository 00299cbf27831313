//! Converts libcrmcommon's times with its public functions (crm/common/iso8601.h).

use capi_ffi::{Text, pacemaker::c_text};
use core_cib_model::values::{DateTime, Notation};
use std::cell::UnsafeCell;
use std::ffi::{c_int, c_longlong};

/// `crm_time_t`, which is opaque. Only libcrmcommon creates one, and changes it through shared references.
#[repr(C)]
#[derive(Debug)]
pub struct Time(UnsafeCell<[u8; 0]>);

unsafe extern "C" {
    fn crm_time_free(time: *mut Time);
    safe fn crm_time_new(text: Text) -> OwnedTime;
    safe fn crm_time_is_defined(time: &Time) -> bool;
    safe fn crm_time_set(target: &Time, source: &Time);
    safe fn crm_time_get_gregorian(time: &Time, year: &mut u32, month: &mut u32, day: &mut u32) -> c_int;
    safe fn crm_time_get_timeofday(time: &Time, hour: &mut u32, minute: &mut u32, second: &mut u32) -> c_int;
    safe fn crm_time_get_seconds_since_epoch(time: &Time) -> c_longlong;
}

impl Time {
    /// Converts the time. Returns `None` for what is no date.
    #[must_use]
    pub fn read(&self) -> Option<DateTime> {
        if !crm_time_is_defined(self) {
            return None;
        }

        let [mut year, mut month, mut day, mut hour, mut minute, mut second] = [0; 6];
        crm_time_get_gregorian(self, &mut year, &mut month, &mut day);
        crm_time_get_timeofday(self, &mut hour, &mut minute, &mut second);
        let seconds = i32::try_from(u64::from(hour) * 3600 + u64::from(minute) * 60 + u64::from(second)).ok()?;
        let at = |offset| {
            DateTime::new(year.try_into().ok()?, month.try_into().ok()?, day.try_into().ok()?, seconds, offset)
        };

        // the sign of the offset is not public, but it follows from the timestamp
        let offset = at(0)?.timestamp().checked_sub(crm_time_get_seconds_since_epoch(self))?;
        at(offset.try_into().ok()?)
    }

    /// Sets the time to `limit`, unless it is defined and not later.
    pub(crate) fn lower(&self, limit: DateTime) {
        if self.read().is_none_or(|known| known > limit)
            && let Some(limit) = OwnedTime::new(limit).get()
        {
            crm_time_set(self, limit);
        }
    }
}

/// A `crm_time_t *`: null, or a time that is freed on drop.
#[repr(transparent)]
#[derive(Debug, Default)]
pub struct OwnedTime(*mut Time);

impl OwnedTime {
    /// Creates a time.
    #[must_use]
    pub fn new(time: DateTime) -> OwnedTime {
        crm_time_new(c_text(&time.text(Notation::Calendar)).as_c_str().into())
    }

    /// Returns the local time.
    #[must_use]
    pub fn now() -> OwnedTime {
        crm_time_new(Text::NULL)
    }

    /// Lends the time, or returns `None` for null.
    #[must_use]
    pub fn get(&self) -> Option<&Time> {
        // SAFETY: null or a time by the type's invariant, which only dropping it frees
        unsafe { self.0.as_ref() }
    }

    /// Converts the time. Returns `None` for null and for what is no date.
    #[must_use]
    pub fn read(&self) -> Option<DateTime> {
        self.get()?.read()
    }
}

impl Drop for OwnedTime {
    fn drop(&mut self) {
        // SAFETY: null or this pointer's own time
        unsafe { crm_time_free(self.0) };
    }
}
