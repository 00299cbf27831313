//! Formats times and numbers for users.

use core_cib_model::values::DateTime;

/// Formats seconds since 1970 in this node's time zone, such as `2026-12-24 06:01:02`. Returns an empty string for
/// negative times.
pub(crate) fn time(seconds: i64) -> String {
    u64::try_from(seconds).map_or_else(|_| String::new(), |seconds| sys_os::format_time("%Y-%m-%d %H:%M:%S", seconds))
}

/// Parses a time in this node's time zone into seconds since 1970. The zone's offset is the one of that time, not today's.
pub(crate) fn parse_local(text: &str) -> Option<i64> {
    let guess = DateTime::parse(text, &sys_cib::now())?.timestamp();
    Some(DateTime::parse(text, &sys_cib::local(guess))?.timestamp())
}

/// Formats milliseconds since 1970 as `06:01:02`, with the date before it unless that is today's.
pub(crate) fn clock(millis: i64) -> String {
    let (text, now) = (time(millis / 1000), time(sys_cib::now().timestamp()));
    text.split_once(' ').filter(|(date, _)| now.starts_with(date)).map_or(text.as_str(), |(_, clock)| clock).to_owned()
}

/// Converts milliseconds to seconds.
#[expect(clippy::cast_precision_loss, reason = "times are far below 2^52")]
pub(crate) fn seconds(millis: i64) -> f64 {
    millis as f64 / 1000.0
}

/// Returns a number with its noun, such as `1 node` or `2 nodes`.
pub(crate) fn count(number: usize, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}
