//! What pacemaker 3.0 requires of rules and expressions. An invalid one is false there. See [`Context::is_strict`].

use crate::rules::{Context, referenced, spec};
use crate::values::{DateTime, parse_interval};
use core_xml::{Document, Element};

/// Returns whether a rule or the target of its `id-ref` has an id and a valid `boolean-op`. Does not check its parts.
#[must_use]
pub fn is_valid_rule(document: &Document, rule: Element) -> bool {
    referenced(document, rule).is_some_and(|rule| {
        has_id(document, rule) && is_missing_or_among(document.attribute(rule, "boolean-op"), &["and", "or"])
    })
}

/// Returns whether an expression has the attributes that its kind and its operation need, and no invalid one.
pub(crate) fn is_valid_expression(document: &Document, expression: Element, context: &Context<'_>) -> bool {
    let field = |name| document.attribute(expression, name);
    let is_complete = match document.name(expression) {
        Some("expression") => {
            let needs_value = !is_missing_or_among(field("operation"), &["defined", "not_defined"]);
            field("value").is_some() == needs_value
                && is_missing_or_among(field("value-source"), &["literal", "param", "meta"])
                && is_missing_or_among(field("type"), &["string", "integer", "number", "version"])
        }
        Some("op_expression") => {
            field("interval").is_none_or(|interval| parse_interval(interval, context.now.release()).is_some())
        }
        Some("date_expression") => has_valid_dates(document, expression, context.now),
        _ => true,
    };
    is_complete && has_id(document, expression)
}

/// Returns whether those parts of a date expression are valid that its operation uses.
fn has_valid_dates(document: &Document, expression: Element, now: &DateTime) -> bool {
    let field = |name| document.attribute(expression, name);
    let child = |name| document.child(expression, Some(name));
    match field("operation").map(str::to_ascii_lowercase).as_deref() {
        Some("date_spec") => {
            child("date_spec").is_some_and(|spec| has_id(document, spec) && spec::has_valid_ranges(document, spec, now))
        }
        None | Some("in_range") => {
            let duration = child("duration").filter(|_| field("end").is_none());
            ["start", "end"].into_iter().filter_map(field).all(|text| DateTime::parse(text, now).is_some())
                && duration.is_none_or(|length| has_id(document, length) && spec::is_valid_duration(document, length))
        }
        Some("lt") => field("end").is_some_and(|text| DateTime::parse(text, now).is_some()),
        _ => true,
    }
}

fn has_id(document: &Document, element: Element) -> bool {
    document.id(element).is_some_and(|id| !id.is_empty())
}

fn is_missing_or_among(value: Option<&str>, words: &[&str]) -> bool {
    value.is_none_or(|value| words.iter().any(|word| word.eq_ignore_ascii_case(value)))
}
