//! Facts of the Gregorian calendar, for any year.

use time::{Date, Month, util};

/// Returns a year near the present with the same calendar, which repeats after 400 years.
fn similar(year: i32) -> i32 {
    2000 + year.rem_euclid(400)
}

/// Returns whether a year has 366 days.
#[must_use]
pub fn is_leap_year(year: i32) -> bool {
    util::is_leap_year(similar(year))
}

/// Returns the day of the week on which a year begins, from 1 (Monday) to 7.
#[must_use]
pub fn first_weekday(year: i32) -> u8 {
    Date::from_ordinal_date(similar(year), 1).map_or(0, |first| first.weekday().number_from_monday())
}

/// Returns the number of a year's last week in ISO 8601.
#[must_use]
pub fn weeks_in_year(year: i32) -> u8 {
    util::weeks_in_year(similar(year))
}

/// Returns the length of a month (1 to 12); `None` for other numbers.
#[must_use]
pub fn days_in_month(month: i32, year: i32) -> Option<u8> {
    Some(Month::try_from(u8::try_from(month).ok()?).ok()?.length(similar(year)))
}
