//! Scores and other numbers in options.

use core_types::{leading_digits, leading_integer};
use std::borrow::Cow;

/// Highest score (`CRM_SCORE_INFINITY`).
pub const INFINITY: i32 = 1_000_000;

/// Returns whether a text is `INFINITY` or `+INFINITY`, in upper case.
#[must_use]
pub fn is_infinity(text: &str) -> bool {
    matches!(text, "INFINITY" | "+INFINITY")
}

/// Returns whether a text is `-INFINITY`, in upper case.
#[must_use]
pub fn is_minus_infinity(text: &str) -> bool {
    text == "-INFINITY"
}

/// Converts a score like [`parse_score`], but returns `None` for text that is no score (`pcmk_parse_score()` of 3.0). A number
/// with too many digits is infinite.
#[must_use]
pub fn try_parse_score(text: &str) -> Option<i32> {
    if let Some((digits, _)) = leading_digits(text) {
        let overflow = if digits.starts_with('-') { i64::MIN } else { i64::MAX };
        return Some(clamp_score(Some(digits.parse().unwrap_or(overflow))));
    }
    let is_colour = ["red", "yellow", "green"].iter().any(|colour| text.eq_ignore_ascii_case(colour));
    (is_colour || is_infinity(text) || is_minus_infinity(text)).then(|| parse_score(text))
}

/// Converts a score to a number (`char2score()`): `INFINITY` with an optional sign, or a number as `strtoll()` reads it, limited
/// to ±[`INFINITY`]. Colours, which only a scheduler can change, and other text are 0.
#[must_use]
pub fn parse_score(text: &str) -> i32 {
    match text {
        text if is_infinity(text) => INFINITY,
        text if is_minus_infinity(text) => -INFINITY,
        _ => clamp_score(leading_integer(text).map(|(number, _)| number)),
    }
}

/// Adds two scores (`pcmk__add_scores()`). Infinite scores stay infinite, and -[`INFINITY`] has precedence.
#[must_use]
pub fn add_scores(one: i32, other: i32) -> i32 {
    if one <= -INFINITY || other <= -INFINITY {
        -INFINITY
    } else if one >= INFINITY || other >= INFINITY {
        INFINITY
    } else {
        (one + other).clamp(-INFINITY, INFINITY)
    }
}

/// Formats a score as users write it (`pcmk_readable_score()`).
#[must_use]
pub fn format_score(score: i32) -> Cow<'static, str> {
    match score {
        INFINITY.. => "INFINITY".into(),
        ..=MINUS_INFINITY => "-INFINITY".into(),
        _ => score.to_string().into(),
    }
}

const MINUS_INFINITY: i32 = -INFINITY;

/// Limits a number to ±[`INFINITY`]. `None` becomes 0.
fn clamp_score(number: Option<i64>) -> i32 {
    let bound = i64::from(INFINITY);
    // strtoll() refuses larger numbers, and the reference uses 0.
    i32::try_from(number.unwrap_or(0).clamp(-bound, bound)).expect("within the bounds")
}

/// Returns whether a text is a number above 0, possibly with other text after it, or infinite (`pcmk__valid_positive_number()`).
#[must_use]
pub fn is_positive(text: &str) -> bool {
    is_infinity(text) || leading_integer(text).is_some_and(|(number, _)| number > 0)
}

/// Parses a number of things, at most `i32::MAX`. Other text may follow it. Invalid and negative numbers are 0.
#[must_use]
pub fn parse_count(text: &str) -> u32 {
    let number = leading_integer(text).map_or(0, |(number, _)| number);
    i32::try_from(number.max(0)).unwrap_or(i32::MAX).unsigned_abs()
}

/// Evaluates an increment of the attribute `name` (`expand_plus_plus()`): `score++` adds 1 to the attribute `score`, `score+=5`
/// adds 5. Returns `None` if `new` is no increment. `old` is the current value; `None` counts as 0.
#[must_use]
pub fn evaluate_increment(name: &str, old: Option<&str>, new: &str) -> Option<String> {
    let statement = new.strip_prefix(name)?;
    let offset = match statement.strip_prefix("+=") {
        Some(offset) => parse_score(offset),
        None if statement.starts_with("++") => 1,
        None => return None,
    };
    let sum = old.map_or(0, parse_score) + offset;
    Some(sum.min(INFINITY).to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scores_are_read_as_the_reference_reads_them() {
        for (text, expected) in [
            ("0", 0),
            ("-17", -17),
            ("+12x", 12),
            ("INFINITY", 1_000_000),
            ("+INFINITY", 1_000_000),
            ("-INFINITY", -1_000_000),
            ("infinity", 0),
            ("2000000", 1_000_000),
            ("99999999999999999999", 0),
            ("red", 0),
            ("", 0),
            ("x", 0),
        ] {
            assert_eq!(parse_score(text), expected, "{text}");
        }
    }

    #[test]
    fn infinite_scores_absorb_others() {
        for (one, other, sum) in [
            (1, 2, 3),
            (INFINITY, -5, INFINITY),
            (INFINITY, -INFINITY, -INFINITY),
            (-INFINITY, INFINITY, -INFINITY),
            (999_999, 5, INFINITY),
            (-999_999, -5, -INFINITY),
        ] {
            assert_eq!(add_scores(one, other), sum, "{one} + {other}");
        }
        assert_eq!([INFINITY, -INFINITY, -7].map(format_score), ["INFINITY", "-INFINITY", "-7"]);
    }

    #[test]
    fn positive_numbers_may_be_followed_by_text() {
        for text in ["1", "+5", " 5", "5x", "INFINITY", "+INFINITY"] {
            assert!(is_positive(text), "{text:?}");
        }
        for text in ["0", "-1", "", "x", "++5", "infinity", "-INFINITY", "99999999999999999999"] {
            assert!(!is_positive(text), "{text:?}");
        }
    }

    #[test]
    fn increments_add_up() {
        for (old, new, expected) in [
            (Some("4"), "score++", Some("5")),
            (Some("4"), "score+=10", Some("14")),
            (Some("x"), "score++", Some("1")),
            (None, "score++", Some("1")),
            (Some("999999"), "score+=5", Some("1000000")),
            (Some("4"), "score+", None),
            (Some("4"), "score--", None),
            (Some("4"), "7", None),
        ] {
            assert_eq!(evaluate_increment("score", old, new).as_deref(), expected, "{old:?} {new}");
        }
    }
}
