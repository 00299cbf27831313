//! Functions for strings, numbers and tables that 3.0 has dropped (`util_compat.h`).

use super::fail;
use super::strings::SCORE_SIZE;
use capi_ffi::pacemaker::{Table, malloc_text, results};
use capi_ffi::{Out, Text, c_callback, entry, log, write_with};
use core_cib_model::values::{compare_names, format_score, hash_name};
use core_types::leading_digits;
use core_types::text::to_bytes;
use glib_sys::{GHashTable, g_hash_table_new_full, g_str_equal, gboolean, gconstpointer};
use nix::errno::Errno;
use std::ffi::{OsStr, c_char, c_int, c_longlong, c_uint};
use std::fs::DirBuilder;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::DirBuilderExt;
use std::ptr::null_mut;

/// Returns whether two strings are equal without regard to case, or both null.
fn is_same_word(one: Text, other: Text) -> bool {
    match (one.get(), other.get()) {
        (Some(one), Some(other)) => one.to_bytes().eq_ignore_ascii_case(other.to_bytes()),
        (one, other) => one == other,
    }
}

/// Converts a text, or else the default, to a number; -1 without one. Sets `errno`, also to 0.
fn parse_number(text: Text, default: Text) -> c_longlong {
    let text = text.decoded().or_else(|| default.decoded());
    let Some((digits, _)) = text.as_deref().and_then(leading_digits) else { return fail(Errno::EINVAL, -1) };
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
        // SAFETY: the buffer has `size` bytes, and `length` is less
        unsafe {
            buffer.copy_from_nonoverlapping(text.as_ptr().cast(), length);
            buffer.add(length).write(0);
        }
    }
    buffer
}

/// Returns whether two strings are equal.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_str_eq(one: Text, other: Text, has_case: gboolean) -> gboolean {
    if has_case == 0 { is_same_word(one, other) } else { one.get() == other.get() }.into()
}

/// Returns whether two strings differ in more than case.
#[entry(on_panic = 1)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn safe_str_neq(one: Text, other: Text) -> gboolean {
    (!is_same_word(one, other)).into()
}

/// Returns whether two keys are equal without regard to case.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_strcase_equal(one: Text, other: Text) -> gboolean {
    is_same_word(one, other).into()
}

/// Returns the hash of a string.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn g_str_hash_traditional(key: gconstpointer) -> c_uint {
    // SAFETY: a `GHashFunc` gets a key of its table, and this one is for strings
    let key = unsafe { Text::from_ptr(key.cast()) };
    hash_name(key.get().unwrap_or_default().to_bytes().iter().copied())
}

/// Returns the hash of a string in lower case.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_strcase_hash(key: Text) -> c_uint {
    hash_name(key.get().unwrap_or_default().to_bytes().iter().map(u8::to_ascii_lowercase))
}

/// Copies a table of strings.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_str_table_dup(old: Table) -> *mut GHashTable {
    if old.is_null() {
        return null_mut();
    }

    let hash = c_callback!(g_str_hash_traditional, fn(gconstpointer) -> c_uint);
    // SAFETY: g_hash_table_new_full(): these functions make a table of strings that frees them with free(3)
    let new = unsafe {
        Table::from_ptr(g_hash_table_new_full(Some(hash), Some(g_str_equal), Some(libc::free), Some(libc::free)))
    };

    for (key, value) in old.entries() {
        if value.is_some() {
            new.insert(&key, value.as_deref().into());
        }
    }
    new.as_ptr()
}

/// Compares names, and the numbers in them by value.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_numeric_strcasecmp(one: Text, other: Text) -> c_int {
    let [one, other] = [one, other].map(|name| name.decoded().unwrap_or_default());
    compare_names(&one, &other) as c_int
}

/// Removes the newlines at the end of a string.
#[entry(on_panic = line)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_strip_trailing_newline(line: *mut c_char) -> *mut c_char {
    // SAFETY: util_compat.h: null or a string, which is last read before it changes
    let bytes = unsafe { Text::from_ptr(line) }.get().unwrap_or_default().to_bytes();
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
unsafe extern "C-unwind" fn crm_parse_ll(value: Text, default: Text) -> c_longlong {
    parse_number(value, default)
}

/// Does the same within the limits of `int`.
#[entry(on_panic = -1)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_parse_int(value: Text, default: Text) -> c_int {
    let number = parse_number(value, default);
    c_int::try_from(number).unwrap_or_else(|_| fail(Errno::ERANGE, if number < 0 { c_int::MIN } else { c_int::MAX }))
}

/// Writes a number into a buffer.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_itoa_stack(number: c_int, buffer: *mut c_char, size: usize) -> *mut c_char {
    // SAFETY: util_compat.h: `size` is the size of the buffer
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
    // SAFETY: util_compat.h: `size` is the size of the buffer
    if size < SCORE_SIZE { null_mut() } else { unsafe { fill(buffer, size, &format_score(score)) } }
}

/// Splits `NAME=VALUE` into strings for free(3), and returns their number. The value ends with its line.
#[entry(on_panic = -results::ERR_BAD_PAIR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_scan_nvpair(input: Text, name: Out<*mut c_char>, value: Out<*mut c_char>) -> c_int {
    let input = input.decoded().unwrap_or_default();
    let (before, after) = input.split_once('=').unwrap_or((&input, ""));
    let parts = [before, after.split('\n').next().unwrap_or_default()];
    let count = parts.iter().take_while(|part| !part.is_empty()).count();
    for (index, place) in [name, value].into_iter().enumerate() {
        write_with(place, || if index < count { malloc_text(parts[index]) } else { null_mut() });
    }
    if count == 0 { -results::ERR_BAD_PAIR } else { count as c_int }
}

/// Returns `NAME="VALUE"` for free(3).
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_format_nvpair(name: Text, value: Text, units: Text) -> *mut c_char {
    let [name, value, units] = [name, value, units].map(|part| part.decoded().unwrap_or_default());
    malloc_text(&format!("{name}=\"{value}{units}\""))
}

/// Does the same with a local time as the value.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_format_named_time(name: Text, time: libc::time_t) -> *mut c_char {
    let name = name.decoded().unwrap_or_default();
    malloc_text(&format!("{name}=\"{}\"", sys_os::text_of_time(time)))
}

/// Creates a directory with its parents.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_build_path(path: Text, mode: libc::mode_t) {
    let path = path.decoded().unwrap_or_default();
    if let Err(error) = DirBuilder::new().recursive(true).mode(mode).create(OsStr::from_bytes(&to_bytes(&path))) {
        let reason = results::describe(error.raw_os_error().unwrap_or(libc::EINVAL));
        log!(Error, c"crm_build_path", "Could not create directory '{path}': {reason}");
    }
}
