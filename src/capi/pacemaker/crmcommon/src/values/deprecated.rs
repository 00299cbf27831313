//! Functions for strings, numbers and tables that 3.0 has dropped (`util_compat.h`).

use super::{fail, strings::SCORE_SIZE};
use capi_ffi::{
    c_callback, c_str, entry, log,
    pacemaker::{copy, malloc_text, results, text},
    set,
};
use core_cib_model::values::{compare_names, format_score, hash_name};
use core_types::{leading_digits, text::to_bytes};
use glib_sys::{GHashTable, gboolean, gconstpointer, gpointer};
use nix::errno::Errno;
use std::{
    ffi::{OsStr, c_char, c_int, c_longlong, c_uint},
    fs::DirBuilder,
    os::unix::{ffi::OsStrExt, fs::DirBuilderExt},
    ptr::null_mut,
};

/// Returns whether two strings are equal without regard to case, or both null.
///
/// # Safety
/// Both are null or strings.
unsafe fn is_same_word(one: *const c_char, other: *const c_char) -> bool {
    // SAFETY: the caller's contract, passed on
    match unsafe { (c_str(one), c_str(other)) } {
        (Ok(one), Ok(other)) => one.eq_ignore_ascii_case(other),
        (one, other) => one == other,
    }
}

/// Converts a text to a number; -1 without one. Sets `errno`, also to 0.
fn parse_number(text: Option<&str>) -> c_longlong {
    let Some((digits, _)) = text.and_then(leading_digits) else { return fail(Errno::EINVAL, -1) };
    Errno::clear();
    let limit = if digits.starts_with('-') { c_longlong::MIN } else { c_longlong::MAX };
    digits.parse().unwrap_or_else(|_| fail(Errno::EOVERFLOW, limit))
}

/// Writes as much of a text as fits into a buffer, with a NUL. Returns the buffer.
///
/// # Safety
/// `buffer` is null or has `size` bytes.
unsafe fn fill(buffer: *mut c_char, size: usize, text: &str) -> *mut c_char {
    if let Some(room) = size.checked_sub(1).filter(|_| !buffer.is_null()) {
        let length = text.len().min(room);
        // SAFETY: less than `size` bytes, and one more
        unsafe {
            buffer.copy_from_nonoverlapping(text.as_ptr().cast(), length);
            buffer.add(length).write(0);
        }
    }
    buffer
}

/// Inserts copies of a key and a value into a table, unless the value is null.
unsafe extern "C" fn insert_copies(key: gpointer, value: gpointer, table: gpointer) {
    if value.is_null() {
        return;
    }
    // SAFETY: crm_str_table_dup() passes the entries of a table of strings, and a new table that frees its own
    unsafe { glib_sys::g_hash_table_replace(table.cast(), copy(key.cast()).cast(), copy(value.cast()).cast()) };
}

/// Returns whether two strings are equal.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_str_eq(one: *const c_char, other: *const c_char, has_case: gboolean) -> gboolean {
    // SAFETY: null or strings
    unsafe { if has_case == 0 { is_same_word(one, other) } else { c_str(one) == c_str(other) } }.into()
}

/// Returns whether two strings differ in more than case.
#[entry(on_panic = 1)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn safe_str_neq(one: *const c_char, other: *const c_char) -> gboolean {
    // SAFETY: null or strings
    (!unsafe { is_same_word(one, other) }).into()
}

/// Returns whether two keys are equal without regard to case.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_strcase_equal(one: gconstpointer, other: gconstpointer) -> gboolean {
    // SAFETY: null or strings
    unsafe { is_same_word(one.cast(), other.cast()) }.into()
}

/// Returns the hash of a string.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn g_str_hash_traditional(key: gconstpointer) -> c_uint {
    // SAFETY: null or a string
    hash_name(unsafe { c_str(key.cast()) }.unwrap_or_default().iter().copied())
}

/// Returns the hash of a string in lower case.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_strcase_hash(key: gconstpointer) -> c_uint {
    // SAFETY: null or a string
    hash_name(unsafe { c_str(key.cast()) }.unwrap_or_default().iter().map(u8::to_ascii_lowercase))
}

/// Copies a table of strings.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_str_table_dup(old: *mut GHashTable) -> *mut GHashTable {
    if old.is_null() {
        return null_mut();
    }
    let hash = c_callback!(g_str_hash_traditional, fn(gconstpointer) -> c_uint);
    // SAFETY: functions for strings from malloc(3), and a table of strings
    unsafe {
        let new = glib_sys::g_hash_table_new_full(
            Some(hash),
            Some(glib_sys::g_str_equal),
            Some(libc::free),
            Some(libc::free),
        );
        glib_sys::g_hash_table_foreach(old, Some(insert_copies), new.cast());
        new
    }
}

/// Compares names, and the numbers in them by value.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_numeric_strcasecmp(one: *const c_char, other: *const c_char) -> c_int {
    // SAFETY: null or strings
    let [one, other] = [one, other].map(|name| unsafe { text(name) }.unwrap_or_default());
    compare_names(&one, &other) as c_int
}

/// Removes the newlines at the end of a string.
#[entry(on_panic = line)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_strip_trailing_newline(line: *mut c_char) -> *mut c_char {
    // SAFETY: null or a string
    let bytes = unsafe { c_str(line) }.unwrap_or_default();
    let (length, newlines) = (bytes.len(), bytes.iter().rev().take_while(|byte| **byte == b'\n').count());
    if newlines > 0 {
        // SAFETY: a byte of the string, which the caller allows to change
        unsafe { line.add(length - newlines).write(0) };
    }
    line
}

/// Converts a text, or else the default, to a number.
#[entry(on_panic = -1)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_parse_ll(value: *const c_char, default: *const c_char) -> c_longlong {
    // SAFETY: null or strings
    parse_number(unsafe { text(value).or_else(|| text(default)) }.as_deref())
}

/// Does the same within the limits of `int`.
#[entry(on_panic = -1)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_parse_int(value: *const c_char, default: *const c_char) -> c_int {
    // SAFETY: null or strings
    let number = unsafe { crm_parse_ll(value, default) };
    c_int::try_from(number).unwrap_or_else(|_| fail(Errno::ERANGE, if number < 0 { c_int::MIN } else { c_int::MAX }))
}

/// Writes a number into a buffer.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_itoa_stack(number: c_int, buffer: *mut c_char, size: usize) -> *mut c_char {
    // SAFETY: null, or a buffer of this size
    unsafe { fill(buffer, size, &number.to_string()) }
}

/// Returns a score as a string for free(3).
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn score2char(score: c_int) -> *mut c_char {
    malloc_text(&format_score(score))
}

/// Writes a score into a buffer that has room for any score.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn score2char_stack(score: c_int, buffer: *mut c_char, size: usize) -> *mut c_char {
    // SAFETY: null, or a buffer of this size
    if size < SCORE_SIZE { null_mut() } else { unsafe { fill(buffer, size, &format_score(score)) } }
}

/// Splits `NAME=VALUE` into strings for free(3), and returns their number. The value ends with its line.
#[entry(on_panic = -results::ERR_BAD_PAIR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_scan_nvpair(
    input: *const c_char,
    name: *mut *mut c_char,
    value: *mut *mut c_char,
) -> c_int {
    // SAFETY: null or a string
    let input = unsafe { text(input) }.unwrap_or_default();
    let (before, after) = input.split_once('=').unwrap_or((&input, ""));
    let parts = [before, after.split('\n').next().unwrap_or_default()];
    let count = parts.iter().take_while(|part| !part.is_empty()).count();
    for (index, place) in [name, value].into_iter().enumerate().filter(|(_, place)| !place.is_null()) {
        // SAFETY: a place for the result
        unsafe { set(place, if index < count { malloc_text(parts[index]) } else { null_mut() }) };
    }
    if count == 0 { -results::ERR_BAD_PAIR } else { count as c_int }
}

/// Returns `NAME="VALUE"` for free(3).
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_format_nvpair(
    name: *const c_char,
    value: *const c_char,
    units: *const c_char,
) -> *mut c_char {
    // SAFETY: null or strings
    let [name, value, units] = [name, value, units].map(|part| unsafe { text(part) }.unwrap_or_default());
    malloc_text(&format!("{name}=\"{value}{units}\""))
}

/// Does the same with a local time as the value.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_format_named_time(name: *const c_char, time: libc::time_t) -> *mut c_char {
    // SAFETY: null or a string
    let name = unsafe { text(name) }.unwrap_or_default();
    malloc_text(&format!("{name}=\"{}\"", sys_os::text_of_time(time)))
}

/// Creates a directory with its parents.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_build_path(path: *const c_char, mode: libc::mode_t) {
    // SAFETY: null or a string
    let path = unsafe { text(path) }.unwrap_or_default();
    if let Err(error) = DirBuilder::new().recursive(true).mode(mode).create(OsStr::from_bytes(&to_bytes(&path))) {
        let reason = results::describe(error.raw_os_error().unwrap_or(libc::EINVAL));
        log!(Error, c"crm_build_path", "Could not create directory '{path}': {reason}");
    }
}
