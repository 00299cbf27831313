//! Formats times and numbers for users.

/// Formats seconds since 1970 in this node's time zone, such as `2026-12-24 06:01:02`. Returns an empty string for
/// negative times.
pub(crate) fn time(seconds: i64) -> String {
    u64::try_from(seconds).map_or_else(|_| String::new(), |seconds| sys_os::format_time("%Y-%m-%d %H:%M:%S", seconds))
}

/// Returns `at 06:01:02`, with the date before it unless that is today's.
pub(crate) fn at_time(seconds: i64) -> String {
    let (text, now) = (time(seconds), time(sys_cib::now().timestamp()));
    match text.split_once(' ') {
        Some((date, clock)) if now.starts_with(date) => format!("at {clock}"),
        Some((date, clock)) => format!("on {date} at {clock}"),
        None => text,
    }
}

/// Returns a number with its noun, such as `1 node` or `2 nodes`.
pub(crate) fn count(number: usize, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}
