//! Recognises and masks credentials. Every message of another program passes [`mask`] before it is stored or shown,
//! and every file of a report passes a [`Redactor`].

use core_agents::SECRET;
use core_cib_model::values::{Pattern, PatternError};
use core_xml::Document;
use std::{cmp::Reverse, ops::Range};

/// Parts of the names of parameters and options that hold credentials.
const SECRET_WORDS: [&str; 8] = ["pass", "pwd", "secret", "token", "key", "community", "credential", "authorization"];
/// Maximum length of a masked message in characters.
const MESSAGE_MAX: usize = 200;
/// Length from which any value is hidden inside a word, too, and from which a part of a value is hidden.
const DISTINCT_LENGTH: usize = 4;
/// What replaces a value in a report.
const HIDDEN: &str = "****";
/// Beginnings of the node attributes that are named after a resource, such as `master-keydb`.
const RESOURCE_ATTRIBUTES: [&str; 3] = ["master-", "fail-count-", "last-failure-"];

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

/// Hides credentials in CIBs, logs and Corosync's settings. Unlike `mask`, it keeps all else, so that inputs can be replayed.
#[derive(Debug)]
pub struct Redactor {
    /// The names of further secret parameters.
    patterns: Vec<Pattern>,
}

impl Redactor {
    /// Takes extended regular expressions for the names of further secret parameters.
    ///
    /// # Errors
    /// [`PatternError`]
    pub fn new(patterns: &[String]) -> Result<Redactor, PatternError> {
        let spellings = patterns.iter().flat_map(|text| [text.clone(), text.to_lowercase()]);
        Ok(Redactor { patterns: spellings.map(|text| format!("^({text})$").parse()).collect::<Result<_, _>>()? })
    }

    /// Returns a line without its credentials. The line has no terminator.
    #[must_use]
    pub fn redact(&self, line: &str) -> String {
        match find_corosync_key(line).or_else(|| self.find_changed_secret(line)) {
            Some(start) => format!("{}{HIDDEN}", &line[..start]),
            None => line.split_inclusive('<').map(|tag| self.redact_tag(tag)).collect(),
        }
    }

    fn matches(&self, name: &str) -> bool {
        let is_match = |pattern: &Pattern, name: &str| pattern.matcher().is_match(name).unwrap_or(true);
        self.patterns.iter().any(|pattern| is_match(pattern, name) || is_match(pattern, &name.to_lowercase()))
    }

    fn is_secret(&self, name: &str, value: &str) -> bool {
        let is_parameter = !RESOURCE_ATTRIBUTES.iter().any(|prefix| name.starts_with(prefix));
        (is_parameter && has_secret_word(name)) || contains_credential(value) || self.matches(name)
    }

    fn redact_tag(&self, tag: &str) -> String {
        match find_quoted(tag, "name=").zip(find_quoted(tag, "value=")) {
            Some((name, value)) if self.is_secret(&tag[name.clone()], &tag[value.clone()]) => {
                [&tag[..value.start], HIDDEN, &tag[value.end..]].concat()
            }
            _ => tag.to_owned(),
        }
    }

    /// Returns where a secret begins in a logged change, such as `/nvpair[@id='db-passwd']:  @value=x`. Only the id hints at
    /// the parameter's name.
    fn find_changed_secret(&self, line: &str) -> Option<usize> {
        let (path, value) = line.split_once("@value=")?;
        let step = &path[path.rfind("@id=")?..];
        let id = &step[find_quoted(step, "@id=")?];

        let endings = id.char_indices().map(|(at, _)| &id[at..]);
        let is_secret = self.is_secret(step, value) || endings.chain(id.split('-')).any(|name| self.matches(name));
        is_secret.then_some(line.len() - value.len())
    }
}

/// Returns the place of the quoted text after a label such as `name=`. A log may have cut off the closing quote.
fn find_quoted(text: &str, label: &str) -> Option<Range<usize>> {
    text.match_indices(label).find_map(|(at, _)| {
        let quote = text[at + label.len()..].chars().next().filter(|first| ['"', '\''].contains(first))?;
        let start = at + label.len() + 1;
        Some(start..text[start..].find(quote).map_or(text.len(), |length| start + length))
    })
}

/// Returns whether a value has a part such as `password=x`, `--token x` or `//user:x@host`.
fn contains_credential(value: &str) -> bool {
    let mut words = value.split_inclusive([' ', ',', ';', '=']);
    let login = value.split_once("://").and_then(|(_, rest)| rest.split_once('@'));
    words.any(|word| (word.ends_with('=') || word.starts_with('-')) && has_secret_word(word))
        || login.is_some_and(|(login, _)| login.contains(':'))
}

/// Ends a message of Corosync's parser before its key. The parser quotes a line that it takes for a section, such as `key: abc{`.
pub(crate) fn cut_at_corosync_key(message: &str) -> String {
    let key = message.match_indices("key").find_map(|(at, _)| Some(at + find_corosync_key(&message[at..])?));
    let is_quoted = message.starts_with("parser error");
    key.filter(|_| is_quoted).map_or_else(|| message.to_owned(), |start| format!("{}{HIDDEN}", &message[..start]))
}

/// Returns where the key begins in a line of corosync.conf or `corosync-cmapctl`, even in a comment or an invalid file.
fn find_corosync_key(line: &str) -> Option<usize> {
    let (label, key) = line.split_once([':', '='])?;
    let name = label.split('(').next()?.trim_matches(|next: char| !next.is_ascii_alphabetic());
    ["key", "totem.key"].contains(&name).then_some(line.len() - key.trim_start().len())
}
