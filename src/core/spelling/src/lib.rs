//! Recognises slips in what people write: misspelt names, and characters that editors do not show.
//!
//! Upstream has no counterpart. The callers know which names exist, and word the warnings.
#![forbid(unsafe_code)]

/// Maximum number of warnings about slips in one file.
pub const WARNINGS_MAX: usize = 100;

/// Returns the known name that an unknown one probably stands for. Case does not count, and `-` is the same as `_`. Returns
/// `None` if the name is known, or is not close to any.
pub fn intended<'a>(name: &str, known: &[&'a str]) -> Option<&'a str> {
    if known.contains(&name) {
        return None;
    }

    let simplify = |name: &str| name.to_lowercase().replace('_', "-");
    let plain = simplify(name);
    let distances = known.iter().map(|candidate| (strsim::osa_distance(&plain, &simplify(candidate)), *candidate));
    let (distance, closest) = distances.min()?;
    (distance <= if closest.len() < 10 { 1 } else { 2 }).then_some(closest)
}

/// Names the first character that looks like a plain space or like nothing, such as `a non-breaking space (U+00A0)`.
pub fn name_invisible(text: &str) -> Option<String> {
    text.chars().find_map(|character| {
        let name = match character {
            '\t' | '\n' | ' ' => return None,
            '\r' => return Some("a carriage return (CR)".to_owned()),
            '\u{a0}' | '\u{2007}' | '\u{202f}' => "a non-breaking space",
            '\u{200b}'..='\u{200d}' | '\u{2060}' => "a zero-width space",
            '\u{feff}' => "a byte-order mark",
            '\u{ad}' => "a soft hyphen",
            '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => "a direction mark",
            _ if character.is_control() => "a control character",
            _ if character.is_whitespace() => "a Unicode space",
            _ => return None,
        };
        Some(format!("{name} (U+{:04X})", u32::from(character)))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_close_names_are_suggested() {
        let known = ["token", "two_node", "failure-timeout"];
        for (name, expected) in [
            ("token", None),
            ("TOKEN", Some("token")),
            ("tokne", Some("token")),
            ("two-node", Some("two_node")),
            ("failur_timeot", Some("failure-timeout")),
            ("takes", None),
        ] {
            assert_eq!(intended(name, &known), expected, "{name}");
        }
    }

    #[test]
    fn visible_text_has_no_name() {
        assert_eq!(name_invisible("Köln\t東京 \n"), None);
        assert_eq!(name_invisible("a\u{200b}b\r").as_deref(), Some("a zero-width space (U+200B)"));
    }
}
