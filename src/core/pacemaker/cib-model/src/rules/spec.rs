//! Evaluates calendar conditions (`date_spec`) and durations.

use crate::rules::{Context, Timing};
use crate::values::DateTime;
use core_types::leading_integer;
use core_xml::{Document, Element};

/// A field's range, as `pcmk__parse_ll_range()` reads it: `5`, `5-7`, `5-` or `-7`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Range {
    low: i64,
    high: i64,
}

/// Value of a missing bound.
const OPEN: i64 = -1;

impl Range {
    /// Parses a range. Returns `None` for invalid text, which then sets no limit.
    fn parse(text: &str) -> Option<Range> {
        if let Some(high) = text.strip_prefix('-') {
            let (high, rest) = leading_integer(high)?;
            return rest.is_empty().then_some(Range { low: OPEN, high });
        }
        let (low, rest) = leading_integer(text)?;
        match rest.strip_prefix('-') {
            None if rest.is_empty() => Some(Range { low, high: low }),
            None => None,
            Some("") => Some(Range { low, high: OPEN }),
            Some(high) => {
                let (high, rest) = leading_integer(high)?;
                rest.is_empty().then_some(Range { low, high })
            }
        }
    }

    /// Returns whether a value is in the range, including its bounds.
    fn contains(self, value: i64) -> bool {
        match self {
            Range { low, high } if low == high => value == low,
            Range { low: OPEN, high } => value <= high,
            Range { low, high: OPEN } => value >= low,
            Range { low, high } => (low..=high).contains(&value),
        }
    }
}

/// Returns the attributes of a `date_spec` with their values for a time, in the order in which they are compared.
fn fields(now: &DateTime, has_moon: bool) -> impl Iterator<Item = (&'static str, i32)> {
    let (year, month, day) = now.date().to_calendar_date();
    let (week_year, week, weekday) = now.date().to_iso_week_date();
    let fields = [
        ("years", year),
        ("months", u8::from(month).into()),
        ("monthdays", day.into()),
        ("hours", now.seconds() / 3600),
        ("minutes", now.seconds() / 60 % 60),
        ("seconds", now.seconds() % 60),
        ("yeardays", now.date().ordinal().into()),
        ("weekyears", week_year),
        ("weeks", week.into()),
        ("weekdays", weekday.number_from_monday().into()),
    ];
    fields.into_iter().chain(has_moon.then(|| ("moon", phase_of_the_moon(year, now.date().ordinal().into()))))
}

/// Returns whether all ranges of a `date_spec` are valid. Ignores the moon.
pub(crate) fn has_valid_ranges(document: &Document, spec: Element, now: &DateTime) -> bool {
    fields(now, false).filter_map(|(name, _)| document.attribute(spec, name)).all(|text| Range::parse(text).is_some())
}

/// Compares a context's time with a `date_spec`. The first field that does not match decides.
pub(crate) fn timing(document: &Document, spec: Element, context: &Context<'_>) -> Timing {
    let mismatch = fields(context.now, !context.is_strict).find_map(|(name, value)| {
        let range =
            document.attribute(spec, name).and_then(Range::parse).filter(|range| !range.contains(value.into()))?;
        Some(if i64::from(value) < range.low { Timing::Before } else { Timing::After })
    });
    mismatch.unwrap_or(Timing::Matching)
}

/// Returns the phase of the moon: 0 for new moon, 4 for full moon. Uses NetHack's approximation: a cycle of 30 days that repeats
/// on the same dates after 19 years.
fn phase_of_the_moon(year: i32, day: i32) -> i32 {
    let golden = year.rem_euclid(19) + 1;
    let epact = (11 * golden + 18) % 30;
    let late = (epact == 25 && golden > 11) || epact == 24;
    ((((day + epact + i32::from(late)) * 6 + 11) % 177) / 22) & 7
}

/// Returns whether all parts of a `duration` are numbers that fit 32 bits.
pub(crate) fn is_valid_duration(document: &Document, duration: Element) -> bool {
    let units = ["years", "months", "weeks", "days", "hours", "minutes", "seconds"];
    let mut counts = units.into_iter().filter_map(|unit| document.attribute(duration, unit));
    counts.all(|text| leading_integer(text).is_some_and(|(count, _)| i32::try_from(count).is_ok()))
}

/// Returns the end of a `duration` that begins at `start` (`pe_parse_xml_duration()`).
pub(crate) fn end_of(document: &Document, duration: Element, start: &DateTime) -> DateTime {
    let mut end = *start;
    let is_i32 = |value: &i64| i32::try_from(*value).is_ok();
    let field = |name| document.attribute(duration, name).and_then(leading_integer).map_or(0, |(value, _)| value);
    let field = |name| Some(field(name)).filter(is_i32).unwrap_or(0);
    end.add_years(field("years"));
    end.add_months(field("months"));
    end.add_days(field("weeks") * 7);
    end.add_days(field("days"));
    end.add_seconds(field("hours") * 3600);
    end.add_seconds(field("minutes") * 60);
    end.add_seconds(field("seconds"));
    end
}
