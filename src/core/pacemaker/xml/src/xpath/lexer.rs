//! Splits an expression into tokens (XPath 1.0, 3.7).

use super::XPathError;

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Token<'a> {
    /// `( ) [ ] . .. @ , :: / // | + - = != < <= > >= *` (as a name test), `$`
    Symbol(&'static str),
    /// `and or mod div *` (as a product)
    Operator(&'static str),
    Name(&'a str),
    Number(f64),
    Literal(&'a str),
}

/// Symbols. Longer ones come before their prefixes.
const SYMBOLS: [&str; 20] =
    ["..", "::", "//", "!=", "<=", ">=", "(", ")", "[", "]", ".", "@", ",", "/", "|", "+", "-", "=", "<", ">"];

/// A token with its position in bytes.
pub(super) type Placed<'a> = (usize, Token<'a>);

/// Splits an expression into tokens with their byte positions. Returns a syntax error at the first invalid one.
pub(super) fn tokens(text: &str) -> Result<Vec<Placed<'_>>, XPathError> {
    let mut tokens: Vec<Placed<'_>> = Vec::new();
    let mut rest = text.trim_start();
    while !rest.is_empty() {
        let position = text.len() - rest.len();
        let after_operand = tokens.last().is_some_and(|(_, token)| ends_operand(token));
        let (token, length) = next_token(rest, after_operand)
            .map_err(|reason| XPathError::Syntax { position: position + 1, reason: reason.to_owned() })?;
        tokens.push((position, token));
        rest = rest[length..].trim_start();
    }
    Ok(tokens)
}

/// Returns whether only an operator can follow. `*`, `and` and similar tokens are then operators.
fn ends_operand(token: &Token<'_>) -> bool {
    match token {
        Token::Symbol(symbol) => matches!(*symbol, ")" | "]" | "." | ".." | "*"),
        Token::Operator(_) => false,
        Token::Name(_) | Token::Number(_) | Token::Literal(_) => true,
    }
}

/// Returns the first token of a text that is not empty, and its length in bytes. With `after_operand`, `*` and names
/// must be operators.
fn next_token(rest: &str, after_operand: bool) -> Result<(Token<'_>, usize), &'static str> {
    let first = rest.as_bytes()[0];
    if first == b'"' || first == b'\'' {
        let inside = &rest[1..];
        let end = inside.find(char::from(first)).ok_or("unterminated text")?;
        return Ok((Token::Literal(&inside[..end]), end + 2));
    }
    let digit_follows = rest.as_bytes().get(1).is_some_and(u8::is_ascii_digit);
    if first.is_ascii_digit() || (first == b'.' && digit_follows) {
        let length = number_length(rest);
        return Ok((Token::Number(rest[..length].parse().map_err(|_| "invalid number")?), length));
    }
    if first == b'*' {
        return Ok((if after_operand { Token::Operator("*") } else { Token::Symbol("*") }, 1));
    }
    if let Some(symbol) = SYMBOLS.iter().find(|symbol| rest.starts_with(**symbol)) {
        return Ok((Token::Symbol(symbol), symbol.len()));
    }
    let length = name_length(rest);
    match &rest[..length] {
        "" => Err("unknown token"),
        name if after_operand => ["and", "or", "mod", "div"]
            .into_iter()
            .find(|operator| *operator == name)
            .map(|operator| (Token::Operator(operator), length))
            .ok_or("expected an operator"),
        name => Ok((Token::Name(name), length)),
    }
}

/// Returns the length of the number at the start of a text. Like libxml2, accepts an exponent, which XPath 1.0 lacks.
fn number_length(text: &str) -> usize {
    let is_digit = |character: char| character.is_ascii_digit();
    let mut rest = text.trim_start_matches(is_digit);
    if let Some(fraction) = rest.strip_prefix('.') {
        rest = fraction.trim_start_matches(is_digit);
    }
    if let Some(exponent) = rest.strip_prefix(['e', 'E']) {
        rest = exponent.strip_prefix(['+', '-']).unwrap_or(exponent).trim_start_matches(is_digit);
    }
    text.len() - rest.len()
}

/// Returns the length of the name at the start of a text in bytes, or 0. Names contain no colon.
fn name_length(text: &str) -> usize {
    let is_start = |character: char| character.is_alphabetic() || character == '_';
    let is_continuation = |character: char| character.is_alphanumeric() || matches!(character, '_' | '-' | '.');
    if text.starts_with(is_start) {
        text.find(|character| !is_continuation(character)).unwrap_or(text.len())
    } else {
        0
    }
}
