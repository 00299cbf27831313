//! Searches the text of a CIB for what its document no longer shows.

use core_spelling::{WARNINGS_MAX, name_invisible};

/// Returns the number of the line in which a document's text has the element with this id. Skips comments.
#[must_use]
pub fn line_of(text: &str, id: &str) -> Option<usize> {
    let is_attribute =
        |before: &str| before.ends_with(char::is_whitespace) && before.rfind("<!--") <= before.rfind("-->");
    let spellings = [format!("id=\"{id}\""), format!("id='{id}'")];
    let matches = spellings.iter().flat_map(|spelling| text.match_indices(spelling.as_str()));
    let start = matches.map(|(start, _)| start).find(|start| is_attribute(&text[..*start]))?;
    Some(text[..start].matches('\n').count() + 1)
}

/// Returns the line and the name of each invisible character in a tag, outside its values, up to [`WARNINGS_MAX`]. The parser
/// takes such a character for a part of a name, or drops the rest of the tag.
#[must_use]
pub fn invisible_in_tags(text: &str) -> Vec<(usize, String)> {
    let mut found = Vec::new();
    let mut line = 1;
    let mut is_in_tag = false;
    // The text that ends the current value or comment.
    let mut closer = None;

    for (start, character) in text.char_indices() {
        let rest = &text[start..];
        line += usize::from(character == '\n');
        match (closer, character) {
            (Some(end), _) if rest.starts_with(end) => closer = None,
            (Some(_), _) => {}
            (None, '<') if rest.starts_with("<!--") => closer = Some("-->"),
            (None, '<' | '>') => is_in_tag = character == '<',
            (None, '"' | '\'') if is_in_tag => closer = Some(&rest[..1]),
            (None, _) if is_in_tag && !character.is_ascii() && found.len() < WARNINGS_MAX => {
                found.extend(name_invisible(&rest[..character.len_utf8()]).map(|name| (line, name)));
            }
            (None, _) => {}
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_invisible_characters_between_attributes_count() {
        let text = "\u{feff}<a\r\n b='>\u{a0}'>\u{a0}<!-- <c\u{a0}' -->\n<d e=\"'\"\u{a0}f='g'/></a>";
        assert_eq!(invisible_in_tags(text), [(3, "a non-breaking space (U+00A0)".to_owned())]);
    }

    #[test]
    fn the_line_is_that_of_the_element() {
        assert_eq!(line_of("<a uuid='x'>\n<!-- <b id='x'/> -->\n<b id=\"x\"/></a>", "x"), Some(3));
        assert_eq!(line_of("<a/>", "x"), None);
    }
}
