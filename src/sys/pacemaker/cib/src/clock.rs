//! The time for rules in a CIB.

use core_cib_model::values::DateTime;
use sys_os::LocalTime;

/// Returns the current time in the machine's time zone.
#[must_use]
pub fn now() -> DateTime {
    to_date_time(&sys_os::local_time())
}

/// Converts a local time to the type that rules use, in whole seconds. An invalid date becomes the start of 1970.
#[must_use]
pub fn to_date_time(at: &LocalTime) -> DateTime {
    let seconds = (i32::from(at.hour) * 60 + i32::from(at.minute)) * 60 + i32::from(at.second);
    DateTime::new(at.year, at.month, at.day, seconds, at.offset).unwrap_or(DateTime::EPOCH)
}

/// Converts seconds since 1970 to local time. Negative times count as 0.
#[must_use]
pub fn local(seconds: i64) -> DateTime {
    to_date_time(&sys_os::local_time_at(u64::try_from(seconds).unwrap_or(0)))
}
