//! Evaluates the parts of rules.

use crate::{Context, spec};
use core_values::DateTime;
use core_xml::{Document, NodeId};

/// Returns whether an expression is true (`pe_eval_subexpr()`). Expressions about a role are false, because no caller knows one.
pub(crate) fn holds(document: &Document, expression: NodeId, context: &Context<'_>) -> bool {
    match document.name(expression) {
        Some("date_expression") => matches_date(document, expression, context),
        Some("rsc_expression") => context.matches_agent(document, expression),
        Some("op_expression") => context.matches_operation(document, expression),
        Some("expression") if document.attribute(expression, "attribute") != Some("#role") => {
            context.matches_node(document, expression)
        }
        _ => false,
    }
}

/// Returns whether a date expression is true (`pe__eval_date_expr()`). Without a needed attribute, it is false. Records
/// when the result changes, except for a `date_spec`.
fn matches_date(document: &Document, expression: NodeId, context: &Context<'_>) -> bool {
    let now = context.now;
    let moment = |name| document.attribute(expression, name).and_then(|text| DateTime::parse(text, now));
    let second_after = |mut time: DateTime| {
        time.add_seconds(1);
        time
    };
    let (start, mut end) = (moment("start"), moment("end"));
    if let (Some(start), None) = (&start, end)
        && let Some(duration) = document.child(expression, Some("duration"))
    {
        end = Some(spec::end_of(document, duration, start));
    }
    let operation = document.attribute(expression, "operation").map(str::to_ascii_lowercase);
    match (operation.as_deref(), start, end) {
        (None | Some("in_range"), Some(start), _) if *now < start => {
            context.record_next_change(start);
            false
        }
        (None | Some("in_range"), _, Some(end)) => {
            let has_ended = *now > end;
            if !has_ended {
                context.record_next_change(second_after(end));
            }
            !has_ended
        }
        (None | Some("in_range"), start, None) => start.is_some(),
        (Some("gt"), Some(start), _) => {
            let has_begun = *now > start;
            if !has_begun {
                context.record_next_change(second_after(start));
            }
            has_begun
        }
        (Some("lt"), _, Some(end)) => {
            let is_before = *now < end;
            if is_before {
                context.record_next_change(end);
            }
            is_before
        }
        (Some("date_spec"), ..) => {
            let spec = document.child(expression, Some("date_spec"));
            spec.is_none_or(|spec| spec::matches(document, spec, now))
        }
        _ => false,
    }
}
