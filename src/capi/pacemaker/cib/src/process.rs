//! The operations on CIB nodes (`cib_process_*()`), which the reference's manager calls.
//!
//! Counterpart: `lib/cib/cib_ops.c` (2.1.5). `core_cib` does the work on a document. The result overwrites the nodes of the CIB,
//! so that pointers to its root stay valid.

use crate::convert::{EINVAL, ENXIO, root_integer, set, set_with, text, to_c_node};
use crate::schemas::Installed;
use capi_ffi::pacemaker::{entry, log, results};
use core_cib::{CallOptions, Cib, CibError, Failure, Operation, Origin, Request};
use core_messages::cib::{DIGEST, NEWEST_SCHEMA};
use core_xml::{XPath, v1_changes_configuration};
use glib_sys::{GFALSE, GTRUE, gboolean};
use std::ffi::{CStr, c_char, c_int};
use std::ptr::null_mut;
use sys_xml::node::{self, XmlNode};

/// The arguments that all operations have in common.
#[derive(Clone, Copy)]
struct Call {
    options: c_int,
    section: *const c_char,
    request: *const XmlNode,
    input: *mut XmlNode,
    existing: *mut XmlNode,
    result: *mut *mut XmlNode,
    answer: *mut *mut XmlNode,
}

impl Call {
    /// Returns the call options as flags. Unknown bits are kept.
    fn options(&self) -> CallOptions {
        CallOptions::from_bits_retain(self.options.cast_unsigned())
    }
}

/// Runs a modifying operation in place on the CIB that `result` points to. Returns 0 or a negative code; after a
/// failure, `answer` may hold details.
///
/// # Safety
/// The arguments are valid for the exported function that passes them.
unsafe fn apply_operation(operation: Operation, call: Call) -> c_int {
    // SAFETY: null or valid for writes, nodes and strings, by the caller's contract
    let (root, data, section, about) = unsafe {
        set(call.answer, null_mut());
        let root = call.result.as_ref().map_or(null_mut(), |result| *result);
        (root, node::read(call.input), text(call.section), node::attributes_of(call.request))
    };
    // SAFETY: null or a node, by the caller's contract
    let Some(mut cib) = unsafe { node::read(root) }.map(Cib::with_any_root) else { return EINVAL };
    let attribute = |name| about.as_ref().and_then(|about| about.attribute(about.root(), name));
    let request = Request {
        operation,
        section: section.as_deref(),
        options: call.options(),
        data: data.as_ref().map(|data| (data, data.root())),
        digest: attribute(DIGEST),
        origin: Origin::default(),
        access: None,
        newest_schema: attribute(NEWEST_SCHEMA),
    };
    match cib.perform_unchecked(&request, &Installed::for_call(call.options())) {
        // SAFETY: the CIB's root, which nothing else uses during an operation
        Ok(()) if unsafe { node::overwrite(root, cib.document()) } => 0,
        Ok(()) => EINVAL,
        Err(Failure { error, answer, .. }) => {
            if let Some(answer) = answer {
                // SAFETY: null or valid for a write, by the caller's contract
                unsafe { set_with(call.answer, || to_c_node(&answer)) };
            }
            error.rc()
        }
    }
}

/// Applies a patchset to a copy of the existing CIB. The copy replaces the CIB that `result` points to. Returns 0 or a
/// negative code; `result` is also replaced if the patchset does not apply.
///
/// # Safety
/// As [`apply_operation`].
unsafe fn apply_patchset(call: Call) -> c_int {
    // SAFETY: null or nodes, by the caller's contract
    let (cib, patchset) = unsafe { (node::read(call.existing), node::read(call.input)) };
    let Some(mut cib) = cib else { return EINVAL };
    // without a patchset, the CIB stays as it is
    let applied = patchset.map_or(Ok(()), |patchset| cib.apply(&patchset, true));
    // SAFETY: valid for a write, by the caller's contract, and points to null or to a CIB that this function replaces
    unsafe {
        if let Some(result) = call.result.as_mut() {
            node::free(*result);
            *result = to_c_node(&cib);
        }
    }
    applied.map_err(CibError::from).err().map_or(0, CibError::rc)
}

/// Queries `existing` and sets `answer` to one of its own nodes, or to a new node that the caller frees. Returns 0 or a
/// negative code.
///
/// # Safety
/// As [`apply_operation`].
unsafe fn query(call: Call) -> c_int {
    // SAFETY: null or valid for a write, a node and a string, by the caller's contract
    let (read, section) = unsafe {
        set(call.answer, null_mut());
        (node::read_with_nodes(call.existing), text(call.section))
    };
    let Some(read) = read else { return ENXIO };
    let cib = Cib::preserving_text(read.document);
    let section = section
        .as_deref()
        .filter(|section| call.options().contains(CallOptions::XPATH) || !section.eq_ignore_ascii_case("all"));
    match cib.query(section, call.options(), pacemaker_client::nearest_release()).map_err(|failure| failure.error) {
        Ok(core_cib::Answer::Element(element)) => {
            let found = read.nodes.get(&element).copied().unwrap_or(null_mut());
            // SAFETY: null or valid for a write
            unsafe { set(call.answer, found) };
            0
        }
        Ok(core_cib::Answer::Made(created)) => {
            // SAFETY: null or valid for a write
            unsafe { set_with(call.answer, || to_c_node(&created)) };
            0
        }
        Err(error) => error.rc(),
    }
}

/// Queries the CIB. `answer` becomes a part of `existing`, or a new node that the caller frees.
///
/// # Safety
/// Texts are null or strings. Nodes are null or live, and nothing else uses them meanwhile. `result` points to a
/// CIB's root. `answer` is null or valid for a write.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_process_query(
    _operation: *const c_char,
    options: c_int,
    section: *const c_char,
    request: *mut XmlNode,
    input: *mut XmlNode,
    existing: *mut XmlNode,
    result: *mut *mut XmlNode,
    answer: *mut *mut XmlNode,
) -> c_int {
    let call = Call { options, section, request, input, existing, result, answer };
    // SAFETY: the caller's contract, passed on
    unsafe { query(call) }
}

/// Erases the CIB's content.
///
/// # Safety
/// Texts are null or strings. Nodes are null or live, and nothing else uses them meanwhile. `result` points to a
/// CIB's root. `answer` is null or valid for a write.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_process_erase(
    _operation: *const c_char,
    options: c_int,
    section: *const c_char,
    request: *mut XmlNode,
    input: *mut XmlNode,
    existing: *mut XmlNode,
    result: *mut *mut XmlNode,
    answer: *mut *mut XmlNode,
) -> c_int {
    let call = Call { options, section, request, input, existing, result, answer };
    // SAFETY: the caller's contract, passed on
    unsafe { apply_operation(Operation::Erase, call) }
}

/// Increments the CIB's epoch.
///
/// # Safety
/// Texts are null or strings. Nodes are null or live, and nothing else uses them meanwhile. `result` points to a
/// CIB's root. `answer` is null or valid for a write.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_process_bump(
    _operation: *const c_char,
    options: c_int,
    section: *const c_char,
    request: *mut XmlNode,
    input: *mut XmlNode,
    existing: *mut XmlNode,
    result: *mut *mut XmlNode,
    answer: *mut *mut XmlNode,
) -> c_int {
    let call = Call { options, section, request, input, existing, result, answer };
    // SAFETY: the caller's contract, passed on
    unsafe { apply_operation(Operation::Bump, call) }
}

/// Replaces the CIB or a section.
///
/// # Safety
/// Texts are null or strings. Nodes are null or live, and nothing else uses them meanwhile. `result` points to a
/// CIB's root. `answer` is null or valid for a write.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_process_replace(
    _operation: *const c_char,
    options: c_int,
    section: *const c_char,
    request: *mut XmlNode,
    input: *mut XmlNode,
    existing: *mut XmlNode,
    result: *mut *mut XmlNode,
    answer: *mut *mut XmlNode,
) -> c_int {
    let call = Call { options, section, request, input, existing, result, answer };
    // SAFETY: the caller's contract, passed on
    unsafe { apply_operation(Operation::Replace, call) }
}

/// Creates elements. `answer` lists those that could not be created.
///
/// # Safety
/// Texts are null or strings. Nodes are null or live, and nothing else uses them meanwhile. `result` points to a
/// CIB's root. `answer` is null or valid for a write.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_process_create(
    _operation: *const c_char,
    options: c_int,
    section: *const c_char,
    request: *mut XmlNode,
    input: *mut XmlNode,
    existing: *mut XmlNode,
    result: *mut *mut XmlNode,
    answer: *mut *mut XmlNode,
) -> c_int {
    let call = Call { options, section, request, input, existing, result, answer };
    // SAFETY: the caller's contract, passed on
    unsafe { apply_operation(Operation::Create, call) }
}

/// Modifies elements.
///
/// # Safety
/// Texts are null or strings. Nodes are null or live, and nothing else uses them meanwhile. `result` points to a
/// CIB's root. `answer` is null or valid for a write.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_process_modify(
    _operation: *const c_char,
    options: c_int,
    section: *const c_char,
    request: *mut XmlNode,
    input: *mut XmlNode,
    existing: *mut XmlNode,
    result: *mut *mut XmlNode,
    answer: *mut *mut XmlNode,
) -> c_int {
    let call = Call { options, section, request, input, existing, result, answer };
    // SAFETY: the caller's contract, passed on
    unsafe { apply_operation(Operation::Modify, call) }
}

/// Deletes elements.
///
/// # Safety
/// Texts are null or strings. Nodes are null or live, and nothing else uses them meanwhile. `result` points to a
/// CIB's root. `answer` is null or valid for a write.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_process_delete(
    _operation: *const c_char,
    options: c_int,
    section: *const c_char,
    request: *mut XmlNode,
    input: *mut XmlNode,
    existing: *mut XmlNode,
    result: *mut *mut XmlNode,
    answer: *mut *mut XmlNode,
) -> c_int {
    let call = Call { options, section, request, input, existing, result, answer };
    // SAFETY: the caller's contract, passed on
    unsafe { apply_operation(Operation::Delete, call) }
}

/// Upgrades the CIB to a newer schema.
///
/// # Safety
/// Texts are null or strings. Nodes are null or live, and nothing else uses them meanwhile. `result` points to a
/// CIB's root. `answer` is null or valid for a write.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_process_upgrade(
    _operation: *const c_char,
    options: c_int,
    section: *const c_char,
    request: *mut XmlNode,
    input: *mut XmlNode,
    existing: *mut XmlNode,
    result: *mut *mut XmlNode,
    answer: *mut *mut XmlNode,
) -> c_int {
    let call = Call { options, section, request, input, existing, result, answer };
    // SAFETY: the caller's contract, passed on
    unsafe { apply_operation(Operation::Upgrade, call) }
}

/// Applies a patchset. Replaces `result`.
///
/// # Safety
/// Texts are null or strings. Nodes are null or live, and nothing else uses them meanwhile. `result` points to a
/// CIB's root. `answer` is null or valid for a write.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_process_diff(
    _operation: *const c_char,
    options: c_int,
    section: *const c_char,
    request: *mut XmlNode,
    input: *mut XmlNode,
    existing: *mut XmlNode,
    result: *mut *mut XmlNode,
    answer: *mut *mut XmlNode,
) -> c_int {
    let call = Call { options, section, request, input, existing, result, answer };
    // SAFETY: the caller's contract, passed on
    unsafe { apply_patchset(call) }
}

/// Runs an operation on the elements that the XPath `section` finds.
///
/// # Safety
/// As for the other operations; `operation` is null or a string.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_process_xpath(
    operation: *const c_char,
    options: c_int,
    section: *const c_char,
    request: *const XmlNode,
    input: *mut XmlNode,
    existing: *mut XmlNode,
    result: *mut *mut XmlNode,
    answer: *mut *mut XmlNode,
) -> c_int {
    let options = options | CallOptions::XPATH.bits().cast_signed();
    let call = Call { options, section, request, input, existing, result, answer };
    // SAFETY: null or a string, by the caller's contract
    let operation = unsafe { text(operation) }.and_then(|operation| Operation::named(&operation));
    match operation {
        // SAFETY: the caller's contract, passed on
        Some(Operation::Query) => unsafe { query(call) },
        // SAFETY: the same
        Some(Operation::Create) => unsafe { create_at_xpath(call) },
        Some(operation @ (Operation::Delete | Operation::Modify | Operation::Replace)) => {
            // SAFETY: the same
            unsafe { apply_operation(operation, call) }
        }
        _ => 0,
    }
}

/// Increments a part of the version, or resets it to 1.
///
/// # Safety
/// `element` is null or an element. `name` is null or a string.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_update_counter(element: *mut XmlNode, name: *const c_char, reset: gboolean) -> c_int {
    // SAFETY: null or an element and a string, by the caller's contract
    let (Some(about), Some(name)) = (unsafe { (node::attributes_of(element), text(name)) }) else { return EINVAL };
    let old = if reset == GFALSE { root_integer(&about, &name) } else { None };
    let next = old.map_or(1, |old| old.wrapping_add(1)).to_string();
    // SAFETY: an element, by the caller's contract
    unsafe { node::set_attribute(element, &name, Some(&next)) };
    0
}

/// Returns whether a format 1 patchset changes the configuration. If `diff` points to null, creates the patchset from the
/// differences between two CIBs.
///
/// # Safety
/// `last` and `next` are null or nodes, `diff` is null or points to null or a node.
#[entry(on_panic = GFALSE, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_config_changed(
    last: *mut XmlNode,
    next: *mut XmlNode,
    diff: *mut *mut XmlNode,
) -> gboolean {
    // SAFETY: null, or a pointer to null or a node, by the caller's contract
    let Some(place) = (unsafe { diff.as_mut() }) else { return GFALSE };
    // SAFETY: null or nodes, by the caller's contract
    let (last, next, given) = unsafe { (node::read(last), node::read(next), node::read(*place)) };
    let patchset = given.or_else(|| {
        let created = next?.difference(&last?, &pacemaker_client::nearest_release().feature_set().to_string())?;
        *place = to_c_node(&created);
        Some(created)
    });
    if patchset.is_some_and(|patchset| v1_changes_configuration(&patchset)) { GTRUE } else { GFALSE }
}

/// Returns whether a patchset changes cluster options.
///
/// # Safety
/// `diff` is null or a node.
#[entry(on_panic = GFALSE, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_internal_config_changed(diff: *mut XmlNode) -> gboolean {
    // SAFETY: null or a node, by the caller's contract
    let Some(diff) = (unsafe { node::read(diff) }) else { return GFALSE };
    const OPTIONS: &str = "//crm_config | //change[contains(@path,'/crm_config/')]";
    let found = XPath::parse(OPTIONS).and_then(|xpath| xpath.elements(&diff));
    if found.is_ok_and(|found| !found.is_empty()) { GTRUE } else { GFALSE }
}

/// Records in `failed` that an operation failed, with the reason. Returns false if it succeeded.
///
/// # Safety
/// `failed` is null or an element that nothing else uses. `target` is null or a node. `operation` is null or a string.
#[entry(on_panic = GTRUE, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn update_results(
    failed: *mut XmlNode,
    target: *mut XmlNode,
    operation: *const c_char,
    code: c_int,
) -> gboolean {
    if code == 0 {
        return GFALSE;
    }
    // SAFETY: null or nodes and a string, by the caller's contract
    let (whole, target, operation) = unsafe { (node::read(failed), node::read(target), text(operation)) };
    let (reason, operation) = (results::describe(code), operation.unwrap_or_default());
    if let (Some(mut whole), Some(target)) = (whole, target) {
        let update = whole.append_element(whole.root(), "failed_update");
        whole.insert_copy(update, None, &target, target.root());
        let fields = [
            ("id", target.id(target.root())),
            ("object_type", target.name(target.root())),
            ("operation", Some(operation.as_str())),
            ("reason", Some(reason.as_str())),
        ];
        for (name, value) in fields {
            if let Some(value) = value {
                whole.set_attribute(update, name, value);
            }
        }
        // SAFETY: an element, by the caller's contract
        let _ignored = unsafe { node::overwrite(failed, &whole) }; // the result is about the operation only
    }
    log!(Warning, c"update_results", "Action {operation} failed: {reason} (cde={code})");
    GTRUE
}

/// Returns the XPath of a section, or null for an unknown one.
///
/// # Safety
/// `section` is a string, or null for the whole CIB.
#[entry(on_panic = std::ptr::null(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn get_object_path(section: *const c_char) -> *const c_char {
    // SAFETY: null or a string, by the caller's contract
    let section = unsafe { text(section) };
    section_named(section.as_deref()).map_or(std::ptr::null(), |section| section.path.as_ptr())
}

/// Returns the path of a section's parent. Returns null for the whole CIB and for an unknown section.
///
/// # Safety
/// As `get_object_path()`.
#[entry(on_panic = std::ptr::null(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn get_object_parent(section: *const c_char) -> *const c_char {
    // SAFETY: null or a string, by the caller's contract
    let section = unsafe { text(section) };
    let parent = section_named(section.as_deref()).and_then(|section| section.parent);
    parent.map_or(std::ptr::null(), CStr::as_ptr)
}

/// Returns the element of a section, or null if the CIB does not have it.
///
/// # Safety
/// As `get_object_path()`; `root` is null or a node.
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn get_object_root(section: *const c_char, root: *mut XmlNode) -> *mut XmlNode {
    // SAFETY: null or a string and a node, by the caller's contract
    let (read, section) = unsafe { (node::read_with_nodes(root), text(section)) };
    let (Some(read), Some(known)) = (read, section_named(section.as_deref())) else { return root };
    let found = XPath::parse(&known.path.to_string_lossy()).and_then(|xpath| xpath.elements(&read.document));
    let found = found.ok().and_then(|found| found.first().copied());
    found.and_then(|found| read.nodes.get(&found).copied()).unwrap_or(null_mut())
}

/// Inserts the input into the first element that an XPath finds. Returns `-ENXIO` if the XPath is invalid or finds
/// nothing.
///
/// # Safety
/// As [`apply_operation`].
unsafe fn create_at_xpath(call: Call) -> c_int {
    // SAFETY: null or valid for writes, nodes and strings, by the caller's contract
    let (root, data, xpath) = unsafe {
        let root = call.result.as_ref().map_or(null_mut(), |result| *result);
        (root, node::read(call.input), text(call.section).unwrap_or_default())
    };
    // SAFETY: null or a node, by the caller's contract
    let (Some(mut document), Some(data)) = (unsafe { node::read(root) }, data) else { return EINVAL };
    let found = XPath::parse(&xpath).and_then(|xpath| xpath.elements(&document)).ok();
    let Some(parent) = found.and_then(|found| found.first().copied()) else { return ENXIO };
    document.insert_copy(parent, None, &data, data.root());
    // SAFETY: the CIB's root, which nothing else uses during an operation
    if unsafe { node::overwrite(root, &document) } { 0 } else { EINVAL }
}

/// A section of the CIB, with its path and that of its parent.
pub(crate) struct Section {
    name: &'static str,
    parent: Option<&'static CStr>,
    pub(crate) path: &'static CStr,
}

macro_rules! in_configuration {
    ($name:literal, $path:literal) => {
        Section { name: $name, parent: Some(c"/cib/configuration"), path: $path }
    };
}

/// All known sections (`lib/common/cib.c`).
static SECTIONS: [Section; 14] = [
    Section { name: "cib", parent: None, path: c"//cib" },
    Section { name: "status", parent: Some(c"/cib"), path: c"//cib/status" },
    Section { name: "configuration", parent: Some(c"/cib"), path: c"//cib/configuration" },
    in_configuration!("crm_config", c"//cib/configuration/crm_config"),
    in_configuration!("nodes", c"//cib/configuration/nodes"),
    in_configuration!("resources", c"//cib/configuration/resources"),
    in_configuration!("constraints", c"//cib/configuration/constraints"),
    in_configuration!("op_defaults", c"//cib/configuration/op_defaults"),
    in_configuration!("rsc_defaults", c"//cib/configuration/rsc_defaults"),
    in_configuration!("acls", c"//cib/configuration/acls"),
    in_configuration!("fencing-topology", c"//cib/configuration/fencing-topology"),
    in_configuration!("tags", c"//cib/configuration/tags"),
    in_configuration!("alerts", c"//cib/configuration/alerts"),
    Section { name: "all", parent: None, path: c"//cib" },
];

/// Returns a section by its name, or the whole CIB for `None`.
pub(crate) fn section_named(name: Option<&str>) -> Option<&'static Section> {
    SECTIONS.iter().find(|section| name.is_none_or(|name| section.name == name))
}
