//! The values of expressions and their conversions (XPath 1.0, 4).

use super::{XPathError, budget::StepBudget, expression::Operator, nodes, nodes::Item};
use crate::document::Document;
use std::borrow::Cow;

#[derive(Clone, Debug)]
pub(super) enum Value {
    /// Nodes in document order without duplicates.
    Nodes(Vec<Item>),
    Boolean(bool),
    Number(f64),
    Text(String),
}

impl Value {
    /// Converts like XPath's `boolean()`: false for no nodes, empty text, 0 and NaN.
    pub(super) fn boolean(&self) -> bool {
        match self {
            Value::Nodes(items) => !items.is_empty(),
            Value::Boolean(boolean) => *boolean,
            Value::Number(number) => *number != 0.0 && !number.is_nan(),
            Value::Text(text) => !text.is_empty(),
        }
    }

    /// Converts like XPath's `number()`: NaN for text that is no number. Of several nodes, only the first counts.
    pub(super) fn number(&self, document: &Document, budget: &mut StepBudget) -> Result<f64, XPathError> {
        Ok(match self {
            Value::Boolean(boolean) => f64::from(u8::from(*boolean)),
            Value::Number(number) => *number,
            Value::Text(text) => number_of(text),
            Value::Nodes(_) => number_of(&self.text(document, budget)?),
        })
    }

    /// Converts like XPath's `string()`. Of several nodes, only the first counts; no nodes are an empty text.
    pub(super) fn text<'a>(
        &'a self,
        document: &'a Document,
        budget: &mut StepBudget,
    ) -> Result<Cow<'a, str>, XPathError> {
        let text = match self {
            Value::Nodes(items) => {
                return items.first().map_or(Ok(Cow::Borrowed("")), |item| nodes::text(document, *item, budget));
            }
            Value::Boolean(boolean) => Cow::Owned(boolean.to_string()),
            Value::Number(number) => Cow::Owned(format_number(*number)),
            Value::Text(text) => Cow::Borrowed(text.as_str()),
        };
        budget.spend_text(text.len())?;
        Ok(text)
    }

    /// Returns the set of nodes, or a type error for any other value.
    pub(super) fn nodes(self) -> Result<Vec<Item>, XPathError> {
        match self {
            Value::Nodes(items) => Ok(items),
            _ => Err(XPathError::Type("expected a set of nodes")),
        }
    }
}

/// Converts text such as `  -1.5 ` to a number. Returns NaN for other text, including exponents and plus signs.
pub(super) fn number_of(text: &str) -> f64 {
    let text = text.trim_matches([' ', '\t', '\n', '\r']);
    let digits = text.strip_prefix('-').unwrap_or(text);
    let is_plain = digits.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.');
    if is_plain && digits.bytes().any(|byte| byte.is_ascii_digit()) {
        text.parse().unwrap_or(f64::NAN)
    } else {
        f64::NAN
    }
}

/// Formats a number as XPath does: `Infinity`, `NaN`, no exponent, and `0` for negative zero.
fn format_number(number: f64) -> String {
    if number.is_infinite() {
        if number > 0.0 { "Infinity".to_owned() } else { "-Infinity".to_owned() }
    } else if number == 0.0 {
        "0".to_owned()
    } else {
        number.to_string()
    }
}

/// A value that is not a set of nodes, or the text of one node, in a comparison.
#[derive(Clone, Copy)]
enum Operand<'a> {
    Text(&'a str),
    Number(f64),
}

impl Operand<'_> {
    /// Converts to a number: NaN for text that is no number.
    fn number(self) -> f64 {
        match self {
            Operand::Text(text) => number_of(text),
            Operand::Number(number) => number,
        }
    }
}

/// Evaluates one of the six comparisons. For a set of nodes, one matching node is enough.
pub(super) fn compare(
    document: &Document,
    operator: Operator,
    left: &Value,
    right: &Value,
    budget: &mut StepBudget,
) -> Result<bool, XPathError> {
    let has_boolean = matches!(left, Value::Boolean(_)) || matches!(right, Value::Boolean(_));
    let has_nodes = matches!(left, Value::Nodes(_)) || matches!(right, Value::Nodes(_));
    if has_boolean && (has_nodes || is_equality(operator)) {
        return Ok(compare_numbers(
            operator,
            f64::from(u8::from(left.boolean())),
            f64::from(u8::from(right.boolean())),
        ));
    }
    let mut texts = |value| texts(document, value, budget);
    let (left_texts, right_texts) = (texts(left)?, texts(right)?);
    let (lefts, rights) = (comparison_operands(left, &left_texts), comparison_operands(right, &right_texts));
    for left in lefts {
        for right in &rights {
            budget.spend(1)?;
            if compare_operands(operator, left, *right) {
                return Ok(true);
            }
        }
    }
    Ok(false)
}

/// Returns the texts of a set of nodes; nothing for other values.
fn texts<'a>(document: &'a Document, value: &Value, budget: &mut StepBudget) -> Result<Vec<Cow<'a, str>>, XPathError> {
    let Value::Nodes(items) = value else { return Ok(Vec::new()) };
    items.iter().map(|item| nodes::text(document, *item, budget)).collect()
}

/// Returns a value's operands for a comparison: the `texts` of its nodes, or else the value itself. A boolean is 0 or
/// 1.
fn comparison_operands<'a>(value: &'a Value, texts: &'a [Cow<'a, str>]) -> Vec<Operand<'a>> {
    match value {
        Value::Nodes(_) => texts.iter().map(|text| Operand::Text(text)).collect(),
        Value::Boolean(boolean) => vec![Operand::Number(f64::from(u8::from(*boolean)))],
        Value::Number(number) => vec![Operand::Number(*number)],
        Value::Text(text) => vec![Operand::Text(text)],
    }
}

/// Compares two texts as texts for `=` and `!=`. Compares as numbers in all other cases.
fn compare_operands(operator: Operator, left: Operand<'_>, right: Operand<'_>) -> bool {
    match (left, right) {
        (Operand::Text(left), Operand::Text(right)) if is_equality(operator) => {
            (left == right) == (operator == Operator::Equal)
        }
        _ => compare_numbers(operator, left.number(), right.number()),
    }
}

/// Returns whether the operator is `=` or `!=`.
fn is_equality(operator: Operator) -> bool {
    matches!(operator, Operator::Equal | Operator::NotEqual)
}

/// Applies one of the six comparisons. Returns false for any other operator.
fn compare_numbers(operator: Operator, left: f64, right: f64) -> bool {
    match operator {
        Operator::Equal => left == right,
        Operator::NotEqual => left != right,
        Operator::Less => left < right,
        Operator::LessOrEqual => left <= right,
        Operator::Greater => left > right,
        Operator::GreaterOrEqual => left >= right,
        _ => false,
    }
}
