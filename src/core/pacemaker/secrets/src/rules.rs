//! Which parameters and attributes are credentials, and which parts of a text have the form of one.

use core_agents::SECRET;
use core_cib_model::status::names::{OPERATION_KEY, TRANSITION_KEY};
use std::ops::Range;

/// What replaces a credential.
pub const HIDDEN: &str = "****";
/// Length in bytes from which a value is unlikely to occur in a text by chance.
pub(crate) const DISTINCT_LENGTH: usize = 4;

/// Parts of the names of credentials.
const SECRET_WORDS: [&str; 8] = ["pass", "pwd", "secret", "token", "key", "community", "credential", "authorization"];
/// Last words of such names. They are too short to be searched inside other words.
const SECRET_ENDINGS: [&str; 4] = ["auth", "creds", "pin", "psk"];
/// Common words that contain one of the [`SECRET_WORDS`] by chance.
const HARMLESS_WORDS: [&str; 8] =
    ["passive", "passed", "passthrough", "bypass", "keystone", "keydb", "keycloak", "keyboard"];
/// Beginnings of the node attributes that are named after a resource, and have a number as their value.
const RESOURCE_ATTRIBUTES: [&str; 3] = ["master-", "fail-count-", "last-failure-"];
/// Names under which Pacemaker itself logs and stores the keys of operations and transitions.
const OWN_KEYS: [&str; 5] = ["key", "op_key", OPERATION_KEY, TRANSITION_KEY, "transition_key"];
/// Values that only switch something on or off.
const SWITCHES: [&str; 9] = ["0", "1", "true", "false", "yes", "no", "on", "off", "none"];

/// Returns whether a text contains a word that may introduce a credential.
pub(crate) fn has_secret_word(text: &str) -> bool {
    let contains_word = |text: &str| SECRET_WORDS.iter().any(|word| text.contains(word));
    let text = text.to_lowercase();
    contains_word(&text) && contains_word(&HARMLESS_WORDS.iter().fold(text, |rest, word| rest.replace(word, " ")))
}

/// Returns whether a name is that of a credential. Those of Pacemaker's own variables are not.
pub(crate) fn is_secret_name(name: &str) -> bool {
    let name = name.strip_prefix("OCF_RESKEY_").unwrap_or(name);
    if name.starts_with("CRM_") {
        return false;
    }

    let last = name.rsplit(['_', '-', '.']).next().unwrap_or_default().to_ascii_lowercase();
    has_secret_word(name) || last.ends_with("pw") || SECRET_ENDINGS.contains(&last.as_str())
}

/// Returns whether a parameter or attribute is a credential, or has one inside, as a URL or a list of options can.
#[must_use]
pub fn is_secret(name: &str, value: &str) -> bool {
    let digits = value.trim_start_matches(['+', '-']);
    let is_number = digits == "INFINITY" || digits.bytes().all(|byte| byte.is_ascii_digit());
    if value.is_empty() || (is_number && RESOURCE_ATTRIBUTES.iter().any(|prefix| name.starts_with(prefix))) {
        return false;
    }

    is_secret_name(name) || !find_credentials(value, Syntax::Value).is_empty()
}

/// Returns whether anything hints at a credential. It is for callers that lose little by a false alarm.
#[must_use]
pub fn may_hold_secret(name: &str, value: &str) -> bool {
    let text = format!("{name}={value}").to_lowercase();
    let has_hint = SECRET_WORDS.iter().chain(&["auth", "@"]).any(|word| text.contains(word));
    has_hint || value == SECRET || is_secret(name, value)
}

/// Returns what a log or a page may show as the value of a parameter or attribute.
#[must_use]
pub fn shown<'a>(name: &str, value: &'a str) -> &'a str {
    if is_secret(name, value) { HIDDEN } else { value }
}

/// Returns whether the value of a secret parameter is worth a search in other texts. A switch or the path of a key is not.
pub(crate) fn is_worth_searching(name: &str, value: &str) -> bool {
    let name = name.to_ascii_lowercase();
    let is_path = value.starts_with('/') && ["file", "path", "dir", "tab"].iter().any(|end| name.ends_with(end));
    let is_switch = SWITCHES.iter().any(|switch| switch.eq_ignore_ascii_case(value));
    !(value.is_empty() || is_path || is_switch || [SECRET, HIDDEN].contains(&value))
}

/// The kind of a text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Syntax {
    /// A parameter's value or a command line. It may have an option such as `--token x`.
    Value,
    /// Sentences, in which the word after an option is not its argument.
    Prose,
}

/// Returns the places of credentials such as the `x` in `password=x`, `--token x` and `//user:x@host`.
pub(crate) fn find_credentials(text: &str, syntax: Syntax) -> Vec<Range<usize>> {
    let logins = text.match_indices("://").filter_map(|(at, mark)| find_login_password(text, at + mark.len()));
    let mut places: Vec<_> = logins.collect();

    let separators: &[char] = if syntax == Syntax::Value { &['=', ' '] } else { &['='] };
    let mut done = 0;
    for (at, separator) in text.match_indices(separators) {
        let before = text[..at].trim_end_matches(|next: char| next.is_ascii_alphanumeric() || "_-.".contains(next));
        let name = &text[before.len()..at];
        let takes_value = separator == "=" || name.starts_with('-');
        let is_own = syntax == Syntax::Prose && OWN_KEYS.contains(&name);
        if at >= done && takes_value && !is_own && is_secret_name(name) {
            let argument = find_argument(text, at + 1);
            done = argument.end;
            places.push(argument);
        }
    }

    places.retain(|place| !place.is_empty());
    places
}

/// Returns the length of the word with which a text begins.
fn word_length(text: &str) -> usize {
    text.find(|next: char| next.is_whitespace() || "\"'".contains(next)).unwrap_or(text.len())
}

/// Returns the place of the password in a URL whose login would begin at `start`.
fn find_login_password(text: &str, start: usize) -> Option<Range<usize>> {
    // The limit keeps a text with many URLs and no blank from taking quadratic time.
    const LOGIN_MAX: usize = 1024;

    let rest = &text[start..text.floor_char_boundary(start + LOGIN_MAX)];
    let (login, _) = rest[..word_length(rest)].rsplit_once('@')?;
    Some(start + login.find(':')? + 1..start + login.len())
}

/// Returns the place of the word or quoted text at `start`.
fn find_argument(text: &str, start: usize) -> Range<usize> {
    let rest = &text[start..];
    let Some(quote) = rest.chars().next().filter(|first| "\"'".contains(*first)) else {
        return start..start + word_length(rest);
    };

    // In `options="password="/>`, the quote ends an attribute.
    let quoted = &rest[1..];
    if [" ", "/>", ">"].iter().any(|end| quoted.starts_with(end)) {
        return start..start;
    }
    start + 1..start + 1 + quoted.find([quote, '\n']).unwrap_or(quoted.len())
}
