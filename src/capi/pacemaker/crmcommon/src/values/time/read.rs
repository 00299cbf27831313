//! Reads the parts and the text of a time, and facts of the calendar (`iso8601.h`).

use super::Time;
use capi_ffi::pacemaker::{Logger, malloc_text};
use capi_ffi::{In, Out, Text, entry, write_optional};
use core_cib_model::values::{DateTime, calendar};
use std::ffi::{c_char, c_int, c_longlong};
use std::ptr::null_mut;

/// Stores parts of a time in the caller's places, and returns whether it has them.
fn store<const N: usize>(time: In<Time>, places: [Out<u32>; N], parts: impl FnOnce(Time) -> Option<[i64; N]>) -> c_int {
    let Some(parts) = time.copied().and_then(parts) else { return 0 };
    for (place, part) in places.into_iter().zip(parts) {
        write_optional(place, part as u32);
    }
    1
}

/// Splits seconds into hours, minutes and seconds, without a sign.
fn clock(seconds: i64) -> [i64; 3] {
    [seconds / 3600, seconds / 60 % 60, seconds % 60].map(i64::abs)
}

fn time_of_day(time: Time) -> Option<[i64; 3]> {
    Some(clock(time.span().seconds))
}

fn zone(time: Time) -> Option<[i64; 2]> {
    let [hours, minutes, _] = clock(time.moment().map_or(0, |moment| moment.offset().into()));
    Some([hours, minutes])
}

fn calendar_date(time: Time) -> Option<[i64; 3]> {
    let span = time.span();
    let date = time.moment().map(|moment| moment.date());
    let (month, day) = date.map_or((span.months, span.days), |date| (u8::from(date.month()).into(), date.day().into()));
    Some([span.years, month, day])
}

fn week_date(time: Time) -> Option<[i64; 3]> {
    let (year, week, day) = time.moment()?.date().to_iso_week_date();
    Some([year.into(), week.into(), day.number_from_monday().into()])
}

/// Returns whether an object has a value.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_is_defined(time: In<Time>) -> bool {
    !matches!(time.copied(), None | Some(Time::Undefined))
}

/// Returns whether an object has a valid day of the year and time of day.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_check(time: In<Time>) -> bool {
    time.copied().map(Time::span).is_some_and(|span| {
        let days = 365 + i64::from(calendar::is_leap_year(span.years as i32));
        (1..=days).contains(&span.days) && span == span.with_whole_days()
    })
}

/// Returns a text for free(3).
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_as_string(time: In<Time>, flags: c_int) -> *mut c_char {
    malloc_text(&time.copied().unwrap_or(Time::Undefined).text(flags))
}

/// Logs or prints that text.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_log_alias(
    level: c_int,
    file: Text,
    function: Text,
    line: c_int,
    prefix: Text,
    time: In<Time>,
    flags: c_int,
) {
    let Some(logger) = Logger::at(level.max(0), function.get().unwrap_or_default()) else { return };
    let logger = logger.called_from(Some(file.get().unwrap_or_default()), line.cast_unsigned(), 0);

    let prefix = prefix.decoded().map_or_default(|prefix| format!("{prefix}: "));
    logger.write(&(prefix + &time.unwrap_or(&Time::Undefined).text(flags)));
}

/// Compares two times. Null is the earliest.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_compare(one: In<Time>, other: In<Time>) -> c_int {
    one.copied().map(Time::rank).cmp(&other.copied().map(Time::rank)) as c_int
}

/// Stores the time of day.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_get_timeofday(
    time: In<Time>,
    hour: Out<u32>,
    minute: Out<u32>,
    second: Out<u32>,
) -> c_int {
    store(time, [hour, minute, second], time_of_day)
}

/// Stores the offset from UTC. (The reference stores the time of day by mistake.)
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_get_timezone(time: In<Time>, hours: Out<u32>, minutes: Out<u32>) -> c_int {
    store(time, [hours, minutes], zone)
}

/// Stores the date.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_get_gregorian(
    time: In<Time>,
    year: Out<u32>,
    month: Out<u32>,
    day: Out<u32>,
) -> c_int {
    store(time, [year, month, day], calendar_date)
}

/// Stores the year and the number of the day in it.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_get_ordinal(time: In<Time>, year: Out<u32>, day: Out<u32>) -> c_int {
    store(time, [year, day], |time| Some([time.span().years, time.span().days]))
}

/// Stores the date as a week and its day.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_get_isoweek(
    time: In<Time>,
    year: Out<u32>,
    week: Out<u32>,
    day: Out<u32>,
) -> c_int {
    store(time, [year, week, day], week_date)
}

/// Returns the seconds since the year 1.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_get_seconds(time: In<Time>) -> c_longlong {
    time.copied().map_or(0, Time::seconds)
}

/// Returns the seconds since 1970.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_get_seconds_since_epoch(time: In<Time>) -> c_longlong {
    time.copied().map_or(0, |time| time.seconds() - DateTime::SECONDS_BEFORE_EPOCH)
}

/// Returns the day of the week on which a year begins.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_january1_weekday(year: c_int) -> c_int {
    calendar::first_weekday(year).into()
}

/// Returns the number of weeks in a year.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_weeks_in_year(year: c_int) -> c_int {
    calendar::weeks_in_year(year).into()
}

/// Returns the length of a month, or 0. For 3.0, there are no years before 1.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_days_in_month(month: c_int, year: c_int) -> c_int {
    calendar::days_in_month(month, year).filter(|_| year > 0 || !cfg!(pacemaker_3)).unwrap_or(0).into()
}

/// Returns whether a year has 366 days.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_leapyear(year: c_int) -> bool {
    calendar::is_leap_year(year)
}
