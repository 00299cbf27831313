//! Reads the parts and the text of a time, and facts of the calendar (`iso8601.h`).

use super::{Time, value};
use capi_ffi::{
    entry,
    pacemaker::{c_text, malloc_text, text},
    set,
};
use core_cib_model::values::{DateTime, calendar};
use std::{
    ffi::{c_char, c_int, c_longlong},
    ptr::null_mut,
};

/// The levels that print a line, and that drop it (`logging.h`).
const LOG_STDOUT: u8 = 254;
const LOG_NEVER: u8 = 255;

#[link(name = "qb")]
unsafe extern "C" {
    fn qb_log_from_external_source(
        function: *const c_char,
        file: *const c_char,
        format: *const c_char,
        level: u8,
        line: u32,
        tags: u32,
        ...
    );
}

/// Stores parts of a time in the caller's places, and returns whether it has them.
///
/// # Safety
/// `time` is null or an object of this library. The places are null or valid.
unsafe fn store<const N: usize>(
    time: *const Time,
    places: [*mut u32; N],
    parts: impl FnOnce(Time) -> Option<[i64; N]>,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    let Some(parts) = unsafe { value(time) }.and_then(parts) else { return 0 };
    for (place, part) in places.into_iter().zip(parts) {
        // SAFETY: the same
        unsafe { set(place, part as u32) };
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
unsafe extern "C-unwind" fn crm_time_is_defined(time: *const Time) -> bool {
    // SAFETY: null or a time
    !matches!(unsafe { value(time) }, None | Some(Time::Undefined))
}

/// Returns whether an object has a valid day of the year and time of day.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_check(time: *const Time) -> bool {
    // SAFETY: null or a time
    unsafe { value(time) }.map(Time::span).is_some_and(|span| {
        let days = 365 + i64::from(calendar::is_leap_year(span.years as i32));
        (1..=days).contains(&span.days) && span == span.with_whole_days()
    })
}

/// Returns a text for free(3).
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_as_string(time: *const Time, flags: c_int) -> *mut c_char {
    // SAFETY: null or a time
    malloc_text(&unsafe { value(time) }.unwrap_or(Time::Undefined).text(flags))
}

/// Logs or prints that text.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_log_alias(
    level: c_int,
    file: *const c_char,
    function: *const c_char,
    line: c_int,
    prefix: *const c_char,
    time: *const Time,
    flags: c_int,
) {
    // SAFETY: null or a string, and null or a time
    let (prefix, time) = unsafe { (text(prefix), value(time).unwrap_or(Time::Undefined)) };
    let words = c_text(&(prefix.map_or_default(|prefix| prefix + ": ") + &time.text(flags)));
    match u8::try_from(level.max(0)).unwrap_or(LOG_NEVER) {
        LOG_NEVER => {}
        // SAFETY: puts(3): a string
        LOG_STDOUT => drop(unsafe { libc::puts(words.as_ptr()) }),
        // SAFETY: strings, and a format that takes one
        level => unsafe {
            qb_log_from_external_source(function, file, c"%s".as_ptr(), level, line.cast_unsigned(), 0, words.as_ptr());
        },
    }
}

/// Compares two times. Null is the earliest.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_compare(one: *const Time, other: *const Time) -> c_int {
    // SAFETY: null or times
    let [one, other] = [one, other].map(|time| unsafe { value(time) }.map(Time::rank));
    one.cmp(&other) as c_int
}

/// Stores the time of day.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_get_timeofday(
    time: *const Time,
    hour: *mut u32,
    minute: *mut u32,
    second: *mut u32,
) -> c_int {
    // SAFETY: null or a time, and null or places for the results
    unsafe { store(time, [hour, minute, second], time_of_day) }
}

/// Stores the offset from UTC. (The reference stores the time of day by mistake.)
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_get_timezone(time: *const Time, hours: *mut u32, minutes: *mut u32) -> c_int {
    // SAFETY: null or a time, and null or places for the results
    unsafe { store(time, [hours, minutes], zone) }
}

/// Stores the date.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_get_gregorian(
    time: *const Time,
    year: *mut u32,
    month: *mut u32,
    day: *mut u32,
) -> c_int {
    // SAFETY: null or a time, and null or places for the results
    unsafe { store(time, [year, month, day], calendar_date) }
}

/// Stores the year and the number of the day in it.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_get_ordinal(time: *const Time, year: *mut u32, day: *mut u32) -> c_int {
    // SAFETY: null or a time, and null or places for the results
    unsafe { store(time, [year, day], |time| Some([time.span().years, time.span().days])) }
}

/// Stores the date as a week and its day.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_get_isoweek(
    time: *const Time,
    year: *mut u32,
    week: *mut u32,
    day: *mut u32,
) -> c_int {
    // SAFETY: null or a time, and null or places for the results
    unsafe { store(time, [year, week, day], week_date) }
}

/// Returns the seconds since the year 1.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_get_seconds(time: *const Time) -> c_longlong {
    // SAFETY: null or a time
    unsafe { value(time) }.map_or(0, Time::seconds)
}

/// Returns the seconds since 1970.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_get_seconds_since_epoch(time: *const Time) -> c_longlong {
    // SAFETY: null or a time
    unsafe { value(time) }.map_or(0, |time| time.seconds() - DateTime::SECONDS_BEFORE_EPOCH)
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
