//! Makes text from agents and users safe to show.

/// Replaces control characters, with which a text could change a terminal.
pub(crate) fn printable(text: &str) -> String {
    text.chars().map(|character| if character.is_control() { '\u{fffd}' } else { character }).collect()
}

/// Formats seconds since 1970 in this node's time zone, such as `2026-12-24 06:01:02`. Returns an empty string for
/// negative times.
pub(crate) fn time(seconds: i64) -> String {
    u64::try_from(seconds).map_or_else(|_| String::new(), |seconds| sys_os::format_time("%Y-%m-%d %H:%M:%S", seconds))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_sequences_lose_their_effect() {
        assert_eq!(printable("a\u{1b}[31mb\u{9b}\n"), "a\u{fffd}[31mb\u{fffd}\u{fffd}");
    }
}
