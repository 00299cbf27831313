//! Evaluates the parts of rules.

use crate::rules::{Context, spec, strict::is_valid_expression};
use crate::values::DateTime;
use core_xml::{Document, Element};

/// Returns whether an expression is true (`pe_eval_subexpr()`).
pub(crate) fn holds(document: &Document, expression: Element, context: &Context<'_>) -> bool {
    match document.name(expression) {
        _ if context.is_strict && !is_valid_expression(document, expression, context) => false,
        Some("date_expression") if context.is_time_known => {
            matches!(Timing::of(document, expression, context), Timing::Within | Timing::Matching)
        }
        Some("rsc_expression") => context.matches_agent(document, expression),
        Some("op_expression") => context.matches_operation(document, expression),
        Some("expression") if !context.is_strict && document.attribute(expression, "attribute") == Some("#role") => {
            context.matches_role(document, expression)
        }
        Some("expression") => context.matches_node(document, expression),
        _ => false,
    }
}

/// Where a time lies for a date expression.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Timing {
    /// Before its range.
    Before,
    /// In its range.
    Within,
    /// It matches the `date_spec`.
    Matching,
    /// After its range.
    After,
    /// The expression lacks an attribute.
    Unknown,
}

impl Timing {
    /// Evaluates a date expression. Records when the result changes, except for a `date_spec`.
    #[must_use]
    pub fn of(document: &Document, expression: Element, context: &Context<'_>) -> Timing {
        let now = context.now;
        let moment = |name| document.attribute(expression, name).and_then(|text| DateTime::parse(text, now));
        let second_after = |mut time: DateTime| {
            time.add_seconds(1);
            time
        };
        let start = moment("start");
        let end = moment("end")
            .or_else(|| Some(spec::end_of(document, document.child(expression, Some("duration"))?, &start?)));
        // the first second in the range, and the first one after it
        let range = match document.attribute(expression, "operation").map(str::to_ascii_lowercase).as_deref() {
            None | Some("in_range") => (start, end.map(second_after)),
            Some("gt") => (start.map(second_after), None),
            Some("lt") => (None, end),
            Some("date_spec") => {
                let spec = document.child(expression, Some("date_spec"));
                return spec.map_or(Timing::Matching, |spec| spec::timing(document, spec, context));
            }
            _ => (None, None),
        };
        let (timing, next_change) = match range {
            (None, None) => (Timing::Unknown, None),
            (Some(first), _) if *now < first => (Timing::Before, Some(first)),
            (_, Some(after)) if *now >= after => (Timing::After, None),
            (_, after) => (Timing::Within, after),
        };
        if let Some(time) = next_change {
            context.record_next_change(time);
        }
        timing
    }
}
