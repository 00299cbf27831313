//! The functions for rules that both generations have.
//!
//! # Safety
//! Each pointer is null or as crm/pengine/rules.h describes it. Tables have strings, which they free with free(3).

use super::subject::RuleData;
use capi_ffi::functions;
use capi_ffi::pacemaker::{c_text, text};
use capi_scheduling::{Fragment, Time, insert_text, strings_in};
use core_rules::Context;
use glib_sys::{GFALSE, GHashTable, gboolean};
use std::collections::BTreeMap;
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

/// Lets a function change a copy of a table, and applies its changes. Other entries keep their addresses.
///
/// # Safety
/// `table` is a table of strings that frees them with free(3).
unsafe fn edit(table: *mut GHashTable, change: impl FnOnce(&mut BTreeMap<String, String>)) {
    // SAFETY: the caller's contract, passed on
    let before = unsafe { strings_in(table) };
    let mut after = before.clone();
    change(&mut after);
    for name in before.keys().filter(|name| !after.contains_key(*name)) {
        // SAFETY: g_hash_table_remove(): the caller's table, and a string
        unsafe { glib_sys::g_hash_table_remove(table, c_text(name).as_ptr().cast()) };
    }
    for (name, value) in after.iter().filter(|(name, value)| before.get(*name) != Some(value)) {
        // SAFETY: the caller's contract, passed on
        unsafe { insert_text(table, name, value) };
    }
}

functions! {
    /// Adds the values in those sets of `parent` that are in effect to a table.
    export fn pe_eval_nvpairs(
        top: *const XmlNode, parent: *const XmlNode, set_name: *const c_char, data: *const RuleData, table: *mut GHashTable,
        first: *const c_char, overwrite: gboolean, next_change: *mut Time,
    ) -> (), or () => {
        let top = if cfg!(pacemaker_3) { null() } else { top };
        // SAFETY: the module's contract
        let (parent, set_name, first) = unsafe { (Fragment::read(parent, top), text(set_name), text(first)) };
        let Some(Fragment { document, element }) = parent.filter(|_| !table.is_null()) else { return };
        let is_wanted = |name: Option<&str>| set_name.is_none() || name == set_name.as_deref();
        let sets = document.elements(element).filter(|set| is_wanted(document.name(*set)));
        let first = first.unwrap_or_default();
        // SAFETY: the module's contract
        unsafe {
            RuleData::read(data).evaluate(next_change, |context| {
                edit(table, |values| context.merge_unsorted_sets(&document, sets, &first, overwrite != GFALSE, values));
            });
        }
    }

    /// Does the same for a node and a time.
    export fn pe_unpack_nvpairs(
        top: *const XmlNode, parent: *const XmlNode, set_name: *const c_char, node: *mut GHashTable, table: *mut GHashTable,
        first: *const c_char, overwrite: gboolean, now: *const Time, next_change: *mut Time,
    ) -> (), or () => {
        // SAFETY: the module's contract
        unsafe { pe_eval_nvpairs(top, parent, set_name, &RuleData::new(node, now), table, first, overwrite, next_change) };
    }

    /// Returns whether a rule is true for a node, a role and a time.
    export fn test_rule(rule: *const XmlNode, node: *mut GHashTable, role: c_uint, now: *const Time) -> gboolean, or GFALSE => {
        // SAFETY: the module's contract
        unsafe { matches(rule, &RuleData { role, ..RuleData::new(node, now) }, null_mut()) }
    }
}
