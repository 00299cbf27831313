//! What rules are evaluated for: a time and, where they apply to more than that, a node, an agent or an operation.

use crate::rules::Role;
use crate::values::{DateTime, parse_interval, to_millis};
use core_types::leading_integer;
use core_xml::{Document, Element, compare_versions};
use std::{cell::Cell, cmp::Ordering, collections::BTreeMap};

/// The subject of a rule (`pe_rule_eval_data_t`). Expressions about something that is `None` are false.
#[derive(Clone, Copy, Debug)]
pub struct Context<'a> {
    /// The time for which rules are evaluated.
    pub now: &'a DateTime,
    /// Whether the time is known. Otherwise, date expressions are false.
    pub is_time_known: bool,
    /// Whether rules are read as by pacemaker 3.0. Invalid ones are false, and a missing node has no attributes. A missing provider
    /// matches any, and neither `#role` nor `moon` has a meaning.
    pub is_strict: bool,
    /// The role of a resource, for expressions about `#role`.
    pub role: Role,
    /// Attributes of a node.
    pub node: Option<&'a BTreeMap<String, String>>,
    /// The agent of a resource.
    pub agent: Option<Agent<'a>>,
    /// Name and interval in milliseconds of an operation.
    pub operation: Option<(&'a str, u32)>,
    /// Values for expressions in location constraints.
    pub location: Option<Location<'a>>,
    /// Is set to the first time at which one of the evaluated rules may change.
    pub next_change: Option<&'a Cell<Option<DateTime>>>,
}

/// An agent as rules name it.
#[derive(Clone, Copy, Debug, Default)]
pub struct Agent<'a> {
    /// Class of the agent.
    pub class: Option<&'a str>,
    /// Provider, for classes that have them.
    pub provider: Option<&'a str>,
    /// Name within the class.
    pub name: Option<&'a str>,
}

/// The resource of a location constraint, to which its rules can refer.
#[derive(Clone, Copy, Debug)]
pub struct Location<'a> {
    /// The resource's parameters, for `value-source="param"`.
    pub parameters: &'a BTreeMap<String, String>,
    /// The resource's meta-attributes, for `value-source="meta"`.
    pub meta: &'a BTreeMap<String, String>,
    /// Parts of the resource's id that a pattern captured, for `%0` to `%9` in names of attributes.
    pub captures: &'a [Option<&'a str>],
}

impl<'a> Context<'a> {
    /// Creates a context that only knows the time.
    #[must_use]
    pub fn at(now: &'a DateTime) -> Context<'a> {
        Context {
            now,
            is_time_known: true,
            is_strict: false,
            role: Role::Unknown,
            node: None,
            agent: None,
            operation: None,
            location: None,
            next_change: None,
        }
    }

    /// Lowers [`Context::next_change`] to `time`, at which the result of a rule may change.
    pub(crate) fn record_next_change(&self, time: DateTime) {
        if let Some(next) = self.next_change
            && next.get().is_none_or(|known| time < known)
        {
            next.set(Some(time));
        }
    }

    /// Returns whether an `rsc_expression` matches the agent (`pe__eval_rsc_expr()`). A missing class or type matches
    /// any, but a missing provider matches only agents without one.
    pub(crate) fn matches_agent(&self, document: &Document, expression: Element) -> bool {
        let Some(agent) = self.agent.or(self.is_strict.then(Agent::default)) else { return false };
        let field = |name| document.attribute(expression, name);
        let is_match = |wanted: Option<&str>, value| wanted.is_none() || wanted == value;
        is_match(field("class"), agent.class)
            && (field("provider") == agent.provider || (self.is_strict && field("provider").is_none()))
            && is_match(field("type"), agent.name)
    }

    /// Returns whether an `op_expression` names the operation and, if it has an interval, that too
    /// (`pe__eval_op_expr()`).
    pub(crate) fn matches_operation(&self, document: &Document, expression: Element) -> bool {
        let Some((name, interval)) = self.operation else { return false };
        let parse = |text| parse_interval(text, self.now.release()).map(to_millis);
        let wanted = document.attribute(expression, "interval").map(parse);
        wanted.is_none_or(|wanted| wanted == Some(interval)) && document.attribute(expression, "name") == Some(name)
    }

    /// Returns whether an `expression` about a node attribute is true (`pe__eval_attr_expr()`). In a location
    /// constraint, the expected value can come from a parameter or meta-attribute of the resource.
    pub(crate) fn matches_node(&self, document: &Document, expression: Element) -> bool {
        let field = |name| document.attribute(expression, name);
        let Some(name) = field("attribute").filter(|_| self.node.is_some() || self.is_strict) else { return false };
        let mut wanted = field("value");
        let mut expanded = None;
        if let Some(location) = self.location {
            expanded = expand_captures(name, location.captures);
            wanted = wanted.filter(|value| self.is_strict || !value.is_empty());
            let source = field("value-source").unwrap_or_default().to_ascii_lowercase();
            let lookup = |table: &'a BTreeMap<String, String>, key: &str| table.get(key).map(String::as_str);
            wanted = match source.as_str() {
                "param" => wanted.and_then(|key| lookup(location.parameters, key)),
                "meta" => wanted.and_then(|key| lookup(location.meta, key)),
                _ => wanted,
            };
        }
        let value = self.node.and_then(|node| node.get(expanded.as_deref().unwrap_or(name))).map(String::as_str);
        is_comparison_true(value, wanted, field("type"), field("operation").unwrap_or_default())
    }

    /// Returns whether an `expression` about `#role` is true. Only the roles of promotable clones count as defined.
    pub(crate) fn matches_role(&self, document: &Document, expression: Element) -> bool {
        let field = |name| document.attribute(expression, name);
        let is_defined = self.role > Role::Started;
        let is_equal = field("value").and_then(Role::parse) == Some(self.role);
        match field("operation").map(str::to_ascii_lowercase).as_deref() {
            _ if self.role == Role::Unknown => false,
            Some("defined") => is_defined,
            Some("not_defined") => !is_defined,
            Some("eq") => is_equal,
            Some("ne") => is_defined && !is_equal,
            _ => false,
        }
    }
}

/// Replaces `%0` to `%9` by captured texts (`pe_expand_re_matches()`). Returns `None` without captures or for an empty result.
#[must_use]
pub fn expand_captures(text: &str, captures: &[Option<&str>]) -> Option<String> {
    if captures.is_empty() {
        return None;
    }
    let mut result = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(place) = rest.find('%') {
        result.push_str(&rest[..place]);
        rest = &rest[place + 1..];
        match rest.chars().next().and_then(|digit| digit.to_digit(10)) {
            Some(digit) => {
                result.push_str(captures.get(digit as usize).copied().flatten().unwrap_or_default());
                rest = &rest[1..];
            }
            None => result.push('%'),
        }
    }
    result.push_str(rest);
    Some(result).filter(|result| !result.is_empty())
}

/// Returns whether an attribute's `value` and the rule's `wanted` value satisfy an operation such as `defined`, `eq` or
/// `lt`. `kind` is the expression's `type`. Unknown operations are false.
fn is_comparison_true(value: Option<&str>, wanted: Option<&str>, kind: Option<&str>, operation: &str) -> bool {
    let operation = operation.to_ascii_lowercase();
    match (operation.as_str(), value, wanted) {
        ("defined", value, _) => value.is_some(),
        ("not_defined", value, _) => value.is_none(),
        ("eq", None, None) => true,
        ("ne", None, None) => false,
        ("eq" | "ne", None, _) | ("eq" | "ne", _, None) => operation == "ne",
        (_, Some(value), Some(wanted)) => {
            let order = compare(value, wanted, kind, &operation);
            match operation.as_str() {
                "eq" => order.is_eq(),
                "ne" => order.is_ne(),
                "lt" => order.is_lt(),
                "lte" => order.is_le(),
                "gt" => order.is_gt(),
                "gte" => order.is_ge(),
                _ => false,
            }
        }
        _ => false,
    }
}

/// Compares two values as the type `kind`. Without a type, `eq` and `ne` compare text and the other operations numbers.
/// Text ignores case, invalid numbers are compared as text, and an unknown type makes all values equal.
fn compare(one: &str, other: &str, kind: Option<&str>, operation: &str) -> Ordering {
    let as_text = || one.to_ascii_lowercase().cmp(&other.to_ascii_lowercase());
    let kind = match kind {
        Some(kind) => kind.to_ascii_lowercase(),
        None if matches!(operation, "eq" | "ne") => "string".to_owned(),
        None if one.contains('.') || other.contains('.') => "number".to_owned(),
        None => "integer".to_owned(),
    };
    match kind.as_str() {
        "string" => as_text(),
        "integer" => match (leading_integer(one), leading_integer(other)) {
            (Some((one, _)), Some((other, _))) => one.cmp(&other),
            _ => as_text(),
        },
        "number" => match (leading_number(one), leading_number(other)) {
            (Some(one), Some(other)) => one.partial_cmp(&other).unwrap_or(Ordering::Equal),
            _ => as_text(),
        },
        "version" => compare_versions(one, other),
        _ => Ordering::Equal,
    }
}

/// Parses the longest prefix that is a number.
fn leading_number(text: &str) -> Option<f64> {
    let text = text.trim_start();
    let ends = text.char_indices().map(|(start, letter)| start + letter.len_utf8());
    let ends: Vec<usize> = ends.take_while(|end| *end <= NUMBER_MAX).collect();
    ends.iter().rev().find_map(|end| text[..*end].parse().ok())
}

/// Maximum length of a number in a rule, in bytes.
const NUMBER_MAX: usize = 64;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn captures_replace_their_numbers() {
        let captures = [Some("db-7"), Some("7"), None];
        for (text, expected) in [
            ("site", Some("site")),
            ("load-%1", Some("load-7")),
            ("%0%2%9", Some("db-7")),
            ("100%", Some("100%")),
            ("%2", None),
        ] {
            assert_eq!(expand_captures(text, &captures).as_deref(), expected, "{text}");
        }
        assert_eq!(expand_captures("%1", &[]), None);
    }

    #[test]
    fn values_are_compared_by_type() {
        for (value, operation, wanted, kind, expected) in [
            (Some("Web"), "eq", Some("web"), None, true),
            (Some("10"), "gt", Some("9"), None, true),
            (Some("10"), "gt", Some("9"), Some("string"), false),
            (Some("1.5"), "lt", Some("1.25"), None, false),
            (Some("1.10.0"), "gt", Some("1.9.0"), Some("version"), true),
            (Some("x"), "lt", Some("y"), Some("integer"), true),
            (None, "ne", Some("x"), None, true),
            (None, "lt", Some("x"), None, false),
            (None, "not_defined", None, None, true),
        ] {
            assert_eq!(
                is_comparison_true(value, wanted, kind, operation),
                expected,
                "{value:?} {operation} {wanted:?}"
            );
        }
    }
}
