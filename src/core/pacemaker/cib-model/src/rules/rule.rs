//! Evaluates rules and their parts.

use crate::rules::{Context, expression, is_valid_rule, limits::RULE_DEPTH_MAX};
use crate::values::DateTime;
use core_xml::{Document, Element};
use std::collections::HashMap;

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
        let mut evaluation = Evaluation::new(document, self);
        rules.peek().is_none() || rules.any(|rule| evaluation.holds(rule, RULE_DEPTH_MAX))
    }

    /// Returns whether a rule is true (`pe_eval_expr()`).
    #[must_use]
    pub fn matches(&self, document: &Document, rule: Element) -> bool {
        Evaluation::new(document, self).holds(rule, RULE_DEPTH_MAX)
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

/// The evaluation of rules in one context.
struct Evaluation<'a, 'b> {
    document: &'a Document,
    context: &'a Context<'b>,
    /// Results of referenced rules. Evaluating each reference anew could take exponential time.
    shared: HashMap<Element, bool>,
}

impl<'a, 'b> Evaluation<'a, 'b> {
    fn new(document: &'a Document, context: &'a Context<'b>) -> Self {
        Evaluation { document, context, shared: HashMap::new() }
    }

    /// Returns whether a rule or a reference to one is true. An unresolved reference is true. A rule is false if it is nested
    /// more than `levels` deep or inside itself, which [`crate::rules::limits`] reports.
    fn holds(&mut self, rule: Element, levels: usize) -> bool {
        if levels == 0 || (self.context.is_strict && !is_valid_rule(self.document, rule)) {
            return false;
        }
        let Some(target) = referenced(self.document, rule) else { return true };
        if target == rule {
            return self.combine_parts(rule, levels);
        }

        if let Some(result) = self.shared.get(&target) {
            return *result;
        }
        self.shared.insert(target, false);
        let result = self.combine_parts(target, levels);
        self.shared.insert(target, result);
        result
    }

    /// Returns whether all parts of a rule are true, or with `or` at least one.
    fn combine_parts(&mut self, rule: Element, levels: usize) -> bool {
        let document = self.document;
        if self.context.is_strict && document.child(rule, None).is_none() {
            return true;
        }

        let is_or = document.attribute(rule, "boolean-op").is_some_and(|word| word.eq_ignore_ascii_case("or"));
        let mut parts = document.elements(rule).map(|part| match document.name(part) {
            Some("rule") => self.holds(part, levels - 1),
            _ => expression::holds(document, part, self.context),
        });
        if is_or { parts.any(|held| held) } else { parts.all(|held| held) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::Limits;

    #[test]
    fn the_number_of_rules_is_not_limited() {
        let holds = |text: String| {
            let document = Document::parse(&text, Limits::default()).unwrap();
            rules_hold(&document, document.root(), &DateTime::EPOCH)
        };
        let never = "<rule boolean-op='or'/>".repeat(5000);
        assert!(holds(format!("<a><rule boolean-op='or'>{never}<rule/></rule></a>")));
        assert!(!holds(format!("<a><rule boolean-op='or'>{never}</rule></a>")));

        // written out, these are 2^100 rules
        let double = |id| format!("<rule id='r{id}'><rule id-ref='r{0}'/><rule id-ref='r{0}'/></rule>", id + 1);
        let shared: String = (0..100).map(double).collect();
        assert!(holds(format!("<a><rule id-ref='r0'/><b>{shared}<rule id='r100'/></b></a>")));
    }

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
