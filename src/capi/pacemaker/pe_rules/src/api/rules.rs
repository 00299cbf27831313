//! The functions for rules that both generations have.

use super::subject::RuleData;
use capi_ffi::pacemaker::Table;
use capi_ffi::{In, Text, entry};
use capi_scheduling::{Fragment, Sets, Time};
use core_cib_model::rules::Context;
use glib_sys::{GFALSE, gboolean};
use std::ffi::c_uint;
use sys_xml::live::Node;

/// Applies a test to an element. Returns `None` if there is no element.
pub(super) fn test(
    element: Option<Node>,
    data: In<RuleData>,
    next_change: In<Time>,
    holds: impl FnOnce(&Context<'_>, &Fragment) -> bool,
) -> Option<bool> {
    let fragment = Fragment::read(element, None)?;
    Some(RuleData::read(data).evaluate(next_change, |context| holds(context, &fragment)))
}

/// Returns whether a rule is true. Null is a rule without conditions in 2.1, and invalid in 3.0.
pub(super) fn matches(rule: Option<Node>, data: In<RuleData>, next_change: In<Time>) -> gboolean {
    let result = test(rule, data, next_change, |context, rule| context.matches(&rule.document, rule.element));
    result.unwrap_or(!cfg!(pacemaker_3)).into()
}

/// Returns the sets with a name in `parent`, or `None` if that is no element. Only 2.1 looks for references in the tree of `top`.
pub(super) fn sets_in(
    top: Option<Node>,
    parent: Option<Node>,
    name: Text,
    first: Text,
    overwrite: gboolean,
) -> Option<Sets> {
    let parent = Fragment::read(parent, if cfg!(pacemaker_3) { None } else { top })?;
    Some(Sets { parent, name: name.owned(), first: first.owned(), overwrites: overwrite != GFALSE })
}

/// Adds the values in those sets of `parent` that are in effect to a table.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_eval_nvpairs(
    top: Option<Node>,
    parent: Option<Node>,
    set_name: Text,
    data: In<RuleData>,
    table: Table,
    first: Text,
    overwrite: gboolean,
    next_change: In<Time>,
) {
    if let Some(sets) = sets_in(top, parent, set_name, first, overwrite) {
        sets.merge_into(table, &RuleData::read(data), next_change);
    }
}

/// Does the same for a node and a time.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_unpack_nvpairs(
    top: Option<Node>,
    parent: Option<Node>,
    set_name: Text,
    node: Table,
    table: Table,
    first: Text,
    overwrite: gboolean,
    now: In<Time>,
    next_change: In<Time>,
) {
    if let Some(sets) = sets_in(top, parent, set_name, first, overwrite) {
        sets.merge_into(table, &RuleData::read(Some(&RuleData::new(node, now))), next_change);
    }
}

/// Returns whether a rule is true for a node, a role and a time.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn test_rule(rule: Option<Node>, node: Table, role: c_uint, now: In<Time>) -> gboolean {
    matches(rule, Some(&RuleData { role, ..RuleData::new(node, now) }), None)
}
