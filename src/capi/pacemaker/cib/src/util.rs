//! Functions for versions, patchsets and empty CIBs, and shortcuts for connecting and querying.

use crate::convert::{ENOTCONN, c_text, message_field, root_integer, set, to_c_node};
use crate::new::{cib_delete, cib_new};
use crate::requests::{cib_internal_op, system_name};
use crate::types::{Cib, connection};
use capi_ffi::pacemaker::{Logger, entry, log, results};
use core_messages::cib::{CallOptions, CibError, Operation, UPDATE_RESULT, rc_of};
use core_types::Level;
use core_xml::{Document, Version, patch_versions};
use glib_sys::{GFALSE, GTRUE, gboolean};
use std::ffi::{CStr, c_int};
use std::ptr::{null, null_mut};
use sys_xml::live::{Node, Values, apply_patchset};
use sys_xml::node::{self, XmlNode};

/// The parts of a version, in the order of the functions' arguments.
const VERSION: [&str; 3] = ["admin_epoch", "epoch", "num_updates"];

/// Reads the whole local CIB synchronously into `output`, which the caller frees. Returns 0 or a negative code.
///
/// # Safety
/// `cib` is null or of this library.
unsafe fn query_cib(cib: *mut Cib, output: *mut *mut XmlNode) -> c_int {
    let options = (CallOptions::SYNC_CALL | CallOptions::SCOPE_LOCAL).bits().cast_signed();
    let operation = c_text(Operation::Query.name());
    // SAFETY: the caller's contract, and a valid pointer
    unsafe { cib_internal_op(cib, operation.as_ptr(), null(), null(), null_mut(), output, options, null()) }
}

/// Returns an element with the attributes of the CIB's root. The caller frees it.
///
/// # Safety
/// `cib` is null or of this library.
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_get_generation(cib: *mut Cib) -> *mut XmlNode {
    let mut generation = Document::new("generation_tuple");
    let root = generation.root();
    let mut found = null_mut();
    // SAFETY: the caller's contract, passed on; this function owns the result
    let attributes = unsafe {
        query_cib(cib, &mut found);
        let attributes = node::attributes_of(found);
        node::free(found);
        attributes
    };
    if let Some(attributes) = attributes {
        for attribute in attributes.attributes(attributes.root()) {
            generation.set_attribute(root, attribute.name(), attribute.value());
        }
    }
    to_c_node(&generation)
}

/// Gets a CIB's version. Missing parts become -1.
///
/// # Safety
/// `cib` is null or a node. The other arguments are null or valid for writes.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_version_details(
    cib: *mut XmlNode,
    admin_epoch: *mut c_int,
    epoch: *mut c_int,
    updates: *mut c_int,
) -> gboolean {
    // SAFETY: null or a node, by the caller's contract
    let about = unsafe { node::attributes_of(cib) };
    for (place, name) in [admin_epoch, epoch, updates].into_iter().zip(VERSION) {
        let part = about.as_ref().and_then(|about| root_integer(about, name)).unwrap_or(-1);
        // SAFETY: null or valid for a write, by the caller's contract
        unsafe { set(place, part) };
    }
    if about.is_some() { GTRUE } else { GFALSE }
}

/// Gets the versions before and after a patchset.
///
/// # Safety
/// As `cib_version_details()`.
#[entry(on_panic = GFALSE, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_diff_version_details(
    diff: *mut XmlNode,
    admin_epoch: *mut c_int,
    epoch: *mut c_int,
    updates: *mut c_int,
    from_admin_epoch: *mut c_int,
    from_epoch: *mut c_int,
    from_updates: *mut c_int,
) -> gboolean {
    // SAFETY: null or a node, by the caller's contract
    let patchset = unsafe { node::read(diff) }.unwrap_or_else(|| Document::new("diff"));
    let (from, to) = patch_versions(&patchset);
    let places = [(admin_epoch, epoch, updates, to), (from_admin_epoch, from_epoch, from_updates, from)];
    let of = |(admin_epoch, epoch, updates, version): (_, _, _, Version)| {
        [(admin_epoch, version.admin_epoch), (epoch, version.epoch), (updates, version.num_updates)]
    };
    for (place, part) in places.into_iter().flat_map(of) {
        // SAFETY: null or valid for a write, by the caller's contract
        unsafe { set(place, part) };
    }
    GTRUE
}

/// Creates an empty CIB. The caller frees it.
///
/// # Safety
/// As every function of this library, only one thread at a time may call this.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn createEmptyCib(epoch: c_int) -> *mut XmlNode {
    to_c_node(core_cib::Cib::empty(&crate::schemas::newest(), epoch, pacemaker_client::nearest_release()).document())
}

/// Applies an event's patchset to a copy of a CIB. Succeeds if the CIB already contains the change.
///
/// # Safety
/// `event` and `input` are null or nodes. `output` is null, or points to null or to a CIB that is replaced.
#[entry(on_panic = results::ERR_GENERIC)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_apply_patch_event(
    event: *mut XmlNode,
    input: *mut XmlNode,
    output: *mut *mut XmlNode,
    level: c_int,
) -> c_int {
    const FUNCTION: &CStr = c"cib_apply_patch_event";
    if event.is_null() || input.is_null() || output.is_null() {
        return results::ERR_GENERIC;
    }
    // SAFETY: nodes, by the caller's contract
    let (about, diff) = unsafe { (node::attributes_of(event), message_field(event, UPDATE_RESULT)) };
    let code = about.as_ref().and_then(rc_of).unwrap_or(results::ERR_GENERIC);
    if code < 0 || diff.is_null() {
        return code;
    }
    // SAFETY: a node of the event
    let Some(patchset) = (unsafe { node::read(diff) }) else { return CibError::Invalid.rc() };
    if let Some(logger) = Logger::at(level, c"Config update").filter(|_| level > Level::Critical as c_int) {
        let shown = core_secrets::hide_in_xml(&patchset);
        let lines = core_cib::patch_lines_for(&shown, "Config update", level < Level::Debug as c_int);
        lines.iter().for_each(|line| logger.write(line));
    }
    // SAFETY: a node, and null or a CIB that is given up, by the caller's contract; nothing else refers to the copy
    let applied = unsafe {
        let Some(copy) = Node::from_ptr(input).and_then(Node::copy) else { return -libc::ENOMEM };
        node::free(output.replace(copy.as_ptr()));
        apply_patchset(copy, patchset, true, Values::Relayable).map_or_else(|error| CibError::from(error).rc(), |()| 0)
    };
    if applied == 0 || applied == CibError::OldData.rc() {
        return 0;
    }
    log!(Debug, FUNCTION, "Update didn't apply: {} ({applied})", results::describe(applied));
    // SAFETY: the operation's result
    unsafe {
        node::free(*output);
        set(output, null_mut());
    }
    applied
}

/// Connects and reads the CIB. If `cib` is null, disconnects afterwards. Returns a standard code.
///
/// # Safety
/// `cib` is null or valid for a write. `found` points to null or to a node, which is kept if the query fails.
#[entry(on_panic = libc::ENOMEM, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib__signon_query(cib: *mut *mut Cib, found: *mut *mut XmlNode) -> c_int {
    if found.is_null() {
        return libc::EINVAL;
    }
    // SAFETY: always safe
    let mut connection_ptr = unsafe { cib_new() };
    // SAFETY: null or valid for a write, by the caller's contract
    unsafe { set(cib, connection_ptr) };
    if connection_ptr.is_null() {
        return libc::ENOMEM;
    }
    // SAFETY: a live `cib_t` has its operations
    let signon = unsafe { (*(*connection_ptr).cmds).signon };
    // SAFETY: the variant's own function
    let mut code =
        signon.map_or(ENOTCONN, |signon| unsafe { signon(connection_ptr, system_name(), connection::COMMAND) });
    if code == 0 {
        // SAFETY: of this library, and valid for a write
        code = unsafe { query_cib(connection_ptr, found) };
    }
    if cib.is_null() {
        // SAFETY: created above, and not used any more
        unsafe { cib__clean_up_connection(&mut connection_ptr) };
    }
    // SAFETY: valid for a read, by the caller's contract
    if unsafe { *found }.is_null() { results::RC_NO_INPUT } else { results::legacy_to_rc(code) }
}

/// Signs off, frees a connection and sets the pointer to null. Returns a standard code.
///
/// # Safety
/// `cib` is null, or points to null or to a `cib_t` that nothing else uses.
#[entry(on_panic = libc::EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib__clean_up_connection(cib: *mut *mut Cib) -> c_int {
    // SAFETY: null or valid for a write, by the caller's contract
    let Some(place) = (unsafe { cib.as_mut() }).filter(|place| !place.is_null()) else { return 0 };
    let ended = std::mem::replace(place, null_mut());
    // SAFETY: a live `cib_t` has its operations
    let signoff = unsafe { (*(*ended).cmds).signoff };
    // SAFETY: the variant's own function
    let code = signoff.map_or(0, |signoff| unsafe { signoff(ended) });
    // SAFETY: not used any more
    unsafe { cib_delete(ended) };
    results::legacy_to_rc(code)
}
