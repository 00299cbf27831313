//! The functions for rules that only pacemaker 2.1 has. Most differ only in how they get their data.

use super::rules::{matches, sets_in, test};
use super::subject::{LocationData, PatternMatch, RuleData};
use capi_ffi::pacemaker::{Table, malloc_text};
use capi_ffi::{In, Text, entry};
use capi_scheduling::Time;
use core_cib_model::rules::expand_captures;
use glib_sys::{GFALSE, gboolean};
use std::ffi::{c_char, c_uint};
use std::ptr::null_mut;
use sys_xml::live::Node;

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
fn only_captures<'a>(pattern: In<'a, PatternMatch<'a>>) -> LocationData<'a> {
    LocationData { pattern, ..LocationData::default() }
}

/// Returns whether an element has no rule, or one that is true.
fn is_in_effect(block: Option<Node>, data: In<RuleData>, next_change: In<Time>) -> gboolean {
    let result = test(block, data, next_change, |context, block| context.is_in_effect(&block.document, block.element));
    result.unwrap_or(true).into()
}

/// Returns whether a part of a rule is true.
fn matches_part(part: Option<Node>, data: In<RuleData>, next_change: In<Time>) -> gboolean {
    let result = test(part, data, next_change, |context, part| context.matches_part(&part.document, part.element));
    result.unwrap_or(false).into()
}

/// Returns the kind of a part of a rule.
#[entry(on_panic = ExpressionType::Unknown)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn find_expression_type(part: Option<Node>) -> ExpressionType {
    let Some(part) = part.and_then(Node::read_attributes) else { return ExpressionType::Unknown };
    match (part.name(part.root()).unwrap_or_default(), part.attribute(part.root(), "attribute")) {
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
unsafe extern "C-unwind" fn pe_eval_rules(block: Option<Node>, data: In<RuleData>, next_change: In<Time>) -> gboolean {
    is_in_effect(block, data, next_change)
}

/// Returns whether a rule is true.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_eval_expr(rule: Option<Node>, data: In<RuleData>, next_change: In<Time>) -> gboolean {
    matches(rule, data, next_change)
}

/// Returns whether a part of a rule is true.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_eval_subexpr(part: Option<Node>, data: In<RuleData>, next_change: In<Time>) -> gboolean {
    matches_part(part, data, next_change)
}

/// Does what [`pe_eval_rules`] does.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_evaluate_rules(
    block: Option<Node>,
    node: Table,
    now: In<Time>,
    next_change: In<Time>,
) -> gboolean {
    is_in_effect(block, Some(&RuleData::new(node, now)), next_change)
}

/// Does what [`pe_eval_expr`] does.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_test_rule(
    rule: Option<Node>,
    node: Table,
    role: c_uint,
    now: In<Time>,
    next_change: In<Time>,
    location: In<LocationData>,
) -> gboolean {
    matches(rule, Some(&RuleData { role, location, ..RuleData::new(node, now) }), next_change)
}

/// Does what [`pe_eval_subexpr`] does.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_test_expression(
    part: Option<Node>,
    node: Table,
    role: c_uint,
    now: In<Time>,
    next_change: In<Time>,
    location: In<LocationData>,
) -> gboolean {
    matches_part(part, Some(&RuleData { role, location, ..RuleData::new(node, now) }), next_change)
}

/// Replaces `%0` to `%9` by captured texts. The caller frees the result. Returns null without a text or a match.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_expand_re_matches(template: Text, pattern: In<PatternMatch>) -> *mut c_char {
    let template = template.decoded().filter(|text| !text.is_empty());
    let (Some(template), Some(pattern)) = (template, pattern) else { return null_mut() };

    let captures = pattern.captures();
    let captures: Vec<Option<&str>> = captures.iter().map(Option::as_deref).collect();
    malloc_text(&expand_captures(&template, &captures).unwrap_or_default())
}

/// A deprecated form of [`pe_evaluate_rules`].
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn test_ruleset(block: Option<Node>, node: Table, now: In<Time>) -> gboolean {
    is_in_effect(block, Some(&RuleData::new(node, now)), None)
}

/// A deprecated form of [`pe_test_rule`].
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_test_rule_re(
    rule: Option<Node>,
    node: Table,
    role: c_uint,
    now: In<Time>,
    pattern: In<PatternMatch>,
) -> gboolean {
    let location = only_captures(pattern);
    matches(rule, Some(&RuleData { role, location: Some(&location), ..RuleData::new(node, now) }), None)
}

/// A deprecated form of [`pe_test_rule`].
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_test_rule_full(
    rule: Option<Node>,
    node: Table,
    role: c_uint,
    now: In<Time>,
    location: In<LocationData>,
) -> gboolean {
    matches(rule, Some(&RuleData { role, location, ..RuleData::new(node, now) }), None)
}

/// A deprecated form of [`pe_test_expression`].
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn test_expression(part: Option<Node>, node: Table, role: c_uint, now: In<Time>) -> gboolean {
    matches_part(part, Some(&RuleData { role, ..RuleData::new(node, now) }), None)
}

/// A deprecated form of [`pe_test_expression`].
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_test_expression_re(
    part: Option<Node>,
    node: Table,
    role: c_uint,
    now: In<Time>,
    pattern: In<PatternMatch>,
) -> gboolean {
    let location = only_captures(pattern);
    matches_part(part, Some(&RuleData { role, location: Some(&location), ..RuleData::new(node, now) }), None)
}

/// A deprecated form of [`pe_test_expression`].
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_test_expression_full(
    part: Option<Node>,
    node: Table,
    role: c_uint,
    now: In<Time>,
    location: In<LocationData>,
) -> gboolean {
    matches_part(part, Some(&RuleData { role, location, ..RuleData::new(node, now) }), None)
}

/// A deprecated form of `pe_unpack_nvpairs()`.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn unpack_instance_attributes(
    top: Option<Node>,
    parent: Option<Node>,
    set_name: Text,
    node: Table,
    table: Table,
    first: Text,
    overwrite: gboolean,
    now: In<Time>,
) {
    if let Some(sets) = sets_in(top, parent, set_name, first, overwrite) {
        sets.merge_into(table, &RuleData::read(Some(&RuleData::new(node, now))), None);
    }
}
