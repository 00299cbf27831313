//! The functions for rules that only pacemaker 2.1 has. Most differ only in how they get their data.
//!
//! # Safety
//! Each pointer is null or as crm/pengine/rules.h describes it. Tables have strings.

use super::rules::{matches, pe_unpack_nvpairs, test};
use super::subject::{LocationData, PatternMatch, RuleData};
use capi_ffi::entry;
use capi_ffi::pacemaker::{malloc_text, text};
use capi_scheduling::{Fragment, Time};
use core_cib_model::rules::{Context, expand_captures};
use glib_sys::{GFALSE, GHashTable, gboolean};
use std::ffi::{c_char, c_uint};
use std::ptr::{null, null_mut};
use sys_xml::node::{self, XmlNode};

/// `enum expression_type`.
#[repr(C)]
#[derive(Clone, Copy)]
pub(crate) enum ExpressionType {
    Unknown = 0,
    Rule = 1,
    Attribute = 2,
    Location = 3,
    Role = 4,
    Time = 5,
    Agent = 7,
    Operation = 8,
}

/// Returns the data of a location constraint that only has captures.
fn only_captures(pattern: *const PatternMatch) -> LocationData {
    LocationData { pattern, parameters: null_mut(), meta: null_mut() }
}

/// Returns the kind of a part of a rule.
#[entry(on_panic = ExpressionType::Unknown)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn find_expression_type(part: *const XmlNode) -> ExpressionType {
    // SAFETY: the module's contract
    let (name, attribute) = unsafe { (node::name(part), node::attribute(part, "attribute")) };
    match (&*name, attribute.as_deref()) {
        ("rule", _) => ExpressionType::Rule,
        ("date_expression", _) => ExpressionType::Time,
        ("rsc_expression", _) => ExpressionType::Agent,
        ("op_expression", _) => ExpressionType::Operation,
        ("expression", Some("#uname" | "#kind" | "#id")) => ExpressionType::Location,
        ("expression", Some("#role")) => ExpressionType::Role,
        ("expression", _) => ExpressionType::Attribute,
        _ => ExpressionType::Unknown,
    }
}

/// Returns whether an element has no rule, or one that is true.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_eval_rules(
    block: *const XmlNode,
    data: *const RuleData,
    next_change: *mut Time,
) -> gboolean {
    let holds = |context: &Context<'_>, block: &Fragment| context.is_in_effect(&block.document, block.element);
    // SAFETY: the module's contract
    unsafe { test(block, data, next_change, holds) }.unwrap_or(true).into()
}

/// Returns whether a rule is true.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_eval_expr(
    rule: *const XmlNode,
    data: *const RuleData,
    next_change: *mut Time,
) -> gboolean {
    // SAFETY: the module's contract
    unsafe { matches(rule, data, next_change) }
}

/// Returns whether a part of a rule is true.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_eval_subexpr(
    part: *const XmlNode,
    data: *const RuleData,
    next_change: *mut Time,
) -> gboolean {
    let holds = |context: &Context<'_>, part: &Fragment| context.matches_part(&part.document, part.element);
    // SAFETY: the module's contract
    unsafe { test(part, data, next_change, holds) }.unwrap_or(false).into()
}

/// Does what [`pe_eval_rules`] does.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_evaluate_rules(
    block: *const XmlNode,
    node: *mut GHashTable,
    now: *const Time,
    next_change: *mut Time,
) -> gboolean {
    // SAFETY: the module's contract
    unsafe { pe_eval_rules(block, &RuleData::new(node, now), next_change) }
}

/// Does what [`pe_eval_expr`] does.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_test_rule(
    rule: *const XmlNode,
    node: *mut GHashTable,
    role: c_uint,
    now: *const Time,
    next_change: *mut Time,
    location: *const LocationData,
) -> gboolean {
    // SAFETY: the module's contract
    unsafe { pe_eval_expr(rule, &RuleData { role, location, ..RuleData::new(node, now) }, next_change) }
}

/// Does what [`pe_eval_subexpr`] does.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_test_expression(
    part: *const XmlNode,
    node: *mut GHashTable,
    role: c_uint,
    now: *const Time,
    next_change: *mut Time,
    location: *const LocationData,
) -> gboolean {
    // SAFETY: the module's contract
    unsafe { pe_eval_subexpr(part, &RuleData { role, location, ..RuleData::new(node, now) }, next_change) }
}

/// Replaces `%0` to `%9` by captured texts. The caller frees the result. Returns null without a text or a match.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_expand_re_matches(template: *const c_char, pattern: *const PatternMatch) -> *mut c_char {
    // SAFETY: the module's contract
    let (template, captures) = unsafe { (text(template), pattern.as_ref().map(|pattern| pattern.captures())) };
    let (Some(template), Some(captures)) = (template.filter(|text| !text.is_empty()), captures) else {
        return null_mut();
    };
    let captures: Vec<Option<&str>> = captures.iter().map(Option::as_deref).collect();
    malloc_text(&expand_captures(&template, &captures).unwrap_or_default())
}

/// A deprecated form of [`pe_evaluate_rules`].
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn test_ruleset(block: *const XmlNode, node: *mut GHashTable, now: *const Time) -> gboolean {
    // SAFETY: the module's contract
    unsafe { pe_evaluate_rules(block, node, now, null_mut()) }
}

/// A deprecated form of [`pe_test_rule`].
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_test_rule_re(
    rule: *const XmlNode,
    node: *mut GHashTable,
    role: c_uint,
    now: *const Time,
    pattern: *const PatternMatch,
) -> gboolean {
    // SAFETY: the module's contract
    unsafe { pe_test_rule(rule, node, role, now, null_mut(), &only_captures(pattern)) }
}

/// A deprecated form of [`pe_test_rule`].
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_test_rule_full(
    rule: *const XmlNode,
    node: *mut GHashTable,
    role: c_uint,
    now: *const Time,
    location: *const LocationData,
) -> gboolean {
    // SAFETY: the module's contract
    unsafe { pe_test_rule(rule, node, role, now, null_mut(), location) }
}

/// A deprecated form of [`pe_test_expression`].
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn test_expression(
    part: *const XmlNode,
    node: *mut GHashTable,
    role: c_uint,
    now: *const Time,
) -> gboolean {
    // SAFETY: the module's contract
    unsafe { pe_test_expression(part, node, role, now, null_mut(), null()) }
}

/// A deprecated form of [`pe_test_expression`].
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_test_expression_re(
    part: *const XmlNode,
    node: *mut GHashTable,
    role: c_uint,
    now: *const Time,
    pattern: *const PatternMatch,
) -> gboolean {
    // SAFETY: the module's contract
    unsafe { pe_test_expression(part, node, role, now, null_mut(), &only_captures(pattern)) }
}

/// A deprecated form of [`pe_test_expression`].
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_test_expression_full(
    part: *const XmlNode,
    node: *mut GHashTable,
    role: c_uint,
    now: *const Time,
    location: *const LocationData,
) -> gboolean {
    // SAFETY: the module's contract
    unsafe { pe_test_expression(part, node, role, now, null_mut(), location) }
}

/// A deprecated form of [`pe_unpack_nvpairs`].
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn unpack_instance_attributes(
    top: *const XmlNode,
    parent: *const XmlNode,
    set_name: *const c_char,
    node: *mut GHashTable,
    table: *mut GHashTable,
    first: *const c_char,
    overwrite: gboolean,
    now: *const Time,
) {
    // SAFETY: the module's contract
    unsafe { pe_unpack_nvpairs(top, parent, set_name, node, table, first, overwrite, now, null_mut()) };
}
