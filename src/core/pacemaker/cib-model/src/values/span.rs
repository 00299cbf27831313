//! Durations and periods of ISO 8601, whose lengths depend on the calendar.

use crate::values::{DateTime, date::DAY};
use core_types::{Change, Release, leading_integer};
use std::{fmt, ops};

/// A duration, such as `P1MT12H`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Span {
    /// Years.
    pub years: i64,
    /// Months.
    pub months: i64,
    /// Days, including those of weeks.
    pub days: i64,
    /// Seconds, including those of hours and minutes.
    pub seconds: i64,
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

    /// Returns whether a release accepts this duration from a user.
    #[must_use]
    pub fn is_valid_in(self, release: Release) -> bool {
        self != Span::default() || !release.has(Change::EmptyDurationsAreInvalid)
    }

    /// Returns the time at which the duration ends.
    #[must_use]
    pub fn after(self, mut start: DateTime) -> DateTime {
        start.add_years(self.years);
        start.add_months(self.months);
        start.add_days(self.days);
        start.add_seconds(self.seconds);
        start
    }

    /// Returns the duration that leads from `start` in UTC to `end`, without months. Only its years can be negative.
    #[must_use]
    pub fn between(start: DateTime, end: DateTime) -> Span {
        let start = start.with_offset(0);
        let left_after = |years| end.timestamp() - Span { years, ..Span::default() }.after(start).timestamp();
        let years = i64::from(end.with_offset(0).date().year() - start.date().year());
        let years = if left_after(years) < 0 { years - 1 } else { years };
        Span { years, seconds: left_after(years), ..Span::default() }.with_whole_days()
    }

    /// Returns the same duration with seconds from 0 to the length of a day.
    #[must_use]
    pub fn with_whole_days(self) -> Span {
        let days = self.days + self.seconds.div_euclid(DAY.into());
        Span { days, seconds: self.seconds.rem_euclid(DAY.into()), ..self }
    }

    /// Returns the seconds as a release counts them (`crm_time_get_seconds()`), with months of 30 days. Before 3.0.4, the first day
    /// and the first year are left out.
    #[must_use]
    pub fn counted_seconds(self, release: Release) -> i64 {
        if release.has(Change::IntervalsCountAllDays) {
            return (self.years * 365 + self.months * 30 + self.days) * i64::from(DAY) + self.seconds;
        }

        let years = (self.years - 1).max(0);
        let year_days = years * 365 + years / 4 - years / 100 + years / 400;
        (year_days + self.months.max(0) * 30 + (self.days - 1).max(0)) * i64::from(DAY) + self.seconds
    }
}

impl ops::Add for Span {
    type Output = Span;

    fn add(self, other: Span) -> Span {
        Span {
            years: self.years + other.years,
            months: self.months + other.months,
            days: self.days + other.days,
            seconds: self.seconds + other.seconds,
        }
    }
}

impl ops::Neg for Span {
    type Output = Span;

    fn neg(self) -> Span {
        Span { years: -self.years, months: -self.months, days: -self.days, seconds: -self.seconds }
    }
}

/// Returns a number with a noun, which is in the plural unless the number is 1.
pub fn counted(count: impl fmt::Display, noun: &str) -> String {
    let count = count.to_string();
    format!("{count} {noun}{}", if count.trim_start() == "1" { "" } else { "s" })
}

/// Writes the duration in words. A precision is the number of decimals after the seconds.
impl fmt::Display for Span {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        let decimals = to.precision().map_or_default(|count| format!(".{}", "0".repeat(count)));
        let with_decimals = |words: String| words.replace(" second", &format!("{decimals} second"));
        for (count, width, unit) in [(self.years, 4, "year"), (self.months, 2, "month"), (self.days, 2, "day")] {
            if count != 0 {
                write!(to, "{} ", counted(format_args!("{count:width$}"), unit))?;
            }
        }
        if self.seconds != 0 || *self == Span::default() {
            to.write_str(&with_decimals(counted(self.seconds, "second")))?;
        }
        let seconds = self.seconds.unsigned_abs();
        if seconds >= 60 {
            let parts = [(seconds / 3600, "hour"), (seconds / 60 % 60, "minute"), (seconds % 60, "second")];
            let parts = parts.into_iter().filter(|(count, _)| *count > 0).map(|(count, unit)| counted(count, unit));
            write!(to, " ({})", with_decimals(parts.collect::<Vec<_>>().join(" ")))?;
        }
        Ok(())
    }
}

/// The time from a start to an end.
#[derive(Clone, Copy, Debug)]
pub struct Period {
    /// The start.
    pub start: DateTime,
    /// The end.
    pub end: DateTime,
    /// The duration, if the text had one.
    pub span: Option<Span>,
}

impl Period {
    /// Returns whether a release accepts the duration, if there is one.
    #[must_use]
    pub fn is_valid_in(&self, release: Release) -> bool {
        self.span.is_none_or(|span| span.is_valid_in(release))
    }

    /// Parses `START/END`, `START/DURATION`, `DURATION/END`, or a duration from now.
    #[must_use]
    pub fn parse(text: &str, now: &DateTime) -> Option<Period> {
        let from =
            |start, text| Span::parse(text).map(|span| Period { start, end: span.after(start), span: Some(span) });
        let Some((first, second)) = text.split_once('/') else { return from(*now, text) };
        match (DateTime::parse(first, now), DateTime::parse(second, now)) {
            (Some(start), Some(end)) => Some(Period { start, end, span: None }),
            (Some(start), None) => from(start, second),
            (None, end) => {
                let span = Span::parse(first)?;
                Some(Period { start: (-span).after(end?), end: end?, span: Some(span) })
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_duration_between_two_times_leads_from_one_to_the_other() {
        let times = ["2023-12-01 12:00Z", "2024-03-01 01:00 +02:00", "2024-03-06", "2024-366", "2025-01-01", "epoch"]
            .map(|text| DateTime::parse(text, &DateTime::EPOCH).unwrap());
        for start in times {
            for end in times {
                assert_eq!(Span::between(start, end).after(start.with_offset(0)), end, "{start:?}");
            }
        }
        assert_eq!(Span::between(times[0], times[1]), Span { days: 90, seconds: 11 * 3600, ..Span::default() });
    }
}
