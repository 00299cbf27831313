//! The functions for rules that both generations have.
//!
//! # Safety
//! Each pointer is null or as crm/pengine/rules.h describes it. Tables have strings, which they free with free(3).

use super::subject::RuleData;
use capi_ffi::entry;
use capi_ffi::pacemaker::text;
use capi_scheduling::{Fragment, Sets, Time};
use core_cib_model::rules::Context;
use glib_sys::{GFALSE, GHashTable, gboolean};
use std::ffi::{c_char, c_uint};
use std::ptr::{null, null_mut};
use sys_xml::node::XmlNode;

/// Applies a test to an element. Returns `None` if there is no element.
///
/// # Safety
/// As for this module's functions.
pub(super) unsafe fn test(
    element: *const XmlNode,
    data: *const RuleData,
    next_change: *mut Time,
    holds: impl FnOnce(&Context<'_>, &Fragment) -> bool,
) -> Option<bool> {
    // SAFETY: the caller's contract, passed on
    unsafe {
        let fragment = Fragment::read(element, null())?;
        Some(RuleData::read(data).evaluate(next_change, |context| holds(context, &fragment)))
    }
}

/// Returns whether a rule is true. Null is a rule without conditions in 2.1, and invalid in 3.0.
///
/// # Safety
/// As for this module's functions.
pub(super) unsafe fn matches(rule: *const XmlNode, data: *const RuleData, next_change: *mut Time) -> gboolean {
    // SAFETY: the caller's contract, passed on
    let result =
        unsafe { test(rule, data, next_change, |context, rule| context.matches(&rule.document, rule.element)) };
    result.unwrap_or(!cfg!(pacemaker_3)).into()
}

/// Adds the values in those sets of `parent` that are in effect to a table.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_eval_nvpairs(
    top: *const XmlNode,
    parent: *const XmlNode,
    set_name: *const c_char,
    data: *const RuleData,
    table: *mut GHashTable,
    first: *const c_char,
    overwrite: gboolean,
    next_change: *mut Time,
) {
    let top = if cfg!(pacemaker_3) { null() } else { top };
    // SAFETY: the module's contract
    let (parent, set_name, first) = unsafe { (Fragment::read(parent, top), text(set_name), text(first)) };
    let Some(parent) = parent else { return };
    let sets = Sets { parent, name: set_name, first, overwrites: overwrite != GFALSE };
    // SAFETY: the module's contract
    unsafe { sets.merge_into(table, &RuleData::read(data), next_change) };
}

/// Does the same for a node and a time.
#[entry]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn pe_unpack_nvpairs(
    top: *const XmlNode,
    parent: *const XmlNode,
    set_name: *const c_char,
    node: *mut GHashTable,
    table: *mut GHashTable,
    first: *const c_char,
    overwrite: gboolean,
    now: *const Time,
    next_change: *mut Time,
) {
    // SAFETY: the module's contract
    unsafe { pe_eval_nvpairs(top, parent, set_name, &RuleData::new(node, now), table, first, overwrite, next_change) };
}

/// Returns whether a rule is true for a node, a role and a time.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn test_rule(
    rule: *const XmlNode,
    node: *mut GHashTable,
    role: c_uint,
    now: *const Time,
) -> gboolean {
    // SAFETY: the module's contract
    unsafe { matches(rule, &RuleData { role, ..RuleData::new(node, now) }, null_mut()) }
}
