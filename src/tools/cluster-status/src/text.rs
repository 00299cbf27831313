//! Formats times and numbers for users.

/// Formats seconds since 1970 in this node's time zone, such as `2026-12-24 06:01:02`. Returns an empty string for
/// negative times.
pub(crate) fn time(seconds: i64) -> String {
    u64::try_from(seconds).map_or_else(|_| String::new(), |seconds| sys_os::format_time("%Y-%m-%d %H:%M:%S", seconds))
}

/// Returns `at 06:01:02`, with the date before it unless that is today's.
pub(crate) fn at_time(seconds: i64) -> String {
    let text = clock(seconds.saturating_mul(1000));
    text.split_once(' ').map_or_else(|| format!("at {text}"), |(date, clock)| format!("on {date} at {clock}"))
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
