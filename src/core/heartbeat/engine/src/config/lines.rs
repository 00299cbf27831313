//! Decodes a file and splits it into statements: lines without comments, joined where they end in a backslash.

use crate::config::problem::Problem;
use core_types::text::{MARK, from_bytes};
use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE};

/// The character that DOS programs write at the end of a file.
const END_OF_FILE: char = '\u{1a}';

/// Decodes UTF-8 or UTF-16. Lines end in `\n` afterwards.
pub(crate) fn decode(content: &[u8]) -> String {
    let (encoding, start) = Encoding::for_bom(content).unwrap_or(match content {
        [1..=255, 0, ..] => (UTF_16LE, 0),
        [0, 1..=255, ..] => (UTF_16BE, 0),
        _ => (UTF_8, 0),
    });
    let text = if encoding == UTF_8 {
        from_bytes(&content[start..])
    } else {
        encoding.decode_without_bom_handling(&content[start..]).0
    };
    let text = text.trim_start_matches('\u{feff}').trim_end_matches(END_OF_FILE);
    text.replace("\r\r\n", "\n").replace("\r\n", "\n").replace('\r', "\n")
}

/// The backslashes at the end of a line that continue it.
#[derive(Clone, Copy)]
pub(crate) enum Continuation {
    /// All, even in the middle of a word.
    Anywhere,
    /// Those that are a word of their own. Others are text, such as the end of a password.
    BetweenWords,
}

impl Continuation {
    /// Returns a continued line without its backslash, or `None` for other lines.
    fn strip(self, line: &str) -> Option<&str> {
        let start = line.trim_end().strip_suffix('\\')?;
        let is_word = start.chars().next_back().is_none_or(char::is_whitespace);
        (is_word || matches!(self, Continuation::Anywhere)).then_some(start)
    }
}

/// A statement, with the number of its first line.
pub(crate) struct Statement {
    pub(crate) line: usize,
    pub(crate) text: String,
}

/// Returns the statements that are not empty. Fails at a control character outside a comment.
pub(crate) fn statements(file: &str, content: &[u8], continuation: Continuation) -> Result<Vec<Statement>, Problem> {
    let mut statements = Vec::new();
    let mut open: Option<Statement> = None;
    for (text, line) in decode(content).lines().zip(1..) {
        let (code, comment) = text.split_once('#').unwrap_or((text, ""));
        // The stand-ins of these bytes would pass for white space or control characters.
        if code.match_indices(MARK).any(|(at, _)| code[..at].ends_with(|c| matches!(c, '\u{80}'..='\u{a0}'))) {
            return Err(Problem::new(file, line, "a character has an unknown encoding; save the file as UTF-8"));
        }
        if let Some(control) = code.chars().find(|c| c.is_control() && !c.is_whitespace()) {
            return Err(Problem::new(
                file,
                line,
                format!("control character {control:?}; save the file as plain text"),
            ));
        }
        if code.trim().is_empty() && continuation.strip(comment).is_some() {
            continue; // a line of a statement that is commented out does not end it
        }
        let start = continuation.strip(code);
        open.get_or_insert(Statement { line, text: String::new() }).text.push_str(start.unwrap_or(code));
        if start.is_none() {
            statements.extend(open.take());
        }
    }
    statements.extend(open);
    statements.retain(|statement| !statement.text.trim().is_empty());
    Ok(statements)
}

/// Returns the first word and the rest, without white space around them.
pub(crate) fn split_word(text: &str) -> (&str, &str) {
    let text = text.trim();
    text.split_once(char::is_whitespace).map_or((text, ""), |(word, rest)| (word, rest.trim_start()))
}
