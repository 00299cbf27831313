//! Recognises and masks credentials. Every message of another program passes [`mask`] before it is stored or shown.

use core_agents::SECRET;
use core_xml::Document;
use std::cmp::Reverse;

/// Parts of the names of parameters and options that hold credentials.
const SECRET_WORDS: [&str; 8] = ["pass", "pwd", "secret", "token", "key", "community", "credential", "authorization"];
/// Maximum length of a masked message in characters.
const MESSAGE_MAX: usize = 200;
/// Length from which any value is hidden inside a word, too, and from which a part of a value is hidden.
const DISTINCT_LENGTH: usize = 4;

/// Returns whether a text contains a word that may introduce a credential.
fn has_secret_word(text: &str) -> bool {
    let text = text.to_lowercase();
    SECRET_WORDS.iter().any(|word| text.contains(word))
}

/// Returns whether a parameter looks as if it had a secret, also inside a list of options or a URL.
pub(crate) fn is_sensitive(name: &str, value: &str) -> bool {
    let text = format!("{name}={value}").to_lowercase();
    value == SECRET || has_secret_word(&text) || text.contains("auth") || text.contains('@')
}

/// Returns the names and values of all parameters in a CIB, for a message whose own parameters are not known.
///
/// Harmless short values are left out, because some resource is bound to have `1` or `on`.
pub(crate) fn parameters_in(cib: &Document) -> impl Iterator<Item = (&str, &str)> {
    let resources = cib.child(cib.root(), Some("configuration")).and_then(|all| cib.child(all, Some("resources")));
    let sets = resources.into_iter().flat_map(|all| cib.walk(all).nodes());
    let pairs = sets.filter(|set| cib.is_named(*set, "instance_attributes")).flat_map(|set| cib.elements(set));
    let parameters = pairs.filter_map(|pair| cib.attribute(pair, "name").zip(cib.attribute(pair, "value")));
    parameters.filter(|(name, value)| value.len() >= DISTINCT_LENGTH || is_sensitive(name, value))
}

/// Returns a message in which the names of parameters replace their values, as in `no route to <ip>`.
///
/// A credential from a script or a file is no parameter, so the message also ends where one may follow.
pub(crate) fn mask<'a>(message: &str, parameters: impl IntoIterator<Item = (&'a str, &'a str)>) -> String {
    let mut values: Vec<(&str, &str)> = Vec::new();
    for (name, value) in parameters.into_iter().filter(|(name, value)| !value.is_empty() && !name.starts_with("pcmk_"))
    {
        let parts = value.split([' ', '\n', ',', ';', '=']).filter(|part| part.len() >= DISTINCT_LENGTH);
        values.extend(parts.chain([value]).map(|part| (part, name)));
    }
    values.sort_by_key(|(value, _)| Reverse(value.len()));

    // Values are searched in the whole message, so that the beginning of one cannot remain at a cut.
    let dropped = message.len() - harmless_length(message);
    let mut shown = String::new();
    let mut rest = message;
    while let Some(next) = rest.chars().next() {
        if rest.len() <= dropped {
            shown += "...";
            break;
        }
        if shown.chars().count() >= MESSAGE_MAX {
            break;
        }

        let found = values.iter().find_map(|(value, name)| {
            let after = rest.strip_prefix(value)?;
            let is_word = !shown.ends_with(char::is_alphanumeric) && !after.starts_with(char::is_alphanumeric);
            (is_word || value.len() >= DISTINCT_LENGTH || is_sensitive(name, value)).then_some((*name, after))
        });
        if let Some((name, after)) = found {
            shown.extend(["<", name, ">"]);
            rest = after;
        } else {
            shown.push(if next.is_control() { ' ' } else { next });
            rest = &rest[next.len_utf8()..];
        }
    }
    shown
}

/// Returns the length of a message up to its first option, login in a URL, or text after a word such as `password`.
fn harmless_length(message: &str) -> usize {
    let mut length = 0;
    for word in message.split_inclusive([' ', '=', ':']) {
        if word.starts_with('-') && word.trim_end().len() > 1 {
            break;
        }
        length += word.len();
        if has_secret_word(word) || (message[length..].starts_with("//") && message.contains('@')) {
            break;
        }
    }
    length
}
