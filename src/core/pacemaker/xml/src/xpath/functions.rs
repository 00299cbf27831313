//! XPath functions (XPath 1.0, 4.1 to 4.4).

use super::{
    XPathError,
    eval::{Context, Evaluation},
    expression::{Expression, Function},
    nodes,
    value::{SPACES, Value, number_of},
};
use std::borrow::Cow;

impl Evaluation<'_> {
    /// Evaluates the arguments and applies a function. The parser has checked their number.
    pub(super) fn call(
        &mut self,
        function: Function,
        arguments: &[Expression],
        context: Context,
    ) -> Result<Value, XPathError> {
        let values =
            arguments.iter().map(|argument| self.evaluate(argument, context)).collect::<Result<Vec<_>, _>>()?;
        let (document, budget) = (self.document, &mut self.budget);
        // without an argument, many functions use the context node
        let subject = || values.first().cloned().unwrap_or(Value::Nodes(context.item.into_iter().collect()));
        let subject = match function {
            Function::Last | Function::Position | Function::True | Function::False => Value::Boolean(false),
            _ => subject(),
        };
        let mut text = |value: &Value| value.text(document, budget).map(Cow::into_owned);
        Ok(match function {
            Function::Last => number(context.size),
            Function::Position => number(context.position),
            Function::Count => number(subject.nodes()?.len()),
            Function::Id => Value::Nodes(self.find_by_ids(&subject)?),
            Function::LocalName | Function::Name => {
                let items = subject.nodes()?;
                Value::Text(items.first().map_or_default(|item| nodes::name(document, *item)).to_owned())
            }
            Function::NamespaceUri => subject.nodes().map(|_| Value::Text(String::new()))?,
            Function::String => Value::Text(text(&subject)?),
            Function::Concat => Value::Text(values.iter().map(text).collect::<Result<_, _>>()?),
            Function::StartsWith => Value::Boolean(text(&values[0])?.starts_with(&text(&values[1])?)),
            Function::Contains => Value::Boolean(text(&values[0])?.contains(&text(&values[1])?)),
            Function::SubstringBefore => Value::Text(
                text(&values[0])?.split_once(&text(&values[1])?).map_or("", |(before, _)| before).to_owned(),
            ),
            Function::SubstringAfter => {
                Value::Text(text(&values[0])?.split_once(&text(&values[1])?).map_or("", |(_, after)| after).to_owned())
            }
            Function::Substring => {
                let whole = text(&values[0])?;
                let length = values.get(2).map(|length| length.number(document, budget)).transpose()?;
                Value::Text(substring(&whole, values[1].number(document, budget)?, length))
            }
            Function::StringLength => number(text(&subject)?.chars().count()),
            Function::NormalizeSpace => Value::Text(normalize_space(&text(&subject)?)),
            Function::Translate => {
                let (whole, from, to) = (text(&values[0])?, text(&values[1])?, text(&values[2])?);
                budget.spend_text(whole.len().saturating_mul(from.len()))?;
                Value::Text(translate(&whole, &from, &to))
            }
            Function::Boolean => Value::Boolean(values[0].boolean()),
            Function::Not => Value::Boolean(!values[0].boolean()),
            Function::True => Value::Boolean(true),
            // No element has `xml:lang`, because the parser drops prefixes.
            Function::False | Function::Lang => Value::Boolean(false),
            Function::Number => Value::Number(subject.number(document, budget)?),
            Function::Sum => {
                let mut sum = 0.0;
                for item in subject.nodes()? {
                    sum += number_of(&nodes::text(document, item, budget)?);
                }
                Value::Number(sum)
            }
            Function::Floor => Value::Number(values[0].number(document, budget)?.floor()),
            Function::Ceiling => Value::Number(values[0].number(document, budget)?.ceil()),
            Function::Round => Value::Number(round(values[0].number(document, budget)?)),
        })
    }
}

/// Converts a count to an XPath number. This is exact, because no document has 2^53 nodes.
fn number(count: usize) -> Value {
    Value::Number(count as f64)
}

/// Rounds to the nearest integer, halves upwards.
fn round(number: f64) -> f64 {
    if number.is_finite() { (number + 0.5).floor().copysign(number) } else { number }
}

/// Returns the characters at positions from `start` to before `start + length`, both rounded. Positions are counted from 1.
fn substring(text: &str, start: f64, length: Option<f64>) -> String {
    let first = round(start);
    let end = length.map_or(f64::INFINITY, |length| first + round(length));
    let is_inside = |index: usize| {
        let index = index as f64 + 1.0;
        index >= first && index < end
    };
    text.chars().enumerate().filter(|(index, _)| is_inside(*index)).map(|(_, character)| character).collect()
}

/// Removes white space at both ends and replaces each inner run by one space.
fn normalize_space(text: &str) -> String {
    text.split(SPACES).filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ")
}

/// Replaces each character in `from` by the one at the same index in `to`, or removes it if `to` is shorter.
fn translate(text: &str, from: &str, to: &str) -> String {
    let to: Vec<char> = to.chars().collect();
    text.chars()
        .filter_map(|character| match from.chars().position(|candidate| candidate == character) {
            Some(index) => to.get(index).copied(),
            None => Some(character),
        })
        .collect()
}
