//! Creates, changes and frees times, durations and periods (`iso8601.h`).

mod read;
mod value;

use super::fail;
use capi_ffi::{
    entry, log,
    pacemaker::{allocate, text},
    set,
};
use core_cib_model::values::{DateTime, Period, Span};
use core_types::{Change, Release};
use nix::errno::Errno;
use std::{
    ffi::{c_char, c_int},
    mem::MaybeUninit,
    ptr::null_mut,
};
use value::Time;

unsafe extern "C" {
    safe fn tzset();
}

/// The release whose durations this library accepts.
const RELEASE: Release = if cfg!(pacemaker_3) { Release::KNOWN[Release::KNOWN.len() - 1] } else { Release::OLDEST };

/// `crm_time_period_t`. It owns its times.
#[repr(C)]
#[derive(Debug)]
pub(crate) struct CPeriod {
    start: *mut Time,
    end: *mut Time,
    duration: *mut Time,
}

/// Moves a value to memory of malloc(3). Returns null if there is none.
fn give<T>(value: T) -> *mut T {
    let place = allocate();
    // SAFETY: null, or new memory of this size
    unsafe { set(place, value) };
    place
}

/// Returns a new object, or null with `EINVAL`.
fn create(time: Option<Time>) -> *mut Time {
    time.map_or_else(|| fail(Errno::EINVAL, null_mut()), give)
}

/// Returns the value of a caller's object.
///
/// # Safety
/// `time` is null or an object of this library.
unsafe fn value(time: *const Time) -> Option<Time> {
    // SAFETY: the caller's contract, passed on
    unsafe { time.as_ref() }.copied()
}

/// Converts seconds since 1970 to the current time zone.
fn local(seconds: libc::time_t) -> DateTime {
    tzset();
    let mut fields = MaybeUninit::uninit();
    // SAFETY: localtime_r(3) returns null, or the structure after it has filled it
    let offset = unsafe { libc::localtime_r(&seconds, fields.as_mut_ptr()).as_ref() }.map(|fields| fields.tm_gmtoff);
    DateTime::from_timestamp(seconds).with_offset(offset.and_then(|offset| offset.try_into().ok()).unwrap_or(0))
}

fn now() -> DateTime {
    // SAFETY: time(2) accepts null
    local(unsafe { libc::time(null_mut()) }).for_release(pacemaker_client::nearest_release())
}

/// Parses a text, and logs it if it is not a valid `kind`.
fn parse<T>(text: &str, kind: &str, parser: impl FnOnce(&str) -> Option<T>) -> Option<T> {
    let found = parser(text);
    if found.is_none() {
        log!(Error, c"parse_date", "'{text}' is not a valid ISO 8601 {kind}");
    }
    found
}

/// Adds a duration to a caller's object.
///
/// # Safety
/// As for [`value`].
unsafe fn lengthen(time: *mut Time, span: Span) {
    // SAFETY: the caller's contract, passed on
    if let Some(time) = unsafe { time.as_mut() } {
        *time = time.plus(span);
    }
}

/// Parses a time. Null is now.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_new(input: *const c_char) -> *mut Time {
    let now = now();
    // SAFETY: null or a string
    let Some(input) = (unsafe { text(input) }) else { return give(Time::Moment(now)) };
    create(parse(&input, "date/time specification", |input| DateTime::parse(input, &now)).map(Time::Moment))
}

/// Creates an object without a value.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_new_undefined() -> *mut Time {
    give(Time::Undefined)
}

/// Parses a duration.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_parse_duration(input: *const c_char) -> *mut Time {
    // SAFETY: null or a string
    let input = unsafe { text(input) }.unwrap_or_default();
    let span = parse(&input, "time duration", |input| Span::parse(input).filter(|span| span.is_valid_in(RELEASE)));
    create(span.map(Time::Duration))
}

/// Copies an object.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_copy_time(source: *const Time) -> *mut Time {
    if source.is_null() && pacemaker_client::nearest_release().has(Change::NullArgumentsFail) {
        return null_mut();
    }
    // SAFETY: null or a time
    give(unsafe { value(source) }.unwrap_or(Time::Undefined))
}

/// Frees an object.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_free(time: *mut Time) {
    // SAFETY: null or from `give`; it owns nothing
    unsafe { libc::free(time.cast()) };
}

/// Parses a period.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_parse_period(input: *const c_char) -> *mut CPeriod {
    // SAFETY: null or a string
    let input = unsafe { text(input) }.unwrap_or_default();
    let read = |input: &str| Period::parse(input, &now()).filter(|period| period.is_valid_in(RELEASE));
    let Some(period) = parse(&input, "time period", read) else {
        return fail(Errno::EINVAL, null_mut());
    };
    give(CPeriod {
        start: give(Time::Moment(period.start)),
        end: give(Time::Moment(period.end)),
        duration: period.span.map_or(null_mut(), |span| give(Time::Duration(span))),
    })
}

/// Frees a period with its times.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_free_period(period: *mut CPeriod) {
    // SAFETY: null or from malloc(3), like its times
    unsafe {
        for time in period.as_ref().into_iter().flat_map(|period| [period.start, period.end, period.duration]) {
            libc::free(time.cast());
        }
        libc::free(period.cast());
    }
}

/// Overwrites an object with another one.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_set(target: *mut Time, source: *const Time) {
    // SAFETY: null or a time
    if let Some(source) = unsafe { value(source) } {
        // SAFETY: the same
        unsafe { set(target, source) };
    }
}

/// Overwrites an object with the local time for seconds since 1970.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_set_timet(target: *mut Time, source: *const libc::time_t) {
    // SAFETY: null or a number
    if let Some(seconds) = unsafe { source.as_ref() } {
        // SAFETY: null or a time
        unsafe { set(target, Time::Moment(local(*seconds))) };
    }
}

/// Creates the sum of a time and a duration.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_add(time: *const Time, duration: *const Time) -> *mut Time {
    // SAFETY: null or times
    create(unsafe { value(time).zip(value(duration)) }.map(|(time, duration)| time.plus(duration.in_utc().span())))
}

/// Creates the time that is a duration before another one.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_subtract(time: *const Time, duration: *const Time) -> *mut Time {
    // SAFETY: null or times
    create(unsafe { value(time).zip(value(duration)) }.map(|(time, duration)| time.plus(-duration.in_utc().span())))
}

/// Creates the duration from `start` to `end`.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_calculate_duration(end: *const Time, start: *const Time) -> *mut Time {
    // SAFETY: null or times
    create(unsafe { value(start).zip(value(end)) }.map(|times| match times {
        (Time::Moment(start), Time::Moment(end)) => Time::Duration(Span::between(start, end)),
        (start, end) => end.in_utc().plus(-start.in_utc().span()),
    }))
}

/// Adds seconds.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_add_seconds(time: *mut Time, count: c_int) {
    // SAFETY: null or a time
    unsafe { lengthen(time, Span { seconds: count.into(), ..Span::default() }) };
}

/// Adds minutes.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_add_minutes(time: *mut Time, count: c_int) {
    // SAFETY: null or a time
    unsafe { lengthen(time, Span { seconds: i64::from(count) * 60, ..Span::default() }) };
}

/// Adds hours.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_add_hours(time: *mut Time, count: c_int) {
    // SAFETY: null or a time
    unsafe { lengthen(time, Span { seconds: i64::from(count) * 3600, ..Span::default() }) };
}

/// Adds days.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_add_days(time: *mut Time, count: c_int) {
    // SAFETY: null or a time
    unsafe { lengthen(time, Span { days: count.into(), ..Span::default() }) };
}

/// Adds weeks.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_add_weeks(time: *mut Time, count: c_int) {
    // SAFETY: null or a time
    unsafe { lengthen(time, Span { days: i64::from(count) * 7, ..Span::default() }) };
}

/// Adds months.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_add_months(time: *mut Time, count: c_int) {
    // SAFETY: null or a time
    unsafe { lengthen(time, Span { months: count.into(), ..Span::default() }) };
}

/// Adds years.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_add_years(time: *mut Time, count: c_int) {
    // SAFETY: null or a time
    unsafe { lengthen(time, Span { years: count.into(), ..Span::default() }) };
}
