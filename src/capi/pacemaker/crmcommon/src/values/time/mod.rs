//! Creates, changes and frees times, durations and periods (`iso8601.h`).

mod read;
mod value;

use super::fail;
use capi_ffi::pacemaker::{Owned, hand_over};
use capi_ffi::{In, InOut, Text, entry, log};
use core_cib_model::values::{DateTime, Period, Span};
use core_types::{Change, Release};
use nix::errno::Errno;
use std::cell::Cell;
use std::ffi::c_int;
use std::mem::MaybeUninit;
use std::ptr::null_mut;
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
    start: Option<Owned<Time>>,
    end: Option<Owned<Time>>,
    duration: Option<Owned<Time>>,
}

/// Returns a new object, or null with `EINVAL`.
fn create(time: Option<Time>) -> *mut Time {
    time.map_or_else(|| fail(Errno::EINVAL, null_mut()), hand_over)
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
fn lengthen(time: InOut<Time>, span: Span) {
    if let Some(time) = time {
        *time = time.plus(span);
    }
}

/// Parses a time. Null is now.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_new(input: Text) -> *mut Time {
    let now = now();
    let Some(input) = input.decoded() else { return hand_over(Time::Moment(now)) };
    create(parse(&input, "date/time specification", |input| DateTime::parse(input, &now)).map(Time::Moment))
}

/// Creates an object without a value.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_new_undefined() -> *mut Time {
    hand_over(Time::Undefined)
}

/// Parses a duration.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_parse_duration(input: Text) -> *mut Time {
    let input = input.decoded().unwrap_or_default();
    let span = parse(&input, "time duration", |input| Span::parse(input).filter(|span| span.is_valid_in(RELEASE)));
    create(span.map(Time::Duration))
}

/// Copies an object.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_copy_time(source: In<Time>) -> *mut Time {
    if source.is_none() && pacemaker_client::nearest_release().has(Change::NullArgumentsFail) {
        return null_mut();
    }
    hand_over(source.copied().unwrap_or(Time::Undefined))
}

/// Frees an object.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_free(time: Option<Owned<Time>>) {
    drop(time);
}

/// Parses a period.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_parse_period(input: Text) -> *mut CPeriod {
    let input = input.decoded().unwrap_or_default();
    let read = |input: &str| Period::parse(input, &now()).filter(|period| period.is_valid_in(RELEASE));
    let Some(period) = parse(&input, "time period", read) else {
        return fail(Errno::EINVAL, null_mut());
    };
    hand_over(CPeriod {
        start: Owned::new(Time::Moment(period.start)),
        end: Owned::new(Time::Moment(period.end)),
        duration: period.span.and_then(|span| Owned::new(Time::Duration(span))),
    })
}

/// Frees a period with its times.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_free_period(period: Option<Owned<CPeriod>>) {
    drop(period);
}

/// Overwrites an object with another one, which may be the same.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_set(target: In<Cell<Time>>, source: In<Cell<Time>>) {
    if let (Some(target), Some(source)) = (target, source) {
        target.set(source.get());
    }
}

/// Overwrites an object with the local time for seconds since 1970.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_set_timet(target: InOut<Time>, source: In<libc::time_t>) {
    if let (Some(target), Some(seconds)) = (target, source) {
        *target = Time::Moment(local(*seconds));
    }
}

/// Creates the sum of a time and a duration.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_add(time: In<Time>, duration: In<Time>) -> *mut Time {
    create(time.zip(duration).map(|(time, duration)| time.plus(duration.in_utc().span())))
}

/// Creates the time that is a duration before another one.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_subtract(time: In<Time>, duration: In<Time>) -> *mut Time {
    create(time.zip(duration).map(|(time, duration)| time.plus(-duration.in_utc().span())))
}

/// Creates the duration from `start` to `end`.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_calculate_duration(end: In<Time>, start: In<Time>) -> *mut Time {
    create(start.copied().zip(end.copied()).map(|times| match times {
        (Time::Moment(start), Time::Moment(end)) => Time::Duration(Span::between(start, end)),
        (start, end) => end.in_utc().plus(-start.in_utc().span()),
    }))
}

/// Adds seconds.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_add_seconds(time: InOut<Time>, count: c_int) {
    lengthen(time, Span { seconds: count.into(), ..Span::default() });
}

/// Adds minutes.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_add_minutes(time: InOut<Time>, count: c_int) {
    lengthen(time, Span { seconds: i64::from(count) * 60, ..Span::default() });
}

/// Adds hours.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_add_hours(time: InOut<Time>, count: c_int) {
    lengthen(time, Span { seconds: i64::from(count) * 3600, ..Span::default() });
}

/// Adds days.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_add_days(time: InOut<Time>, count: c_int) {
    lengthen(time, Span { days: count.into(), ..Span::default() });
}

/// Adds weeks.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_add_weeks(time: InOut<Time>, count: c_int) {
    lengthen(time, Span { days: i64::from(count) * 7, ..Span::default() });
}

/// Adds months.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_add_months(time: InOut<Time>, count: c_int) {
    lengthen(time, Span { months: count.into(), ..Span::default() });
}

/// Adds years.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_time_add_years(time: InOut<Time>, count: c_int) {
    lengthen(time, Span { years: count.into(), ..Span::default() });
}
