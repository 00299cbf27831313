//! Booleans, scores, lengths of time and versions in strings (`util.h`; `strings.h` and `scores.h` of 3.0).

use capi_ffi::pacemaker::malloc_formatted;
use capi_ffi::{Out, Text, entry, log, write_optional};
use core_cib_model::values::{
    format_score, is_infinity, is_minus_infinity, is_true, parse_boolean, parse_interval, parse_millis, to_millis,
};
use glib_sys::gboolean;
use std::ffi::{c_char, c_int, c_longlong, c_uint};
use std::ptr::null_mut;
use std::sync::atomic::{AtomicU8, Ordering};

/// Size of the longest score as a string.
pub(super) const SCORE_SIZE: usize = c"-INFINITY".count_bytes() + 1;

/// Converts an interval to milliseconds. No text is 0. Logs and returns `None` for an invalid one.
fn interval(input: Option<&str>) -> Option<c_uint> {
    let Some(input) = input else { return Some(0) };
    let found = parse_interval(without_sign(input), pacemaker_client::nearest_release()).map(to_millis);
    if found.is_none() {
        log!(Warning, c"crm_parse_interval_spec", "Using 0 instead of '{input}'");
    }
    found
}

/// Removes the plus sign before a length of time, which 3.0 accepts.
fn without_sign(time: &str) -> &str {
    let unsigned =
        time.trim_start().strip_prefix('+').filter(|rest| rest.starts_with(|first: char| first.is_ascii_digit()));
    unsigned.filter(|_| cfg!(pacemaker_3)).unwrap_or(time)
}

/// Compares two versions. Null is the lowest.
fn compare(one: Text, other: Text) -> c_int {
    match (one.decoded(), other.decoded()) {
        (Some(one), Some(other)) => core_xml::compare_versions(&one, &other) as c_int,
        (one, other) => one.is_some().cmp(&other.is_some()) as c_int,
    }
}

/// Formats a string for free(3). Aborts if that fails, because callers do not expect null.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_strdup_printf(format: *const c_char, arguments: ...) -> *mut c_char {
    // SAFETY: the header declares the format and the arguments to be those of printf(3)
    let text = unsafe { malloc_formatted(format, arguments) };
    if text.is_null() {
        std::process::abort();
    }
    text
}

/// Returns whether a text means true.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_is_true(value: Text) -> gboolean {
    value.decoded().is_some_and(|value| is_true(&value)).into()
}

/// Stores the boolean in a text and returns 1, or returns -1.
#[entry(on_panic = -1)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_str_to_boolean(value: Text, result: Out<c_int>) -> c_int {
    let Some(value) = value.decoded().and_then(|value| parse_boolean(&value)) else { return -1 };
    write_optional(result, value.into());
    1
}

/// Converts a length of time to milliseconds, or returns -1.
#[entry(on_panic = -1)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_get_msec(input: Text) -> c_longlong {
    input.decoded().and_then(|input| parse_millis(without_sign(&input))).map_or(-1, |millis| millis.max(-1))
}

/// Converts a text to a score.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn char2score(score: Text) -> c_int {
    let score = score.decoded().unwrap_or_default();
    if cfg!(pacemaker_3) {
        core_cib_model::values::try_parse_score(&score).unwrap_or(0)
    } else {
        core_cib_model::values::parse_score(&score)
    }
}

/// Returns a score as a text that the next call overwrites.
#[entry(on_panic = c"0".as_ptr())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_readable_score(score: c_int) -> *const c_char {
    static BUFFER: [AtomicU8; SCORE_SIZE] = [const { AtomicU8::new(0) }; SCORE_SIZE];
    for (place, byte) in BUFFER.iter().zip(format_score(score).bytes().chain([0])) {
        place.store(byte, Ordering::Relaxed);
    }
    BUFFER.as_ptr().cast()
}

/// Returns whether a text is the highest score.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_str_is_infinity(score: Text) -> bool {
    score.decoded().is_some_and(|score| is_infinity(&score))
}

/// Returns whether a text is the lowest score.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_str_is_minus_infinity(score: Text) -> bool {
    score.decoded().is_some_and(|score| is_minus_infinity(&score))
}

/// Compares two versions. Null is the lowest.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn compare_version(one: Text, other: Text) -> c_int {
    compare(one, other)
}

/// Converts an interval to milliseconds. Sets `errno`, also to 0.
#[cfg(not(pacemaker_3))]
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_parse_interval_spec(input: Text) -> c_uint {
    let found = interval(input.decoded().as_deref());
    nix::errno::Errno::set_raw(if found.is_some() { 0 } else { libc::EINVAL });
    found.unwrap_or(0)
}

/// Adds two scores.
#[cfg(not(pacemaker_3))]
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk__add_scores(one: c_int, other: c_int) -> c_int {
    core_cib_model::values::add_scores(one, other)
}

/// Converts an interval to milliseconds, and stores them.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_parse_interval_spec(input: Text, result: Out<c_uint>) -> c_int {
    let input = input.decoded();
    let found = interval(input.as_deref());
    write_optional(result, found.unwrap_or(0));
    if found.is_some() {
        return 0;
    }

    // A negative time and an invalid duration of ISO 8601 keep the older code.
    let input = input.unwrap_or_default();
    let is_negative = input.trim_start().strip_prefix('-').is_some_and(|rest| rest.starts_with(char::is_numeric));
    let has_newer_code = pacemaker_client::nearest_release().has(core_types::Change::BadIntervalsAreBadInput);
    if has_newer_code && !is_negative && !input.starts_with('P') {
        core_messages::results::RC_BAD_INPUT
    } else {
        libc::EINVAL
    }
}

/// Converts a text to a score, and stores that or the default.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_parse_score(score: Text, result: Out<c_int>, default: c_int) -> c_int {
    let default = default.clamp(-core_cib_model::values::INFINITY, core_cib_model::values::INFINITY);
    let found = score.decoded().map_or(Some(default), |score| core_cib_model::values::try_parse_score(&score));
    write_optional(result, found.unwrap_or(default));
    if found.is_some() { 0 } else { core_messages::results::RC_BAD_INPUT }
}

/// The name under which the public macro `LRMD_SUPPORTS_SCHEMA_XFER` calls [`compare_version`] since 3.0.2.
#[cfg(pacemaker_3)]
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk__compare_versions(one: Text, other: Text) -> c_int {
    compare(one, other)
}
