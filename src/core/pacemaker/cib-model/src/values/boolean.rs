//! Booleans in options.

const TRUE: [&str; 5] = ["true", "on", "yes", "y", "1"];
const FALSE: [&str; 5] = ["false", "off", "no", "n", "0"];

/// Parses a boolean (`crm_str_to_boolean()`). Ignores case. Returns `None` for other text.
#[must_use]
pub fn parse_boolean(text: &str) -> Option<bool> {
    let is_one_of = |words: [&str; 5]| words.iter().any(|word| text.eq_ignore_ascii_case(word));
    match (is_one_of(TRUE), is_one_of(FALSE)) {
        (true, _) => Some(true),
        (_, true) => Some(false),
        _ => None,
    }
}

/// Returns whether a text means true (`crm_is_true()`). Text that is no boolean does not.
#[must_use]
pub fn is_true(text: &str) -> bool {
    parse_boolean(text) == Some(true)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn booleans_have_five_words_each() {
        for (text, value) in [
            ("true", Some(true)),
            ("On", Some(true)),
            ("YES", Some(true)),
            ("y", Some(true)),
            ("1", Some(true)),
            ("False", Some(false)),
            ("off", Some(false)),
            ("no", Some(false)),
            ("N", Some(false)),
            ("0", Some(false)),
            ("", None),
            (" true", None),
            ("2", None),
            ("enabled", None),
        ] {
            assert_eq!(parse_boolean(text), value, "{text:?}");
            assert_eq!(is_true(text), value == Some(true), "{text:?}");
        }
    }
}
