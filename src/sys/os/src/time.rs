//! Local time, for rules, log lines and file names.

use std::ffi::CString;
use std::time::{SystemTime, UNIX_EPOCH};

/// A time in the machine's time zone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LocalTime {
    /// The year with its century.
    pub year: i32,
    /// 0 (Sunday) to 6.
    pub weekday: u8,
    /// 1 to 12.
    pub month: u8,
    /// 1 to 31.
    pub day: u8,
    /// 0 to 23.
    pub hour: u8,
    /// 0 to 59.
    pub minute: u8,
    /// 0 to 60.
    pub second: u8,
    /// 0 to 999.
    pub millis: u16,
    /// Difference between local time and UTC, in seconds; positive in the east.
    pub offset: i32,
}

impl LocalTime {
    /// Returns the time as ctime(3) does, without the newline: `Mon Nov 23 03:27:16 2026`.
    #[must_use]
    pub fn text(&self) -> String {
        const DAYS: [&str; 7] = ["Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"];
        let day = DAYS[usize::from(self.weekday) % DAYS.len()];
        let LocalTime { year, day: date, hour, minute, second, .. } = self;
        format!("{day} {} {date:2} {hour:02}:{minute:02}:{second:02} {year}", self.month_name())
    }

    /// Returns the month's name, `Jan` to `Dec`.
    #[must_use]
    pub fn month_name(&self) -> &'static str {
        const MONTHS: [&str; 12] = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];
        MONTHS[usize::from(self.month.saturating_sub(1)) % MONTHS.len()]
    }
}

unsafe extern "C" {
    /// Reads the machine's time zone again if its file has changed. localtime_r(3) reads it only once.
    safe fn tzset();
}

/// Returns the current time, in the time zone that the machine has now.
pub fn local_time() -> LocalTime {
    tzset();
    log_time()
}

/// Returns the current time, in the time zone that this process has read last. A log line must not wait for the zone's file.
pub fn log_time() -> LocalTime {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    LocalTime { millis: now.subsec_millis() as u16, ..in_known_zone(now.as_secs()) }
}

/// Returns a time in seconds after the beginning of 1970 as ctime(3) does: `Mon Nov 23 03:27:16 2026`.
#[must_use]
pub fn text_of_time(seconds: i64) -> String {
    local_time_at(u64::try_from(seconds).unwrap_or(0)).text()
}

/// Returns the time that is a number of seconds after the beginning of 1970 in UTC.
pub fn local_time_at(seconds: u64) -> LocalTime {
    tzset();
    in_known_zone(seconds)
}

fn in_known_zone(seconds: u64) -> LocalTime {
    let tm = broken_down(seconds);
    LocalTime {
        year: tm.tm_year + 1900,
        weekday: tm.tm_wday as u8,
        month: tm.tm_mon as u8 + 1,
        day: tm.tm_mday as u8,
        hour: tm.tm_hour as u8,
        minute: tm.tm_min as u8,
        second: tm.tm_sec as u8,
        millis: 0,
        offset: tm.tm_gmtoff as i32,
    }
}

/// Converts seconds since 1970 to the local date and time (localtime_r(3)).
fn broken_down(seconds: u64) -> libc::tm {
    let seconds = libc::time_t::try_from(seconds).unwrap_or(0);
    // SAFETY: tm is plain data for which all zeros is valid; a null time zone name is allowed.
    let mut tm: libc::tm = unsafe { std::mem::zeroed() };
    // SAFETY: both pointers refer to values that outlive the call (localtime_r(3)); a year that does not fit leaves zeros.
    unsafe { libc::localtime_r(&seconds, &mut tm) };
    tm
}

/// Returns a time, given as seconds since 1970, in a format of strftime(3). Results of more than 127 bytes are empty, as are those
/// of a format with a NUL byte.
pub fn format_time(format: &str, seconds: u64) -> String {
    let Ok(format) = CString::new(format) else { return String::new() };
    tzset();
    let tm = broken_down(seconds);
    let mut text = [0u8; 128];
    // SAFETY: strftime(3) writes at most as many bytes as given; the format ends with a NUL byte, and localtime_r has set all
    // members of the time.
    let length = unsafe { libc::strftime(text.as_mut_ptr().cast(), text.len(), format.as_ptr(), &tm) };
    String::from_utf8_lossy(&text[..length]).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_has_the_format_of_ctime() {
        let time = LocalTime {
            year: 2026,
            weekday: 4,
            month: 1,
            day: 1,
            hour: 3,
            minute: 7,
            second: 16,
            millis: 5,
            offset: 0,
        };
        assert_eq!(time.text(), "Thu Jan  1 03:07:16 2026");
    }
    #[test]
    fn formats_are_those_of_strftime() {
        assert_eq!(format_time("%Y-%m %% x", 86_400 * 45), "1970-02 % x");
        assert_eq!(format_time(&"x".repeat(200), 0), "");
    }
}
