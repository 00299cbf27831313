//! Reads and writes attributes of nodes and of the cluster: names and values in sets of the CIB.
//!
//! Counterpart: `lib/cib/cib_attrs.c` (2.1.5).

use crate::attribute_location::{AttributeLocation, INVALID, Setting, new_attribute, new_nvpair};
use crate::convert::{EINVAL, c_text, malloc_text, text, to_c_node};
use crate::requests::cib_internal_op;
use crate::types::Cib;
use capi_ffi::pacemaker::{Output, OutputObject, functions, results};
use core_messages::cib::{CallOptions, Operation};
use core_xml::Document;
use glib_sys::{GFALSE, gboolean};
use std::ffi::{CStr, c_char, c_int};
use std::ptr::{null, null_mut};
use sys_xml::node::{self, XmlNode};

/// Standard codes: several attributes match, or none exists.
const NOT_UNIQUE: c_int = libc::ENOTUNIQ;
const NOT_FOUND: c_int = libc::ENXIO;

/// Carries out a request. Returns the output of an XPath request, which the caller frees, and null for other requests.
/// An error is a standard code.
///
/// # Safety
/// `cib` is null or of this library.
pub(crate) unsafe fn request(
    cib: *mut Cib,
    operation: Operation,
    section: &str,
    data: Option<&Document>,
    options: CallOptions,
    user: Option<&CStr>,
) -> Result<*mut XmlNode, c_int> {
    let (operation, section) = (c_text(operation.name()), c_text(section));
    let user = user.map_or(null(), CStr::as_ptr);
    let data = data.map_or(null_mut(), to_c_node);
    let mut output_node = null_mut();
    let output = if options.contains(CallOptions::XPATH) { &raw mut output_node } else { null_mut() };
    let options = options.bits().cast_signed();
    // SAFETY: the caller's contract; strings, a node and a pointer that outlive the call
    let code =
        unsafe { cib_internal_op(cib, operation.as_ptr(), null(), section.as_ptr(), data, output, options, user) };
    // SAFETY: null or created above
    unsafe { node::free(data) };
    if code < 0 {
        // SAFETY: null or owned by this function
        unsafe { node::free(output_node) };
        return Err(results::legacy_to_rc(code));
    }
    Ok(output_node)
}

/// Options for a local query with an XPath.
pub(crate) const FIND: CallOptions = CallOptions::SYNC_CALL.union(CallOptions::SCOPE_LOCAL).union(CallOptions::XPATH);

/// Queries the local CIB for the `nvpair` elements that match `at`. The caller frees the result. An error is a standard
/// code.
///
/// # Safety
/// `cib` is null or of this library.
unsafe fn query_attributes(cib: *mut Cib, at: &AttributeLocation) -> Result<*mut XmlNode, c_int> {
    // SAFETY: the caller's contract, passed on
    unsafe { request(cib, Operation::Query, &at.xpath()?, None, FIND, at.user.as_deref()) }
}

/// Finds one attribute. If several match, lists them on `output` and returns [`NOT_UNIQUE`].
///
/// # Safety
/// As for [`query_attributes`]; an output object is live or null.
unsafe fn find_one(cib: *mut Cib, at: &AttributeLocation, output: Output) -> Result<Document, c_int> {
    const FUNCTION: &CStr = c"handle_multiples";
    // SAFETY: the caller's contract, passed on; this function owns the result
    let found = unsafe {
        let answer = query_attributes(cib, at)?;
        let found = node::read(answer);
        node::free(answer);
        found.ok_or(NOT_FOUND)?
    };
    let root = found.root();
    if found.first_child(root).is_none() {
        return Ok(found);
    }
    let or_null = |text: Option<&str>| text.unwrap_or("(null)").to_owned();
    let line = format!("Multiple attributes match name={}", or_null(at.name.as_deref()));
    // SAFETY: the caller's contract, passed on
    unsafe { output.info(FUNCTION, &line) };
    for child in found.children(root) {
        let (value, id) = (or_null(found.attribute(child, "value")), or_null(found.id(child)));
        // SAFETY: the same
        unsafe { output.info(FUNCTION, &format!("  Value: {value} \t(id={id})")) };
    }
    Err(NOT_UNIQUE)
}

/// Sets the attribute at `at` to `value`, and creates it with its set if it does not exist. Fails without a name or id,
/// or if several attributes match. An error is a standard code; `output` gets the messages.
///
/// # Safety
/// As [`find_one`].
pub(crate) unsafe fn update_attribute(
    cib: *mut Cib,
    at: &AttributeLocation,
    value: &str,
    node_type: Option<&str>,
    options: CallOptions,
    output: Output,
) -> Result<(), c_int> {
    if at.name.is_none() && at.id.is_none() {
        return Err(INVALID);
    }
    // SAFETY: the caller's contract, passed on
    let Setting { data, section, set } = match unsafe { find_one(cib, at, output) } {
        Ok(found) => {
            let data = new_nvpair(found.id(found.root()), at.name.as_deref(), Some(value));
            Setting { data, section: at.section.clone(), set: at.set.clone() }
        }
        Err(NOT_FOUND) => new_attribute(at, value, node_type)?,
        Err(code) => return Err(code),
    };
    let options = options | CallOptions::QUORUM_OVERRIDE;
    // SAFETY: the caller's contract, passed on
    let done = unsafe { request(cib, Operation::Modify, &section, Some(&data), options, at.user.as_deref()) };
    done.map(drop).inspect_err(|code| {
        let name = at.name.as_deref().or(at.id.as_deref()).unwrap_or("(null)");
        let set = set.as_deref().unwrap_or("<null>");
        let reason = results::describe(results::rc_to_legacy(*code));
        let line = format!("Error setting {name}={value} (section={section}, set={set}): {reason}");
        // SAFETY: the caller's contract, passed on
        unsafe { output.error(c"cib__update_node_attr", &line) };
    })
}

/// Deletes the attribute at `at` and reports this on `output`. Without an id, looks it up first; if several match,
/// lists them, deletes nothing and succeeds. An error is a standard code.
///
/// # Safety
/// As [`find_one`].
unsafe fn delete_attribute(
    cib: *mut Cib,
    at: &AttributeLocation,
    value: Option<&str>,
    options: CallOptions,
    output: Output,
) -> Result<(), c_int> {
    if at.name.is_none() && at.id.is_none() {
        return Err(INVALID);
    }
    let mut found = None;
    if at.id.is_none() {
        // SAFETY: the caller's contract, passed on
        match unsafe { find_one(cib, at, output) } {
            Ok(one) => found = one.id(one.root()).map(str::to_owned),
            // the matches were listed; counts as success, as in the reference
            Err(NOT_UNIQUE) => return Ok(()),
            Err(code) => return Err(code),
        }
    }
    let data = new_nvpair(found.as_deref().or(at.id.as_deref()), at.name.as_deref(), value);
    let options = options | CallOptions::QUORUM_OVERRIDE;
    // SAFETY: the caller's contract, passed on
    unsafe { request(cib, Operation::Delete, &at.section, Some(&data), options, at.user.as_deref())? };
    let what = if at.node.is_some() { "attribute" } else { "option" };
    let field =
        |word: &str, text: &Option<String>| text.as_ref().map_or_else(String::new, |text| format!(" {word}={text}"));
    let id = found.as_deref().unwrap_or("(null)");
    let line = format!("Deleted {} {what}: id={id}{}{}", at.section, field("set", &at.set), field("name", &at.name));
    // SAFETY: the caller's contract, passed on
    unsafe { output.info(c"cib__delete_node_attr", &line) };
    Ok(())
}

/// Returns the destination of messages that a C caller's `to_console` argument selects.
fn console_or_log(console: gboolean) -> Output {
    if console == GFALSE { Output::Log } else { Output::Console }
}

/// Converts a C caller's `enum cib_call_options`. Unknown bits are kept.
fn call_options(options: c_int) -> CallOptions {
    CallOptions::from_bits_retain(options.cast_unsigned())
}

functions! {
    /// Sets an attribute, and creates it if necessary. Returns a standard code.
    ///
    /// # Safety
    /// `cib` is null or of this library. `out` is null or a live object. The texts are null or strings.
    export fn cib__update_node_attr(
        out: *mut OutputObject, cib: *mut Cib, options: c_int, section: *const c_char, node: *const c_char,
        set_type: *const c_char, set: *const c_char, id: *const c_char, name: *const c_char, value: *const c_char,
        user: *const c_char, node_type: *const c_char
    ) -> c_int, or INVALID => {
        // SAFETY: the caller's contract, passed on
        unsafe {
            let (Some(at), Some(value)) = (AttributeLocation::read(section, node, [set_type, set, id, name, user]), text(value)) else {
                return INVALID;
            };
            let node_type = text(node_type);
            update_attribute(cib, &at, &value, node_type.as_deref(), call_options(options), Output::Object(out))
                .err()
                .unwrap_or(0)
        }
    }

    /// Finds attributes. Returns a standard code.
    ///
    /// # Safety
    /// As `cib__update_node_attr()`; `result` is null or valid for a write.
    export fn cib__get_node_attrs(
        _out: *mut OutputObject, cib: *mut Cib, section: *const c_char, node: *const c_char, set_type: *const c_char,
        set: *const c_char, id: *const c_char, name: *const c_char, user: *const c_char, result: *mut *mut XmlNode
    ) -> c_int, or INVALID => {
        // SAFETY: the caller's contract, passed on
        unsafe {
            capi_ffi::set(result, null_mut());
            let Some(at) = AttributeLocation::read(section, node, [set_type, set, id, name, user]) else { return INVALID };
            match query_attributes(cib, &at) {
                Ok(found) if result.is_null() => {
                    node::free(found);
                    0
                }
                Ok(found) => {
                    capi_ffi::set(result, found);
                    0
                }
                Err(code) => code,
            }
        }
    }

    /// Deletes an attribute. Returns a standard code.
    ///
    /// # Safety
    /// As `cib__update_node_attr()`.
    export fn cib__delete_node_attr(
        out: *mut OutputObject, cib: *mut Cib, options: c_int, section: *const c_char, node: *const c_char,
        set_type: *const c_char, set: *const c_char, id: *const c_char, name: *const c_char, value: *const c_char,
        user: *const c_char
    ) -> c_int, or INVALID => {
        // SAFETY: the caller's contract, passed on
        unsafe {
            let Some(at) = AttributeLocation::read(section, node, [set_type, set, id, name, user]) else { return INVALID };
            delete_attribute(cib, &at, text(value).as_deref(), call_options(options), Output::Object(out))
                .err()
                .unwrap_or(0)
        }
    }

    /// Gets a field of an attribute's `nvpair`. The caller frees the string.
    ///
    /// # Safety
    /// As `cib__update_node_attr()`; `value` is null or points to null or to a string for free(3).
    export fn find_nvpair_attr_delegate(
        cib: *mut Cib, field: *const c_char, section: *const c_char, node: *const c_char, set_type: *const c_char,
        set: *const c_char, id: *const c_char, name: *const c_char, console: gboolean, value: *mut *mut c_char,
        user: *const c_char
    ) -> c_int, or EINVAL => {
        // SAFETY: the caller's contract, passed on
        unsafe {
            let (Some(at), Some(field)) = (AttributeLocation::read(section, node, [set_type, set, id, name, user]), text(field)) else {
                return EINVAL;
            };
            match find_one(cib, &at, console_or_log(console)) {
                Ok(found) => {
                    replace_string(value, found.attribute(found.root(), &field));
                    0
                }
                Err(code) => results::rc_to_legacy(code),
            }
        }
    }

    /// Like `cib__update_node_attr()`, but returns a negative errno or `pcmk_err` code.
    ///
    /// # Safety
    /// As `cib__update_node_attr()`.
    export fn update_attr_delegate(
        cib: *mut Cib, options: c_int, section: *const c_char, node: *const c_char, set_type: *const c_char,
        set: *const c_char, id: *const c_char, name: *const c_char, value: *const c_char, console: gboolean,
        user: *const c_char, node_type: *const c_char
    ) -> c_int, or EINVAL => {
        // SAFETY: the caller's contract, passed on
        unsafe {
            let (Some(at), Some(value)) = (AttributeLocation::read(section, node, [set_type, set, id, name, user]), text(value)) else {
                return EINVAL;
            };
            let node_type = text(node_type);
            let done = update_attribute(
                cib, &at, &value, node_type.as_deref(), call_options(options), console_or_log(console),
            );
            results::rc_to_legacy(done.err().unwrap_or(0))
        }
    }

    /// Gets an attribute's value. The caller frees the string.
    ///
    /// # Safety
    /// As `find_nvpair_attr_delegate()`.
    export fn read_attr_delegate(
        cib: *mut Cib, section: *const c_char, node: *const c_char, set_type: *const c_char, set: *const c_char,
        id: *const c_char, name: *const c_char, value: *mut *mut c_char, _console: gboolean, user: *const c_char
    ) -> c_int, or EINVAL => {
        // SAFETY: the caller's contract, passed on
        unsafe {
            let Some(at) = AttributeLocation::read(section, node, [set_type, set, id, name, user]) else { return EINVAL };
            let output = match query_attributes(cib, &at) {
                Ok(output) => output,
                Err(code) => return results::rc_to_legacy(code),
            };
            let found = node::read(output);
            node::free(output);
            match found {
                Some(found) if found.first_child(found.root()).is_none() => {
                    replace_string(value, found.attribute(found.root(), "value"));
                    0
                }
                _ => results::rc_to_legacy(NOT_UNIQUE),
            }
        }
    }

    /// Like `cib__delete_node_attr()`, but returns a negative errno or `pcmk_err` code.
    ///
    /// # Safety
    /// As `cib__update_node_attr()`.
    export fn delete_attr_delegate(
        cib: *mut Cib, options: c_int, section: *const c_char, node: *const c_char, set_type: *const c_char,
        set: *const c_char, id: *const c_char, name: *const c_char, value: *const c_char, console: gboolean,
        user: *const c_char
    ) -> c_int, or EINVAL => {
        // SAFETY: the caller's contract, passed on
        unsafe {
            let Some(at) = AttributeLocation::read(section, node, [set_type, set, id, name, user]) else { return EINVAL };
            let done =
                delete_attribute(cib, &at, text(value).as_deref(), call_options(options), console_or_log(console));
            results::rc_to_legacy(done.err().unwrap_or(0))
        }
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
