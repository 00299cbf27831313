//! Lengths of time: parsed from options, and formatted for the log.

use crate::values::Span;
use core_types::Release;
use std::time::Duration;

const BLANKS: [char; 5] = [' ', '\t', '\n', '\r', '\u{c}'];
/// Prefixes of units in the order in which they are tried, ignoring case. Milliseconds are the number times the first factor,
/// divided by the second.
const UNITS: [(&str, i64, i64); 5] =
    [("ms", 1, 1), ("us", 1, 1000), ("s", 1000, 1), ("m", 60_000, 1), ("h", 3_600_000, 1)];

/// Converts the time in an option to milliseconds (`crm_get_msec()`). The default unit is seconds. Returns `None` for invalid
/// text.
#[must_use]
pub fn parse_millis(text: &str) -> Option<i64> {
    let text = text.trim_start_matches(BLANKS);
    let digits = text.find(|letter: char| !letter.is_ascii_digit() && letter != '.').unwrap_or(text.len());
    let (number, unit) = text.split_at(digits);
    if number.is_empty() {
        return None;
    }
    let unit = unit.trim_start_matches(BLANKS).to_ascii_lowercase();
    let (factor, divisor) = match UNITS.iter().find(|(name, ..)| unit.starts_with(name)) {
        Some((_, factor, divisor)) => (*factor, *divisor),
        None if unit.is_empty() => (1000, 1),
        None => return None,
    };
    let whole = number.split('.').next().unwrap_or_default();
    let whole = whole.parse::<i64>().unwrap_or(if whole.is_empty() { -1 } else { i64::MAX });
    Some(whole.checked_mul(factor).map_or(i64::MAX, |product| product / divisor))
}

/// Parses a timeout: a time as [`parse_millis`] reads it. Returns `None` for invalid text.
#[must_use]
pub fn parse_timeout(text: &str) -> Option<Duration> {
    u64::try_from(parse_millis(text)?).ok().map(Duration::from_millis)
}

/// Parses an interval (`crm_parse_interval_spec()`): a timeout, or an ISO 8601 duration, whose days each release counts in its own
/// way ([`Span::counted_seconds`]). Limits it to `u32::MAX` milliseconds. Returns `None` for invalid text.
#[must_use]
pub fn parse_interval(text: &str, release: Release) -> Option<Duration> {
    let time = if text.starts_with('P') {
        Duration::from_secs(Span::parse(text)?.counted_seconds(release).try_into().ok()?)
    } else {
        parse_timeout(text)?
    };

    Some(time.min(Duration::from_millis(u32::MAX.into())))
}

/// Drops the fraction of a second, for settings that Pacemaker keeps in seconds. Returns `None` if nothing is left, which turns
/// such a setting off.
#[must_use]
pub fn whole_seconds(time: Duration) -> Option<Duration> {
    let seconds = time.as_secs();
    (seconds > 0).then(|| Duration::from_secs(seconds))
}

/// Returns a time in milliseconds, at most `u32::MAX`. That is how an interval appears in the key of an operation.
#[must_use]
pub fn to_millis(time: Duration) -> u32 {
    u32::try_from(time.as_millis()).unwrap_or(u32::MAX)
}

/// Formats a time for the log (`pcmk__readable_interval()`). A unit is only used for more than one of it.
#[must_use]
pub fn format_millis(millis: u64) -> String {
    format_millis_with(millis, false)
}

/// Formats a time as [`format_millis`] does. With `has_single_units`, a unit is also used for exactly one of it.
#[must_use]
pub fn format_millis_with(mut millis: u64, has_single_units: bool) -> String {
    let fills = |millis: u64, length: u64| millis > length || (has_single_units && millis == length);
    let mut text = String::new();
    for (unit, length) in [("d", 86_400_000), ("h", 3_600_000), ("m", 60_000)] {
        if fills(millis, length) {
            text += &format!("{}{unit}", millis / length);
            millis %= length;
        }
    }
    match millis {
        _ if fills(millis, 1000) => {
            text += &(millis / 1000).to_string();
            if !millis.is_multiple_of(1000) {
                text += &format!(".{:03}", millis % 1000);
            }
            text.push('s');
        }
        1.. => text += &format!("{millis}ms"),
        0 if text.is_empty() => text.push_str("0s"),
        0 => {}
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_converted_with_their_unit() {
        for (text, expected) in [
            ("5", Some(5000)),
            (" 5 s", Some(5000)),
            ("5sec", Some(5000)),
            ("1500ms", Some(1500)),
            ("2500us", Some(2)),
            ("2min", Some(120_000)),
            ("2 m", Some(120_000)),
            ("1h", Some(3_600_000)),
            ("1.9", Some(1000)),
            ("99999999999999999999", Some(i64::MAX)),
            ("", None),
            ("-1", None),
            ("5x", None),
            ("x", None),
        ] {
            assert_eq!(parse_millis(text), expected, "{text:?}");
        }
    }

    #[test]
    fn intervals_can_be_durations() {
        for (text, expected) in [
            ("10s", Some(10_000)),
            ("PT1M30S", Some(90_000)),
            ("P2DT1S", Some(86_401_000)),
            ("P1D", Some(0)),
            ("P", None),
            ("P5", None),
            ("PT5X", None),
            ("99999999", Some(u32::MAX)),
            ("never", None),
        ] {
            assert_eq!(parse_interval(text, Release::OLDEST).map(to_millis), expected, "{text:?}");
        }
    }

    #[test]
    fn times_are_formatted_as_in_the_reference() {
        for (millis, text) in [
            (0, "0s"),
            (1, "1ms"),
            (1000, "1000ms"),
            (1001, "1.001s"),
            (20_000, "20s"),
            (60_000, "60s"),
            (61_000, "1m1000ms"),
            (120_000, "2m"),
            (90_061_500, "1d1h1m1.500s"),
        ] {
            assert_eq!(format_millis(millis), text);
        }
    }
}
