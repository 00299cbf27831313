//! Durations and periods of ISO 8601, whose lengths depend on the calendar.

use crate::DateTime;
use core_types::leading_integer;
use std::fmt;

/// A duration, such as `P1MT12H`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Span {
    pub(crate) years: i64,
    pub(crate) months: i64,
    pub(crate) days: i64,
    pub(crate) seconds: i64,
}

impl Span {
    /// Parses a duration that ends with the text, a slash or a space.
    #[must_use]
    pub fn parse(text: &str) -> Option<Span> {
        let (mut span, mut is_time) = (Span::default(), false);
        let mut rest = text.strip_prefix('P')?.split(['/', ' ', '\t', '\n']).next().filter(|rest| !rest.is_empty())?;
        while !rest.is_empty() {
            if let Some(time) = rest.strip_prefix('T') {
                (is_time, rest) = (true, time);
                continue;
            }
            let (number, behind) = leading_integer(rest)?;
            let number = i64::from(i32::try_from(number).ok()?);
            match behind.bytes().next()? {
                b'Y' => span.years = number,
                b'M' if is_time => span.seconds += number * 60,
                b'M' => span.months = number,
                b'W' => span.days += number * 7,
                b'D' => span.days += number,
                b'H' => span.seconds += number * 3600,
                b'S' => span.seconds += number,
                _ => return None,
            }
            rest = &behind[1..];
        }
        Some(span)
    }

    /// Returns the time at which the duration ends.
    #[must_use]
    pub fn after(self, start: DateTime) -> DateTime {
        self.shift(start, 1)
    }

    fn shift(self, mut time: DateTime, direction: i64) -> DateTime {
        time.add_years(self.years * direction);
        time.add_months(self.months * direction);
        time.add_days(self.days * direction);
        time.add_seconds(self.seconds * direction);
        time
    }
}

/// Returns a number with a noun, which is in the plural unless the number is 1.
pub fn counted(count: impl fmt::Display, noun: &str) -> String {
    let count = count.to_string();
    format!("{count} {noun}{}", if count.trim_start() == "1" { "" } else { "s" })
}

impl fmt::Display for Span {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (count, width, unit) in [(self.years, 4, "year"), (self.months, 2, "month"), (self.days, 2, "day")] {
            if count != 0 {
                write!(to, "{} ", counted(format_args!("{count:width$}"), unit))?;
            }
        }
        if self.seconds != 0 || *self == Span::default() {
            to.write_str(&counted(self.seconds, "second"))?;
        }
        let seconds = self.seconds.unsigned_abs();
        if seconds >= 60 {
            let parts = [(seconds / 3600, "hour"), (seconds / 60 % 60, "minute"), (seconds % 60, "second")];
            let parts = parts.into_iter().filter(|(count, _)| *count > 0).map(|(count, unit)| counted(count, unit));
            write!(to, " ({})", parts.collect::<Vec<_>>().join(" "))?;
        }
        Ok(())
    }
}

/// Returns the start and the end of a period: `START/END`, `START/DURATION`, `DURATION/END`, or a duration from now.
#[must_use]
pub fn parse_period(text: &str, now: &DateTime) -> Option<[DateTime; 2]> {
    let Some((first, second)) = text.split_once('/') else { return Some([*now, Span::parse(text)?.after(*now)]) };
    match (DateTime::parse(first, now), DateTime::parse(second, now)) {
        (Some(start), Some(end)) => Some([start, end]),
        (Some(start), None) => Some([start, Span::parse(second)?.after(start)]),
        (None, end) => Some([Span::parse(first)?.shift(end?, -1), end?]),
    }
}
