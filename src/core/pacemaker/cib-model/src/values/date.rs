//! Dates with a time of day, and their parser (`crm_time_t`).

use core_types::{Change, Release, leading_integer};
use std::cmp::Ordering;
use time::{Date, Duration, Month, UtcDateTime, Weekday, util::days_in_month};

pub(crate) const DAY: i32 = 24 * 60 * 60;

/// A local date and time with its offset from UTC.
#[derive(Clone, Copy, Debug)]
pub struct DateTime {
    date: Date,
    /// Seconds since the beginning of the day.
    seconds: i32,
    /// Seconds to subtract for UTC.
    offset: i32,
    /// The release whose syntax applies to texts that are parsed relative to this time.
    release: Release,
}

/// The way in which a time is written.
#[derive(Clone, Copy, Debug)]
pub enum Notation {
    /// `2005-05-01 12:00:00`.
    Calendar,
    /// The same, with these microseconds.
    Precise(i64),
    /// `2005-121 12:00:00`.
    Ordinal,
    /// `2005-W17-7 12:00:00`.
    Week,
}

impl DateTime {
    /// The beginning of 1970 in UTC.
    pub const EPOCH: DateTime =
        DateTime { date: UtcDateTime::UNIX_EPOCH.date(), seconds: 0, offset: 0, release: Release::OLDEST };

    /// Seconds from the beginning of the year 1 to [`DateTime::EPOCH`].
    pub const SECONDS_BEFORE_EPOCH: i64 = 62_135_596_800;

    /// Creates a time from a year, month (1 to 12), day, second of the day and offset from UTC in seconds. A leap second becomes
    /// the one before it. Returns `None` for an invalid date.
    #[must_use]
    pub fn new(year: i32, month: u8, day: u8, seconds: i32, offset: i32) -> Option<DateTime> {
        let date = Date::from_calendar_date(year, Month::try_from(month).ok()?, day).ok()?;
        let day_and_night = -DAY..=DAY;
        (seconds >= 0 && day_and_night.contains(&offset)).then(|| DateTime {
            date,
            seconds: seconds.min(DAY - 1),
            offset,
            release: Release::OLDEST,
        })
    }

    /// Returns this time as the `now` with which [`DateTime::parse`] reads texts as a release does. The default is 2.1.5's way.
    #[must_use]
    pub fn for_release(self, release: Release) -> DateTime {
        DateTime { release, ..self }
    }

    /// Returns the release that [`DateTime::for_release`] has set.
    #[must_use]
    pub fn release(&self) -> Release {
        self.release
    }

    /// Parses a date, a time or both in a variant of ISO 8601 (`crm_time_new()`): `2005-05-01`, `20050501`, `2005-121`,
    /// `2005-W17-7` or `epoch`. A time may follow after a `T` or a blank, and an offset after another blank. A time without a
    /// date is today. A time without an offset is local time. A date without a time is UTC.
    #[must_use]
    pub fn parse(text: &str, now: &DateTime) -> Option<DateTime> {
        let bytes = text.as_bytes();
        if bytes.first() == Some(&b'T') || bytes.get(2) == Some(&b':') {
            return DateTime { seconds: 0, ..*now }.with_time(text.strip_prefix('T').unwrap_or(text), now);
        }
        let epoch = bytes.get(..5).is_some_and(|word| word.eq_ignore_ascii_case(b"epoch"));
        if epoch && bytes.get(5).is_none_or(|byte| byte.is_ascii_whitespace() || *byte == b'/') {
            return Some(DateTime::EPOCH);
        }
        let day = parse_date(text).or_else(|| parse_year(text).filter(|_| now.release.has(Change::YearsAreDates)))?;
        if day.year() < 1 && now.release.has(Change::YearsArePositive) {
            return None;
        }

        let date = DateTime { date: day, seconds: 0, offset: 0, ..*now };
        let behind = text.trim_start_matches(|c: char| c.is_ascii_digit() || matches!(c, '-' | 'W'));
        match behind.strip_prefix([' ', 'T']) {
            Some(time) => date.with_time(time, now),
            None => Some(date),
        }
    }

    /// Returns the same day at the time in `text`; `None` if that is invalid. Without an offset in the text, uses that
    /// of `now`.
    fn with_time(self, text: &str, now: &DateTime) -> Option<DateTime> {
        let seconds = parse_time(text)?;
        let has_joined_offsets = now.release.has(Change::OffsetsNeedNoSpace);
        let separators: &[char] = if has_joined_offsets { &[' ', '+', '-'] } else { &[' '] };
        let offset = match (text.contains('Z'), text.find(separators)) {
            (true, _) => 0,
            (false, Some(start)) => parse_offset(text[start..].trim_start())?,
            (false, None) => now.offset,
        };
        // 24:00 is the beginning of the next day
        let next = seconds == DAY;
        let date = if next { self.date.next_day()? } else { self.date };
        Some(DateTime { date, seconds: if next { 0 } else { seconds }, offset, ..self })
    }

    /// Returns the date and the time as text, followed by the offset or by `Z`.
    #[must_use]
    pub fn text(&self, notation: Notation) -> String {
        format!("{} {}", self.date_text(notation), self.time_text(notation))
    }

    /// Returns the date as text.
    #[must_use]
    pub fn date_text(&self, notation: Notation) -> String {
        match notation {
            Notation::Calendar | Notation::Precise(_) => self.date.to_string(),
            Notation::Ordinal => format!("{}-{:03}", self.date.year(), self.date.ordinal()),
            Notation::Week => {
                let (year, week, day) = self.date.to_iso_week_date();
                format!("{year}-W{week:02}-{}", day.number_from_monday())
            }
        }
    }

    /// Returns the time of day as text, followed by the offset or by `Z`.
    #[must_use]
    pub fn time_text(&self, notation: Notation) -> String {
        let DateTime { seconds, offset, .. } = *self;
        let time = format!("{:02}:{:02}:{:02}", seconds / 3600, seconds / 60 % 60, seconds % 60);
        let zone = match offset.abs() / 60 {
            0 => "Z".to_owned(),
            minutes => format!(" {}{:02}:{:02}", if offset < 0 { '-' } else { '+' }, minutes / 60, minutes % 60),
        };
        match notation {
            Notation::Precise(micros) => format!("{time}.{micros:06}{zone}"),
            _ => time + &zone,
        }
    }

    /// Returns the offset from UTC in seconds, which is positive in the east.
    #[must_use]
    pub fn offset(&self) -> i32 {
        self.offset
    }

    /// Returns the same moment with another offset from UTC.
    #[must_use]
    pub fn with_offset(mut self, offset: i32) -> DateTime {
        self.add_seconds(i64::from(offset) - i64::from(self.offset));
        DateTime { offset, ..self }
    }

    /// Returns the date.
    #[must_use]
    pub fn date(&self) -> Date {
        self.date
    }

    /// Returns the seconds since the beginning of the day.
    #[must_use]
    pub fn seconds(&self) -> i32 {
        self.seconds
    }

    /// Adds seconds, up to the first or last supported date.
    pub fn add_seconds(&mut self, count: i64) {
        let all = i64::from(self.seconds).saturating_add(count);
        self.add_days(all.div_euclid(DAY.into()));
        self.seconds = i32::try_from(all.rem_euclid(DAY.into())).unwrap_or(0);
    }

    /// Adds days, up to the first or last supported date.
    pub fn add_days(&mut self, count: i64) {
        let end = if count < 0 { Date::MIN } else { Date::MAX };
        let hours = count.checked_mul(24).unwrap_or(i64::MAX / 3600);
        self.date = self.date.checked_add(Duration::seconds(hours.saturating_mul(3600))).unwrap_or(end);
    }

    /// Adds months. A day that the resulting month lacks becomes its last day.
    pub fn add_months(&mut self, count: i64) {
        let (year, month, day) = self.date.to_calendar_date();
        let all = (i64::from(year) * 12 + i64::from(u8::from(month)) - 1).saturating_add(count);
        let found = i32::try_from(all.div_euclid(12)).ok().and_then(|year| {
            let month = u8::try_from(all.rem_euclid(12) + 1).ok().and_then(|month| Month::try_from(month).ok())?;
            Date::from_calendar_date(year, month, day.min(days_in_month(month, year))).ok()
        });
        self.date = found.unwrap_or(if count < 0 { Date::MIN } else { Date::MAX });
    }

    /// Adds years. Keeps the number of the day in the year.
    pub fn add_years(&mut self, count: i64) {
        let (year, day) = self.date.to_ordinal_date();
        let year = i32::try_from(i64::from(year).saturating_add(count)).ok();
        let first = year.and_then(|year| Date::from_ordinal_date(year, 1).ok());
        let found = first.and_then(|first| first.checked_add(Duration::days(i64::from(day) - 1)));
        self.date = found.unwrap_or(if count < 0 { Date::MIN } else { Date::MAX });
    }

    /// Creates a time in UTC from the seconds since 1970.
    #[must_use]
    pub fn from_timestamp(seconds: i64) -> DateTime {
        let mut time = DateTime::EPOCH;
        time.add_seconds(seconds);
        time
    }

    /// Returns the seconds since 1970 in UTC.
    #[must_use]
    pub fn timestamp(&self) -> i64 {
        self.julian_seconds() - DateTime::EPOCH.julian_seconds()
    }

    /// Returns the seconds in UTC since the midnight before Julian day 0.
    fn julian_seconds(&self) -> i64 {
        i64::from(self.date.to_julian_day()) * i64::from(DAY) + i64::from(self.seconds) - i64::from(self.offset)
    }
}

impl PartialEq for DateTime {
    fn eq(&self, other: &DateTime) -> bool {
        self.cmp(other).is_eq()
    }
}

impl Eq for DateTime {}

impl PartialOrd for DateTime {
    fn partial_cmp(&self, other: &DateTime) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for DateTime {
    fn cmp(&self, other: &DateTime) -> Ordering {
        self.julian_seconds().cmp(&other.julian_seconds())
    }
}

/// Width of a number without a limit.
const ANY: usize = usize::MAX;

/// Reads numbers as sscanf(3) does, each with a prefix and a maximum width. Stops at the first mismatch.
fn scan_numbers(mut text: &str, fields: [(&str, usize); 3]) -> Vec<i32> {
    let mut found = Vec::new();
    for (before, width) in fields {
        let Some(rest) = text.strip_prefix(before) else { break };
        let rest = rest.trim_start_matches(|c: char| c.is_ascii_whitespace());
        let end = rest.char_indices().nth(width.min(rest.len())).map_or(rest.len(), |(end, _)| end);
        let Some((number, behind)) = leading_integer(&rest[..end]) else { break };
        let Ok(number) = i32::try_from(number) else { break };
        found.push(number);
        text = &rest[end - behind.len()..];
    }
    found
}

/// Parses a leading calendar date (`2005-05-01`, `20050501`), ordinal date (`2005-121`) or week date (`2005-W17-7`).
/// Returns `None` if it is invalid.
fn parse_date(text: &str) -> Option<Date> {
    let mut calendar = scan_numbers(text, [("", ANY), ("-", ANY), ("-", ANY)]);
    if calendar.len() == 1 {
        calendar = scan_numbers(text, [("", 4), ("", 2), ("", 2)]);
    }
    if let [year, month, day] = calendar[..] {
        let month = Month::try_from(u8::try_from(month).ok()?).ok()?;
        return Date::from_calendar_date(year, month, u8::try_from(day).ok()?).ok();
    }
    if let [year, day, ..] = scan_numbers(text, [("", ANY), ("-", ANY), ("-", ANY)])[..] {
        return Date::from_ordinal_date(year, u16::try_from(day).ok()?).ok();
    }
    match scan_numbers(text, [("", ANY), ("-W", ANY), ("-", ANY)])[..] {
        [year, week, day] => {
            let days = [
                Weekday::Monday,
                Weekday::Tuesday,
                Weekday::Wednesday,
                Weekday::Thursday,
                Weekday::Friday,
                Weekday::Saturday,
                Weekday::Sunday,
            ];
            let day = days.get(usize::try_from(day).ok()?.checked_sub(1)?)?;
            Date::from_iso_week_date(year, u8::try_from(week).ok()?, *day).ok()
        }
        _ => None,
    }
}

/// Parses a leading year without a month or a week, and returns its first day.
fn parse_year(text: &str) -> Option<Date> {
    let year = text.split([' ', 'T', '/']).next()?.parse().ok()?;
    Date::from_ordinal_date(year, 1).ok()
}

/// Parses a time of day, up to 24:00:00, in seconds.
fn parse_time(text: &str) -> Option<i32> {
    let mut fields = scan_numbers(text, [("", ANY), (":", ANY), (":", ANY)]);
    if fields.len() == 1 {
        fields = scan_numbers(text, [("", 2), ("", 2), ("", 2)]);
    }
    let field = |index: usize| fields.get(index).copied().unwrap_or(0);
    let (hour, minute, second) = (*fields.first()?, field(1), field(2));
    let is_valid = (0..24).contains(&hour) && (0..60).contains(&minute) && (0..60).contains(&second);
    (is_valid || (hour, minute, second) == (24, 0, 0)).then_some((hour * 60 + minute) * 60 + second)
}

/// Parses an offset from UTC such as `+01:00`, in seconds. Returns `None` for an invalid time, and 0 if the text begins
/// with neither a sign nor a digit.
fn parse_offset(text: &str) -> Option<i32> {
    match text.bytes().next() {
        Some(b'-') => parse_time(&text[1..]).map(|seconds| -seconds),
        Some(b'+') => parse_time(&text[1..]),
        Some(b'0'..=b'9') => parse_time(text),
        _ => Some(0),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Option<(String, i32, i32)> {
        let now = DateTime::new(2026, 11, 23, 3600, 7200).unwrap();
        DateTime::parse(text, &now).map(|found| (found.date.to_string(), found.seconds, found.offset))
    }

    #[test]
    fn times_without_date_are_today_and_dates_without_time_are_utc() {
        let at = |date: &str, seconds, offset| Some((date.to_owned(), seconds, offset));
        assert_eq!(read("T10:00"), at("2026-11-23", 36_000, 7200));
        assert_eq!(read("10:00:01Z"), at("2026-11-23", 36_001, 0));
        assert_eq!(read("24:00:00 +01"), at("2026-11-24", 0, 3600));
        assert_eq!(read("2024-02-29"), at("2024-02-29", 0, 0));
        assert_eq!(read("Epoch"), at("1970-01-01", 0, 0));
        for nothing in ["", "T", "epochs", "2023-02-29", "2026-366", "2026-11-23T25", "2026-W54-1", "\u{e9}\u{e9}"] {
            assert_eq!(read(nothing), None, "{nothing}");
        }
    }

    #[test]
    fn durations_are_limited_to_supported_dates() {
        let mut late = DateTime::new(9999, 12, 31, 0, 0).unwrap();
        late.add_years(i64::from(i32::MAX));
        late.add_months(i64::from(i32::MAX));
        late.add_days(i64::MAX);
        late.add_seconds(i64::MAX);
        assert_eq!(late.date, Date::MAX);
        late.add_days(i64::MIN);
        assert_eq!(late.date, Date::MIN);
    }

    #[test]
    fn moments_are_compared_across_offsets() {
        let [one, other] = ["2026-01-01 00:30 +01:00", "2025-12-31 23:30Z"]
            .map(|text| DateTime::parse(text, &DateTime::new(2026, 1, 1, 0, 0).unwrap()).unwrap());
        assert!(one == other);
    }
}
