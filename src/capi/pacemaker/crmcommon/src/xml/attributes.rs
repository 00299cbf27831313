//! Reads and writes attributes, also as numbers and times.

use super::{Text, decode};
use capi_ffi::pacemaker::{c_text, copy, entry, formatted, log, results};
use capi_ffi::{In, Out};
use core_xml::sanitize_id;
use libc::{time_t, timeval};
use std::{
    ffi::{CStr, c_char, c_int, c_longlong, c_uint},
    num::IntErrorKind,
    ptr::{null, null_mut},
};
use sys_xml::live::Node;

/// Why an attribute is no number.
#[derive(Clone, Copy, Debug)]
enum NoNumber {
    Missing,
    NoDigits,
    /// It needs more than 64 bits. This is the nearest number that does not.
    Clipped(i64),
}

impl NoNumber {
    /// Returns what `crm_element_value_ll()` stores nevertheless.
    fn substitute(self) -> Option<i64> {
        match self {
            NoNumber::Missing => None,
            NoNumber::Clipped(nearest) if cfg!(pacemaker_3) => Some(nearest),
            NoNumber::NoDigits | NoNumber::Clipped(_) => Some(-1),
        }
    }

    /// Returns the result of `crm_element_value_timeval()`.
    fn code(self) -> c_int {
        -match (self, cfg!(pacemaker_3)) {
            (NoNumber::Missing, _) => 0,
            (NoNumber::NoDigits, false) => libc::EINVAL,
            (NoNumber::NoDigits, true) => results::RC_BAD_INPUT,
            (NoNumber::Clipped(_), false) => libc::EOVERFLOW,
            (NoNumber::Clipped(_), true) => libc::ERANGE,
        }
    }
}

/// Reads the decimal number at the start of an attribute. Logs a warning if the attribute has none.
fn number(node: Option<Node>, name: Text) -> Result<i64, NoNumber> {
    let (name, value) = name.get().and_then(|name| Some((name, node?.value(name)?))).ok_or(NoNumber::Missing)?;
    let value = decode(&value);
    core_xml::leading_integer(&value).parse().map_err(|error: std::num::ParseIntError| {
        log!(Warning, c"crm_element_value_ll", "Could not parse {}='{value}' as an integer: {error}", decode(name));
        match error.kind() {
            IntErrorKind::PosOverflow => NoNumber::Clipped(i64::MAX),
            IntErrorKind::NegOverflow => NoNumber::Clipped(i64::MIN),
            _ => NoNumber::NoDigits,
        }
    })
}

/// Stores a number that has been read, or else `substitute`. Returns 0 for the former and -1 for the latter.
fn store<T: TryFrom<i64>>(place: Out<T>, read: Result<i64, NoNumber>, substitute: Option<T>) -> c_int {
    let Some(place) = place else { return -1 };
    let read = read.ok().and_then(|number| T::try_from(number).ok());
    let code = if read.is_some() { 0 } else { -1 };
    if let Some(number) = read.or(substitute) {
        place.write(number);
    }
    code
}

/// Sets an attribute if nothing is null. Returns the stored value.
fn add(node: Option<Node>, name: Text, value: Option<&CStr>) -> *const c_char {
    match (node, name.get(), value) {
        (Some(node), Some(name), Some(value)) => node.set(name, value),
        _ => null(),
    }
}

fn add_number(node: Option<Node>, name: Text, number: impl Into<i64>) -> *const c_char {
    add(node, name, Some(&c_text(&number.into().to_string())))
}

fn value(node: Option<Node>, name: Text) -> *const c_char {
    node.zip(name.get()).map_or(null(), |(node, name)| node.value_ptr(name))
}

/// Sets an attribute. Returns the stored value, or null if an argument is null.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_xml_add(node: Option<Node>, name: Text, value: Text) -> *const c_char {
    add(node, name, value.get())
}

/// Sets an attribute, or removes it if the value is null.
#[cfg(not(pacemaker_3))]
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_xml_replace(node: Option<Node>, name: Text, value: Text) -> *const c_char {
    let Some((node, name)) = node.zip(name.get().filter(|name| !name.is_empty())) else { return null() };
    if !node.check_change() {
        return null();
    }

    let Some(value) = value.get() else {
        node.unset(name);
        return null();
    };
    node.set(name, value)
}

/// Removes an attribute.
#[cfg(not(pacemaker_3))]
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_remove_prop(node: Option<Node>, name: Text) {
    if let Some((node, name)) = node.zip(name.get()) {
        node.unset(name);
    }
}

/// Sets an attribute to a number.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_xml_add_int(node: Option<Node>, name: Text, value: c_int) -> *const c_char {
    add_number(node, name, value)
}

/// Sets an attribute to a long number.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_xml_add_ll(node: Option<Node>, name: Text, value: c_longlong) -> *const c_char {
    add_number(node, name, value)
}

/// Sets an attribute to a number of milliseconds.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_xml_add_ms(node: Option<Node>, name: Text, value: c_uint) -> *const c_char {
    add_number(node, name, value)
}

/// Stores a time in two attributes. Returns the stored seconds.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_xml_add_timeval(
    node: Option<Node>,
    seconds: Text,
    microseconds: Text,
    time: In<timeval>,
) -> *const c_char {
    let Some(time) = time else { return null() };
    if !add_number(node, seconds, time.tv_sec).is_null() {
        add_number(node, microseconds, time.tv_usec);
    }
    value(node, seconds)
}

/// Returns an attribute's value, or null.
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn crm_element_value(node: Option<Node>, name: Text) -> *const c_char {
    value(node, name)
}

/// Copies an attribute to another element, and returns its value. Before 3.0.2, upstream's header defines this function.
#[cfg(pacemaker_3)]
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_copy_xml_element(from: Option<Node>, to: Option<Node>, name: Text) -> *const c_char {
    let found = from.zip(name.get()).and_then(|(from, name)| from.value(name));
    add(to, name, found.as_deref());
    value(from, name)
}

/// Returns a copy of an attribute's value for free(3), or null.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_element_value_copy(node: Option<Node>, name: Text) -> *mut c_char {
    // SAFETY: null or a string
    unsafe { copy(value(node, name)) }
}

/// Reads a number. An invalid one is stored as -1.
#[entry(on_panic = -1)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_element_value_int(node: Option<Node>, name: Text, place: Out<c_int>) -> c_int {
    let read = number(node, name);
    store(place, read, (!matches!(read, Err(NoNumber::Missing))).then_some(-1))
}

/// Reads a long number.
#[entry(on_panic = -1)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_element_value_ll(node: Option<Node>, name: Text, place: Out<c_longlong>) -> c_int {
    let read = number(node, name);
    store(place, read, read.err().and_then(NoNumber::substitute))
}

/// Reads a number of milliseconds. A missing attribute counts as 0, and an invalid one is stored as 0.
#[entry(on_panic = -1)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_element_value_ms(node: Option<Node>, name: Text, place: Out<c_uint>) -> c_int {
    let read = number(node, name);
    store(place, if matches!(read, Err(NoNumber::Missing)) { Ok(0) } else { read }, Some(0))
}

/// Reads a time in seconds. Stores nothing for an invalid one.
#[entry(on_panic = -1)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_element_value_epoch(node: Option<Node>, name: Text, place: Out<time_t>) -> c_int {
    store(place, number(node, name), None)
}

/// Reads a time from two attributes. The parts from the first missing or invalid one on are 0.
#[entry(on_panic = -libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_element_value_timeval(
    node: Option<Node>,
    seconds: Text,
    microseconds: Text,
    place: Out<timeval>,
) -> c_int {
    let Some(place) = place else { return -libc::EINVAL };
    let time = place.write(timeval { tv_sec: 0, tv_usec: 0 });
    for (part, name) in [(&mut time.tv_sec, seconds), (&mut time.tv_usec, microseconds)] {
        match number(node, name) {
            Ok(number) => *part = number,
            Err(error) => return error.code(),
        }
    }
    0
}

/// Replaces the characters that ids cannot contain, in place.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_xml_sanitize_id(id: *mut c_char) {
    // SAFETY: null or a writable string, by the header's contract. Its text is no longer borrowed when it is overwritten.
    unsafe {
        let Some(old) = Text::from_ptr(id).to_c_string() else { return };
        let clean = c_text(&sanitize_id(&decode(&old)));
        id.copy_from_nonoverlapping(clean.as_ptr(), old.count_bytes().min(clean.count_bytes()));
    }
}

/// Sets an element's id from a format.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_xml_set_id(node: Option<Node>, format: *const c_char, arguments: ...) {
    // SAFETY: as for printf(3), by the header's contract
    let Some(id) = (unsafe { formatted(format, arguments) }) else { return };
    add(node, c"id".into(), Some(&c_text(&sanitize_id(&decode(&id)))));
}
