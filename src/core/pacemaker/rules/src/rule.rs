//! Evaluates rules and their parts.

use crate::{Context, expression, is_valid_rule};
use core_values::DateTime;
use core_xml::{Document, Element};

/// Maximum depth of nested rules. Rules can refer to each other in a cycle.
const DEPTH_MAX: usize = 64;
/// Maximum number of rules per block.
const RULES_MAX: usize = 1000;

/// Returns whether a block is in effect at a time. Expressions about anything but the time are false.
#[must_use]
pub fn rules_hold(document: &Document, block: Element, now: &DateTime) -> bool {
    Context::at(now).is_in_effect(document, block)
}

impl Context<'_> {
    /// Returns whether a block is in effect: it has no rule, or one that is true (`pe_eval_rules()`).
    #[must_use]
    pub fn is_in_effect(&self, document: &Document, block: Element) -> bool {
        let rules = document.elements(block).filter(|node| document.name(*node) == Some("rule"));
        let mut rules = rules.take(if self.is_strict { 1 } else { usize::MAX }).peekable();
        let mut left = RULES_MAX;
        rules.peek().is_none() || rules.any(|rule| holds(document, rule, self, DEPTH_MAX, &mut left))
    }

    /// Returns whether a rule is true (`pe_eval_expr()`).
    #[must_use]
    pub fn matches(&self, document: &Document, rule: Element) -> bool {
        holds(document, rule, self, DEPTH_MAX, &mut { RULES_MAX })
    }

    /// Returns whether a part of a rule is true: an expression, or another rule (`pe_eval_subexpr()`).
    #[must_use]
    pub fn matches_part(&self, document: &Document, part: Element) -> bool {
        match document.name(part) {
            Some("rule") => self.matches(document, part),
            _ => expression::holds(document, part, self),
        }
    }
}

/// Returns the node itself, or the only element with the same name and the id in `id-ref`, if any (`expand_idref()`).
#[must_use]
pub fn referenced(document: &Document, node: Element) -> Option<Element> {
    let Some(id) = document.attribute(node, "id-ref") else { return Some(node) };
    let mut found = document.with_id(id).iter().filter(|other| document.name(**other) == document.name(node));
    let first = found.next()?;
    found.next().is_none().then_some(*first)
}

/// Returns whether a rule is true (`pe_eval_expr()`): all of its parts, or with `or` at least one. A rule whose
/// `id-ref` cannot be resolved is true. A rule is false once `depth` or `left`, the remaining levels and rules, is used
/// up.
fn holds(document: &Document, rule: Element, context: &Context<'_>, depth: usize, left: &mut usize) -> bool {
    let (Some(depth), Some(remaining)) = (depth.checked_sub(1), left.checked_sub(1)) else { return false };
    *left = remaining;
    if context.is_strict && !is_valid_rule(document, rule) {
        return false;
    }
    let Some(rule) = referenced(document, rule) else { return true };
    if context.is_strict && document.child(rule, None).is_none() {
        return true;
    }
    let any = document.attribute(rule, "boolean-op").is_some_and(|word| word.eq_ignore_ascii_case("or"));
    let mut parts = document.elements(rule).map(|part| match document.name(part) {
        Some("rule") => holds(document, part, context, depth, left),
        _ => expression::holds(document, part, context),
    });
    if any { parts.any(|held| held) } else { parts.all(|held| held) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::Limits;

    #[test]
    fn circular_rules_are_limited() {
        let rule = |id: &str, other: &str| {
            let reference = format!("<rule id='x' id-ref='{other}'/>");
            format!("<rule id='{id}'>{reference}{reference}</rule>")
        };
        let text = format!("<a>{}{}</a>", rule("one", "other"), rule("other", "one"));
        let document = Document::parse(&text, Limits::default()).unwrap();
        assert!(!rules_hold(&document, document.root(), &DateTime::new(2026, 1, 1, 0, 0).unwrap()));
    }
}
