//! Reads and writes attributes of nodes and of the cluster: names and values in sets of the CIB.
//!
//! Counterpart: `lib/cib/cib_attrs.c` (2.1.5).

use crate::convert::{EINVAL, c_text, malloc_text, set_with, text, to_c_node};
use crate::requests::cib_internal_op;
use crate::types::Cib;
use capi_ffi::pacemaker::{Output, OutputObject, entry, results};
use core_cib::attribute::{AttributeError, Location, Node, Store};
use core_messages::{
    cib::{CallOptions, Command},
    results::Code,
};
use core_xml::Document;
use glib_sys::{GFALSE, gboolean};
use std::ffi::{CStr, c_char, c_int};
use std::ptr::{null, null_mut};
use sys_xml::node::{self, XmlNode};

/// Standard code for invalid arguments.
const INVALID: c_int = libc::EINVAL;

/// A caller's connection, and the destination of its messages.
pub(crate) struct Caller {
    cib: *mut Cib,
    output: Output,
}

impl Store for Caller {
    /// Only a request with an XPath has an output.
    fn perform(&mut self, command: Command) -> Result<Option<Document>, Code> {
        let texts = [Some(command.operation), command.section, command.user].map(|text| text.as_deref().map(c_text));
        let [operation, section, user] = texts.each_ref().map(|text| text.as_deref().map_or(null(), CStr::as_ptr));
        let data = command.data.as_ref().map_or(null_mut(), to_c_node);
        let mut answer = null_mut();
        let output = if command.options.contains(CallOptions::XPATH) { &raw mut answer } else { null_mut() };
        let options = command.options.bits().cast_signed();
        // SAFETY: the contract of `Caller::new`; strings and a pointer that outlive the call; this function owns both nodes
        unsafe {
            let code = cib_internal_op(self.cib, operation, null(), section, data, output, options, user);
            let found = node::read(answer);
            node::free(data);
            node::free(answer);
            if code < 0 { Err(Code::new(code)) } else { Ok(found) }
        }
    }
}

impl Caller {
    /// # Safety
    /// While the result lives, `cib` is null or of this library, and an output object is null or live.
    pub(crate) unsafe fn new(cib: *mut Cib, output: Output) -> Caller {
        Caller { cib, output }
    }

    fn inform(&self, function: &CStr, line: &str) {
        // SAFETY: the contract of `Caller::new`
        unsafe { self.output.info(function, line) };
    }

    /// Writes an error's lines for the user, and returns its standard code.
    fn report(&self, error: &AttributeError) -> c_int {
        match error {
            AttributeError::Ambiguous(lines) => lines.iter().for_each(|line| self.inform(c"handle_multiples", line)),
            // SAFETY: the contract of `Caller::new`
            AttributeError::Refused(_, line) => unsafe { self.output.error(c"cib__update_node_attr", line) },
            AttributeError::Other(_) => {}
        }
        error.code().standard()
    }

    /// Sets an attribute. Returns a standard code.
    pub(crate) fn update(
        mut self,
        mut at: Location,
        value: &str,
        node_type: Option<&str>,
        options: CallOptions,
    ) -> c_int {
        if let Some(node) = &mut at.node {
            node.is_remote = node_type.is_some_and(|kind| kind.eq_ignore_ascii_case("remote"));
        }
        let done = at.update(&mut self, value, options, pacemaker_client::nearest_release());
        done.map_or_else(|error| self.report(&error), |()| 0)
    }

    /// Deletes an attribute. Returns a standard code. Several matches are only listed, which counts as success.
    fn delete(mut self, at: &Location, value: Option<&str>, options: CallOptions) -> c_int {
        match at.delete(&mut self, value, options) {
            Ok(line) => self.inform(c"cib__delete_node_attr", &line),
            Err(error @ AttributeError::Ambiguous(_)) => _ = self.report(&error),
            Err(error) => return self.report(&error),
        }
        0
    }
}

/// Reads a C function's arguments. Returns `None` without a section.
///
/// # Safety
/// All are null or strings.
unsafe fn read_location(section: *const c_char, others: [*const c_char; 6]) -> Option<Location> {
    // SAFETY: null or strings, by the caller's contract
    let (section, [node, set_type, set, id, name, user]) = unsafe { (text(section)?, others.map(|other| text(other))) };
    Some(Location { section, node: node.map(|id| Node { id, is_remote: false }), set_type, set, id, name, user })
}

/// Returns the destination of messages that a C caller's `to_console` argument selects.
fn console_or_log(console: gboolean) -> Output {
    if console == GFALSE { Output::Log } else { Output::Console }
}

/// Converts a C caller's `enum cib_call_options`. Unknown bits are kept.
fn call_options(options: c_int) -> CallOptions {
    CallOptions::from_bits_retain(options.cast_unsigned())
}

/// Sets an attribute, and creates it if necessary. Returns a standard code.
///
/// # Safety
/// `cib` is null or of this library. `out` is null or a live object. The texts are null or strings.
#[entry(on_panic = INVALID, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib__update_node_attr(
    out: *mut OutputObject,
    cib: *mut Cib,
    options: c_int,
    section: *const c_char,
    node: *const c_char,
    set_type: *const c_char,
    set: *const c_char,
    id: *const c_char,
    name: *const c_char,
    value: *const c_char,
    user: *const c_char,
    node_type: *const c_char,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe {
        let (Some(at), Some(value)) = (read_location(section, [node, set_type, set, id, name, user]), text(value))
        else {
            return INVALID;
        };
        Caller::new(cib, Output::Object(out)).update(at, &value, text(node_type).as_deref(), call_options(options))
    }
}

/// Finds attributes. Returns a standard code.
///
/// # Safety
/// As `cib__update_node_attr()`; `result` is null or valid for a write.
#[entry(on_panic = INVALID, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib__get_node_attrs(
    _out: *mut OutputObject,
    cib: *mut Cib,
    section: *const c_char,
    node: *const c_char,
    set_type: *const c_char,
    set: *const c_char,
    id: *const c_char,
    name: *const c_char,
    user: *const c_char,
    result: *mut *mut XmlNode,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe {
        capi_ffi::set(result, null_mut());
        let Some(at) = read_location(section, [node, set_type, set, id, name, user]) else { return INVALID };
        let found = at.query(&mut Caller::new(cib, Output::Log));
        found.map(|found| set_with(result, || to_c_node(&found))).map_or_else(Code::standard, |()| 0)
    }
}

/// Deletes an attribute. Returns a standard code.
///
/// # Safety
/// As `cib__update_node_attr()`.
#[entry(on_panic = INVALID, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib__delete_node_attr(
    out: *mut OutputObject,
    cib: *mut Cib,
    options: c_int,
    section: *const c_char,
    node: *const c_char,
    set_type: *const c_char,
    set: *const c_char,
    id: *const c_char,
    name: *const c_char,
    value: *const c_char,
    user: *const c_char,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe {
        let Some(at) = read_location(section, [node, set_type, set, id, name, user]) else { return INVALID };
        Caller::new(cib, Output::Object(out)).delete(&at, text(value).as_deref(), call_options(options))
    }
}

/// Gets a field of an attribute's `nvpair`. The caller frees the string.
///
/// # Safety
/// As `cib__update_node_attr()`; `value` is null or points to null or to a string for free(3).
#[entry(on_panic = EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn find_nvpair_attr_delegate(
    cib: *mut Cib,
    field: *const c_char,
    section: *const c_char,
    node: *const c_char,
    set_type: *const c_char,
    set: *const c_char,
    id: *const c_char,
    name: *const c_char,
    console: gboolean,
    value: *mut *mut c_char,
    user: *const c_char,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe {
        let (Some(at), Some(field)) = (read_location(section, [node, set_type, set, id, name, user]), text(field))
        else {
            return EINVAL;
        };
        let mut caller = Caller::new(cib, console_or_log(console));
        let found = at.find_one(&mut caller).map(|pair| replace_string(value, pair.field(&field)));
        found.map_or_else(|error| results::rc_to_legacy(caller.report(&error)), |()| 0)
    }
}

/// Like `cib__update_node_attr()`, but returns a negative errno or `pcmk_err` code.
///
/// # Safety
/// As `cib__update_node_attr()`.
#[entry(on_panic = EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn update_attr_delegate(
    cib: *mut Cib,
    options: c_int,
    section: *const c_char,
    node: *const c_char,
    set_type: *const c_char,
    set: *const c_char,
    id: *const c_char,
    name: *const c_char,
    value: *const c_char,
    console: gboolean,
    user: *const c_char,
    node_type: *const c_char,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe {
        let (Some(at), Some(value)) = (read_location(section, [node, set_type, set, id, name, user]), text(value))
        else {
            return EINVAL;
        };
        let caller = Caller::new(cib, console_or_log(console));
        results::rc_to_legacy(caller.update(at, &value, text(node_type).as_deref(), call_options(options)))
    }
}

/// Gets an attribute's value. The caller frees the string.
///
/// # Safety
/// As `find_nvpair_attr_delegate()`.
#[entry(on_panic = EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn read_attr_delegate(
    cib: *mut Cib,
    section: *const c_char,
    node: *const c_char,
    set_type: *const c_char,
    set: *const c_char,
    id: *const c_char,
    name: *const c_char,
    value: *mut *mut c_char,
    _console: gboolean,
    user: *const c_char,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe {
        let Some(at) = read_location(section, [node, set_type, set, id, name, user]) else { return EINVAL };
        let found =
            at.find_one(&mut Caller::new(cib, Output::Log)).map(|pair| replace_string(value, pair.field("value")));
        found.map_or_else(|error| results::rc_to_legacy(error.code().standard()), |()| 0)
    }
}

/// Like `cib__delete_node_attr()`, but returns a negative errno or `pcmk_err` code.
///
/// # Safety
/// As `cib__update_node_attr()`.
#[entry(on_panic = EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn delete_attr_delegate(
    cib: *mut Cib,
    options: c_int,
    section: *const c_char,
    node: *const c_char,
    set_type: *const c_char,
    set: *const c_char,
    id: *const c_char,
    name: *const c_char,
    value: *const c_char,
    console: gboolean,
    user: *const c_char,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe {
        let Some(at) = read_location(section, [node, set_type, set, id, name, user]) else { return EINVAL };
        let caller = Caller::new(cib, console_or_log(console));
        results::rc_to_legacy(caller.delete(&at, text(value).as_deref(), call_options(options)))
    }
}

/// Frees a string and stores a new one in its place.
///
/// # Safety
/// `place` is null, or points to null or to a string for free(3).
unsafe fn replace_string(place: *mut *mut c_char, new: Option<&str>) {
    if place.is_null() {
        return;
    }
    // SAFETY: the caller's contract
    unsafe {
        libc::free((*place).cast());
        place.write(new.map_or(null_mut(), malloc_text));
    }
}
