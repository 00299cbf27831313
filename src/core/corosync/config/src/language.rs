//! Parses corosync.conf: `section {`, `key: value`, `}` and comments. Sections nest. A key's full name starts with the
//! names of its sections.

use crate::error::{Error, Place, message_or_fallback};

/// The reference's line buffer in bytes, with newline and NUL.
const LINE_SIZE: usize = 512;
/// The size of a key's full name in bytes (`ICMAP_KEYNAME_MAXLEN`).
const NAME_SIZE: usize = 255;
/// The start of UTF-8 files that Windows programs save.
const BYTE_ORDER_MARK: &[u8] = b"\xef\xbb\xbf";
/// A non-breaking space in UTF-8. Text copied from web pages contains them.
const NO_BREAK_SPACE: &[u8] = b"\xc2\xa0";
/// Maximum size of an error message in bytes, with its NUL.
const ERROR_SIZE: usize = 384;

/// A `key: value` line. Only values may contain invalid UTF-8.
pub(crate) struct Item<'a> {
    /// The key's full name, with the names of its sections.
    pub(crate) path: &'a str,
    /// The key without its sections.
    pub(crate) key: &'a str,
    pub(crate) value: &'a [u8],
    pub(crate) line: usize,
}

/// The receiver of a file's contents. Sections inherit the state of the section around them.
pub(crate) trait Sink {
    type State: Copy + Default;
    /// Handles the start of a section with the full name `path`. Returns its state; `state` is that of the outer one.
    fn open(&mut self, path: &str, line: usize, state: Self::State) -> Result<Self::State, String>;
    /// Handles a `key: value` line in a section with this state. An error ends the parsing.
    fn item(&mut self, item: &Item<'_>, state: Self::State) -> Result<(), String>;
    /// Handles the closing brace of a section with this state. An error ends the parsing.
    fn close(&mut self, state: Self::State) -> Result<(), String>;
}

/// Parses a file's contents and passes its sections and keys to `sink`. Stops at the first error. `file` is only the
/// name for messages.
pub(crate) fn read<S: Sink>(file: &str, contents: &[u8], sink: &mut S) -> Result<(), Error> {
    let mut sections = vec![OpenSection { path: String::new(), line: 0, state: S::State::default() }];
    let mut line = 0;
    let mut rest = contents.strip_prefix(BYTE_ORDER_MARK).unwrap_or(contents);
    if is_utf16(rest) {
        return Err(parser_error(file, 1, None, "The file is encoded in UTF-16. Save it in UTF-8"));
    }
    while let Some((text, after)) = next_line(rest) {
        line += 1;
        let written = &rest[..rest.len() - after.len()];
        rest = after;
        let step = text.and_then(|text| parse_line(text, line, &mut sections, sink));
        step.map_err(|(key, reason)| parser_error(file, line, key, &add_hidden_cause(reason, written)))?;
    }
    match &sections[..] {
        [_, .., OpenSection { path, line: start, .. }] => {
            let reason = format!("Missing closing brace of section {path}, which starts in line {start}");
            Err(parser_error(file, line, None, &reason))
        }
        _ => Ok(()),
    }
}

/// A section that is not closed yet. The first one is the file itself.
struct OpenSection<State> {
    path: String,
    line: usize,
    state: State,
}

/// Returns whether text is in UTF-16, by its byte-order mark or by the zero byte in each of its first two letters.
fn is_utf16(text: &[u8]) -> bool {
    matches!(text, [0xff, 0xfe, ..] | [0xfe, 0xff, ..] | [1..=255, 0, 1..=255, 0, ..] | [0, 1..=255, 0, 1..=255, ..])
}

/// Returns whether a line is really several, which end with a carriage return alone.
pub(crate) fn has_cr_line_end(line: &[u8]) -> bool {
    line.trim_ascii().contains(&b'\r')
}

/// Adds to the reason of an error what an editor may not show of its line.
fn add_hidden_cause(reason: String, line: &[u8]) -> String {
    let sentence = reason.trim_end_matches('.');
    if has_cr_line_end(line) {
        return format!("{sentence}. The file has CR line ends: save it with LF line ends");
    }

    let line = line.strip_suffix(b"\r\n").unwrap_or(line);
    match core_spelling::name_invisible(&String::from_utf8_lossy(line)) {
        Some(character) => format!("{sentence}. The line contains {character}"),
        None => reason,
    }
}

/// An error: the key that it concerns, if any, and the message.
type LineError = (Option<String>, String);

/// The text of a line, or an error if the line is too long.
type Line<'a> = Result<&'a [u8], LineError>;

/// Returns an error that concerns no key.
fn line_error(reason: &str) -> LineError {
    (None, reason.to_owned())
}

/// Returns the error `parser error: FILE:LINE: REASON`. A message that is too long is replaced by a fixed one.
fn parser_error(file: &str, line: usize, key: Option<String>, reason: &str) -> Error {
    let reason = format!("parser error: {file}:{line}: {reason}");
    let reason = message_or_fallback(reason, ERROR_SIZE, "Can't format parser error message");
    Error { key, place: Some(Place { file: file.to_owned(), line }), ..Error::new(reason) }
}

/// Returns the next line, up to its first NUL, and the rest of the file. Splits lines like C's `fgets`.
fn next_line(rest: &[u8]) -> Option<(Line<'_>, &[u8])> {
    if rest.is_empty() {
        return None;
    }
    let room = &rest[..rest.len().min(LINE_SIZE - 1)];
    let length = room.iter().position(|&byte| byte == b'\n').map_or(room.len(), |at| at + 1);
    let (line, after) = rest.split_at(length);
    let at_end = after.is_empty() && !line.ends_with(b"\n") && length < LINE_SIZE - 1;
    let text = line.split(|&byte| byte == 0).next().unwrap_or_default();
    if !text.is_empty() && !text.ends_with(b"\n") && !at_end {
        return Some((Err(line_error("Line too long")), after));
    }
    let text = text.strip_suffix(b"\n").unwrap_or(text);
    Some((Ok(text.strip_suffix(b"\r").unwrap_or(text)), after))
}

/// Passes a section's start, a key or a section's end to `sink`, and updates the stack of open `sections`. Skips
/// comments and blank lines.
fn parse_line<S: Sink>(
    line: &[u8],
    number: usize,
    sections: &mut Vec<OpenSection<S::State>>,
    sink: &mut S,
) -> Result<(), LineError> {
    let line = trim(line, b"");
    let bare = strip_spaces(line, b"");
    if bare.is_empty() || bare[0] == b'#' {
        return Ok(());
    }
    let Some((path, state)) = sections.last().map(|section| (section.path.clone(), section.state)) else {
        return Err(line_error("Unexpected closing brace"));
    };
    if let Some((name, after)) = split_at_first(line, b'{') {
        let inner = section_path(name, after, &path)?;
        let state = sink.open(&inner, number, state).map_err(|reason| (Some(inner.clone()), reason))?;
        sections.push(OpenSection { path: inner, line: number, state });
        return Ok(());
    }
    if let Some((key, value)) = split_at_first(line, b':') {
        let key = String::from_utf8_lossy(strip_spaces(key, b":{")).into_owned();
        let path = join_path(&path, &key).ok_or_else(|| line_error("New key makes total cmap path too long"))?;
        let item = Item { path: &path, key: &key, value: trim(value, b""), line: number };
        return sink.item(&item, state).map_err(|reason| (Some(path.clone()), reason));
    }
    if !line.contains(&b'}') {
        return Err(line_error("Line is not opening or closing section or key value"));
    }
    if bare != b"}" {
        return Err(line_error("Extra characters before or after closing bracket '}'"));
    }
    if sections.len() == 1 {
        return Err(line_error("Unexpected closing brace"));
    }
    sink.close(state).map_err(|reason| (Some(path), reason))?;
    sections.pop();
    Ok(())
}

/// Returns the full name of a section that starts inside `path`. `name` and `after` are the texts before and after its
/// brace. Fails if the name is empty or too long, or if text follows the brace.
fn section_path(name: &[u8], after: &[u8], path: &str) -> Result<String, LineError> {
    let name = strip_spaces(name, b":{");
    if name.is_empty() {
        return Err(line_error("Missing section name before opening bracket '{'"));
    }
    if !strip_spaces(after, b"").is_empty() {
        return Err(line_error("Extra characters after opening bracket '{'"));
    }
    let name = String::from_utf8_lossy(name);
    join_path(path, &name).ok_or_else(|| line_error("Start of section makes total cmap path too long"))
}

/// Returns `PATH.NAME`, or only the name if the path is empty. Returns `None` if it is too long for a key.
fn join_path(path: &str, name: &str) -> Option<String> {
    if path.len() + name.len() + 1 >= NAME_SIZE {
        return None;
    }
    Some(if path.is_empty() { name.to_owned() } else { format!("{path}.{name}") })
}

/// Returns the parts before and after the first byte `at`, or `None` if there is no such byte.
fn split_at_first(line: &[u8], at: u8) -> Option<(&[u8], &[u8])> {
    let position = line.iter().position(|&byte| byte == at)?;
    Some((&line[..position], &line[position + 1..]))
}

/// Returns whether a byte is a space or a tab.
fn is_blank(byte: u8) -> bool {
    byte == b' ' || byte == b'\t'
}

/// Removes blanks at both ends, and bytes in `more` at the end. If only such bytes are left, the first one stays.
fn trim<'a>(text: &'a [u8], more: &[u8]) -> &'a [u8] {
    let start = text.iter().position(|&byte| !is_blank(byte)).unwrap_or(text.len());
    let mut text = &text[start..];
    while let [head @ .., last] = text {
        if head.is_empty() || !(is_blank(*last) || more.contains(last)) {
            break;
        }
        text = head;
    }
    text
}

/// Removes blanks and non-breaking spaces at both ends, and bytes of `more` at the end. Use it only where the reference
/// refuses non-breaking spaces: in values that it accepts, they are part of the text.
pub(crate) fn strip_spaces<'a>(text: &'a [u8], more: &[u8]) -> &'a [u8] {
    let mut text = trim(text, more);
    loop {
        let stripped = strip_latin1_spaces(text.strip_prefix(NO_BREAK_SPACE).unwrap_or(text));
        let stripped = trim(stripped.strip_suffix(NO_BREAK_SPACE).unwrap_or(stripped), more);
        if stripped.len() == text.len() {
            return text;
        }
        text = stripped;
    }
}

/// Removes blanks and Latin-1's non-breaking spaces at both ends. That byte also ends characters of UTF-8, which stay whole.
pub(crate) fn strip_latin1_spaces(text: &[u8]) -> &[u8] {
    let is_space = |byte: &u8| *byte == 0xa0 || is_blank(*byte);
    let text = &text[text.iter().take_while(|byte| is_space(byte)).count()..];
    let end = text.len() - text.iter().rev().take_while(|byte| is_space(byte)).count();

    let valid = text.utf8_chunks().next().map_or(0, |chunk| chunk.valid().trim_end_matches([' ', '\t']).len());
    &text[..end.max(valid)]
}
