//! The values of expressions and their conversions (XPath 1.0, 4).

use super::{XPathError, budget::StepBudget, expression::Operator, nodes, nodes::Item};
use crate::document::Document;
use std::borrow::Cow;

/// The characters that count as white space.
pub(super) const SPACES: [char; 4] = [' ', '\t', '\n', '\r'];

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

/// Converts text such as `  -1.5 ` to a number, or else to NaN. Like libxml2, accepts an exponent, and takes missing digits after
/// `-` or `e` for 0.
pub(super) fn number_of(text: &str) -> f64 {
    let text = text.trim_matches(SPACES);
    let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, ""));
    let digits = mantissa.strip_prefix('-').unwrap_or(mantissa);
    if !digits.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.') {
        return f64::NAN;
    }

    let mantissa = if mantissa == "-" { "-0" } else { mantissa };
    let number = match exponent {
        "" | "+" | "-" => mantissa.parse(),
        _ => format!("{mantissa}e{exponent}").parse(),
    };
    number.unwrap_or(f64::NAN)
}

/// Formats a number as libxml2 does: with about 15 digits, and with an exponent if it is very large or very small.
fn format_number(number: f64) -> String {
    let size = number.abs();
    if number.is_nan() {
        return "NaN".to_owned();
    }
    if number.is_infinite() {
        return if number > 0.0 { "Infinity" } else { "-Infinity" }.to_owned();
    }
    if number.fract() == 0.0 && number > f64::from(i32::MIN) && number < f64::from(i32::MAX) {
        // The addition turns -0 into 0.
        return (number + 0.0).to_string();
    }

    let trim = |digits: &str| digits.trim_end_matches('0').trim_end_matches('.').to_owned();
    let scientific = format!("{number:.14e}");
    let (mantissa, exponent) = scientific.split_once('e').unwrap_or_default();
    let exponent: i32 = exponent.parse().unwrap_or(0);
    if !(1e-5..=1e9).contains(&size) {
        return format!("{}e{exponent:+03}", trim(mantissa));
    }

    let decimals = if exponent == 0 { 15 } else { 14_i32.abs_diff(exponent) as usize };
    trim(&format!("{number:.decimals$}"))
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
