//! Compares values with their documented forms. Each function says what becomes of a value that has another form, and what to
//! write instead. `core_cib_model::values` says how a value is read.

use core_cib_model::values::{DateTime, Notation, Span, format_millis, parse_interval, parse_timeout, try_parse_score};
use core_types::Release;

/// The names of units that mean what Pacemaker takes them for. It looks only at their first letters.
const UNITS: &str =
    "ms msec msecs us usec usecs s sec secs second seconds m min mins minute minutes h hr hrs hour hours";

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Splits a text after its leading digits.
fn split_number(text: &str) -> (&str, &str) {
    text.split_at(text.find(|letter: char| !letter.is_ascii_digit()).unwrap_or(text.len()))
}

/// Removes a fraction that is zero, such as `.00`, from the start of a text.
fn strip_zero_fraction(text: &str) -> &str {
    let rest = text.strip_prefix(".0").map(|rest| rest.trim_start_matches('0'));
    rest.filter(|rest| split_number(rest).0.is_empty()).unwrap_or(text)
}

/// Judges a time. With `is_interval`, it may be an ISO 8601 duration.
pub(super) fn judge_time(text: &str, is_interval: bool, release: Release) -> Option<String> {
    const ADVICE: &str = "Write a whole number with one of the units ms, s, min and h";

    let (number, unit) = split_number(text.trim_start());
    let unit = strip_zero_fraction(unit).trim().to_ascii_lowercase();
    let is_plain = !number.is_empty() && (unit.is_empty() || UNITS.split(' ').any(|known| known == unit));

    // Negative numbers, `INFINITY` and `#default` turn a setting off or select its default.
    let is_special = text.starts_with('-') || !text.contains(|letter: char| letter.is_ascii_digit());

    // Before 3.0.4, Pacemaker does not count the first day of a duration.
    let is_whole = |span: Span| span.counted_seconds(release) == span.seconds + span.days * 24 * 3600;
    if is_plain || is_special || (is_interval && Span::parse(text).is_some_and(is_whole)) {
        return None;
    }

    let time = if is_interval { parse_interval(text, release) } else { parse_timeout(text) };
    Some(match time.and_then(|time| u64::try_from(time.as_millis()).ok()) {
        Some(millis) if millis % 1000 == 0 => format!("is read as {}s. {ADVICE}", millis / 1000),
        Some(millis) => format!("is read as {}. {ADVICE}", format_millis(millis)),
        None => format!("is no valid time, and is ignored. {ADVICE}"),
    })
}

/// Judges a date, which may have a time of day and an offset.
pub(super) fn judge_date(text: &str, now: &DateTime) -> Option<String> {
    const ADVICE: &str = "Write YYYY-MM-DD, or YYYY-MM-DD hh:mm:ss +hh:mm";

    let Some(read) = DateTime::parse(text, now) else {
        return Some(format!("is no valid date, and is ignored. {ADVICE}"));
    };
    let meant = in_plain_form(text.trim_end()).and_then(|plain| DateTime::parse(&plain, now));

    // An offset that is not read is wrong at some time of the year, even if the result is the same now.
    let is_same = |meant: DateTime| meant == read && meant.offset() == read.offset();
    (!meant.is_some_and(is_same)).then(|| format!("is read as {}. {ADVICE}", read.text(Notation::Calendar)))
}

/// Returns a date of ISO 8601 in the form that all releases read completely, or `None` for other text.
fn in_plain_form(text: &str) -> Option<String> {
    const DATES: [&str; 7] = ["9999-99-99", "9999-9-99", "9999-99-9", "9999-9-9", "99999999", "9999-999", "9999-W99-9"];
    const TIMES: [&str; 8] = ["99:99:99", "9:99:99", "99:99", "9:99", "999999", "9999", "99", "9"];
    const OFFSETS: [&str; 5] = ["99:99", "9:99", "9999", "99", "9"];
    let has_form =
        |text: &str, forms: &[&str]| forms.contains(&&*text.replace(|letter: char| letter.is_ascii_digit(), "9"));

    let is_time_only = text.starts_with('T') || text.as_bytes().get(2) == Some(&b':');
    let (date, time) = match text.split_once(['T', ' ']) {
        _ if is_time_only => ("", text.trim_start_matches('T')),
        Some(parts) => parts,
        None => return (has_form(text, &DATES) || text.eq_ignore_ascii_case("epoch")).then(|| text.to_owned()),
    };

    let (time, zone) = time.split_at(time.find([' ', '+', '-', 'Z']).unwrap_or(time.len()));
    // Parts of a second make no difference.
    let time =
        time.split_once('.').filter(|(time, part)| time.len() == 8 && is_digits(part)).map_or(time, |(time, _)| time);
    let zone = match zone.trim_start() {
        "" => String::new(),
        "Z" | "UTC" | "GMT" => "Z".to_owned(),
        offset if has_form(offset.strip_prefix(['+', '-'])?, &OFFSETS) => format!(" {offset}"),
        _ => return None,
    };
    ((is_time_only || has_form(date, &DATES)) && has_form(time, &TIMES)).then(|| format!("{date}T{time}{zone}"))
}

/// Judges a field of a `date_spec`.
pub(super) fn judge_range(text: &str) -> Option<String> {
    let (low, high) = text.split_once('-').unwrap_or((text, text));
    let is_bound = |bound: &str| bound.is_empty() || is_digits(bound.trim_start());
    if !is_bound(low) || !is_bound(high) {
        return Some("is no range, and is ignored. Write a number, or two as in 9-16".to_owned());
    }

    let (low, high) = (low.trim().parse::<u64>().ok()?, high.trim().parse::<u64>().ok()?);
    (low > high).then(|| "never matches, because a range does not wrap around. Use two expressions".to_owned())
}

/// Judges a whole number or a score.
pub(super) fn judge_number(text: &str) -> Option<String> {
    let unsigned = text.trim().trim_start_matches(['+', '-']);
    let (number, rest) = split_number(unsigned);
    if !number.is_empty() {
        let sign = if text.trim().starts_with('-') { "-" } else { "" };
        return (!strip_zero_fraction(rest).is_empty())
            .then(|| format!("is read as {sign}{number}. Write a whole number"));
    }

    let is_infinite = ["inf", "infinity"].iter().any(|word| unsigned.eq_ignore_ascii_case(word));
    (is_infinite && try_parse_score(text).is_none()).then(|| "is no score. Write INFINITY, in capitals".to_owned())
}

/// Judges a name or a keyword.
pub(super) fn judge_word(text: &str) -> Option<String> {
    let place = match text {
        _ if text.starts_with(char::is_whitespace) => "starts",
        _ if text.ends_with(char::is_whitespace) => "ends",
        _ => return None,
    };
    Some(format!("{place} with a space, which counts as part of it. Remove it"))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Asserts that the `right` values have no slip, and how the slips of the `wrong` ones begin.
    fn check(judge: impl Fn(&str) -> Option<String>, right: &[&str], wrong: &[(&str, &str)]) {
        for text in right {
            assert_eq!(judge(text), None, "{text}");
        }
        for (text, start) in wrong {
            let slip = judge(text).unwrap_or_default();
            assert!(slip.starts_with(start), "{text}: {slip}");
        }
    }

    #[test]
    fn a_time_is_a_whole_number_with_one_unit() {
        let right = ["0", "20", "20s", "2 Min", "5 seconds", "1.0s", "PT1M30S", "-1", "INFINITY", "#default", ""];
        let wrong = [
            ("1.5min", "is read as 60s"),
            ("1.05", "is read as 1s"),
            ("2h30m", "is read as 7200s"),
            ("500millis", "is read as 30000s"),
            ("P1D", "is read as 0s"),
            ("1,5min", "is no valid time"),
            ("1:30", "is no valid time"),
            ("2d", "is no valid time"),
        ];
        check(|text| judge_time(text, true, Release::OLDEST), &right, &wrong);
        check(|text| judge_time(text, false, Release::OLDEST), &["90s"], &[("PT90S", "is no valid time")]);
    }

    #[test]
    fn a_date_is_in_a_form_of_iso_8601_that_the_release_reads() {
        let right = [
            "2030-03-04",
            "20300304",
            "2030-063",
            "2030-W10-1",
            "epoch",
            "02:00",
            "2030-03-04 10:00:00 -05:00",
            "2030-03-04 10:00:00Z",
            "2030-03-04T10:00:00.123Z",
            "2030-03-04 10:00 UTC",
        ];
        let wrong = [
            ("04.03.2030", "is no valid date"),
            ("03/04/2030", "is no valid date"),
            ("2030-02-30", "is no valid date"),
            ("04-03-30", "is read as 0004-03-30"),
            ("2030-03", "is read as 2030-01-03"),
            ("2030-03-04 10:00 PM", "is read as 2030-03-04 10:00:00Z"),
            ("2030-03-04 10:00 CET", "is read as 2030-03-04 10:00:00Z"),
            ("2030-03-04 10.30", "is read as 2030-03-04 10:00:00Z"),
            ("2030-03-04T10:00:00+02:00", "is read as 2030-03-04 10:00:00Z"),
        ];
        check(|text| judge_date(text, &DateTime::EPOCH), &right, &wrong);

        let newer = DateTime::EPOCH.for_release("3.0.2".parse().unwrap());
        assert_eq!(judge_date("2030-03-04T10:00:00+02:00", &newer), None);
    }

    #[test]
    fn ranges_and_numbers_have_only_digits() {
        check(
            judge_range,
            &["5", "9-16", "5-", "-7"],
            &[("mon-fri", "is no range"), ("1,3", "is no"), ("22-6", "never")],
        );
        let wrong = [("1,000", "is read as 1."), ("-2.5", "is read as -2."), ("infinity", "is no score")];
        check(judge_number, &["100", "-5", "+INFINITY", "red", "#default"], &wrong);
    }
}
