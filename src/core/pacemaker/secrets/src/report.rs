//! Hides credentials in the files of a report, line by line. Upstream's programs and agents have also written to them.

use crate::{
    Secrets, hide_in_command,
    rules::{HIDDEN, is_secret, is_worth_searching},
    text::hide_places,
    xml::FREE_ATTRIBUTES,
};
use core_cib_model::values::{Pattern, PatternError};
use core_xml::{Document, Limits};
use std::{collections::BTreeSet, ops::Range};

/// Hides credentials in CIBs, logs and Corosync's settings. It keeps all else, so that inputs can be replayed.
///
/// First pass the lines of all CIBs to [`Redactor::learn`], and then each line of the report to [`Redactor::redact`].
#[derive(Debug)]
pub struct Redactor {
    /// The names of further secret parameters.
    patterns: Vec<Pattern>,
    known: Secrets,
    /// The ids of pairs with a credential. A logged change names only the id.
    ids: BTreeSet<String>,
}

impl Redactor {
    /// Takes extended regular expressions for the names of further secret parameters.
    ///
    /// # Errors
    /// [`PatternError`]
    pub fn new(patterns: &[String]) -> Result<Redactor, PatternError> {
        let spellings = patterns.iter().flat_map(|text| [text.clone(), text.to_lowercase()]);
        let patterns = spellings.map(|text| format!("^({text})$").parse()).collect::<Result<_, _>>()?;
        Ok(Redactor { patterns, known: Secrets::default(), ids: BTreeSet::new() })
    }

    /// Remembers the credential in a line of a CIB, so that it is also hidden where nothing marks it as one.
    pub fn learn(&mut self, line: &str) {
        let Ok(pair) = Document::parse(line.trim(), Limits::default()) else { return };
        let field = |name| pair.attribute(pair.root(), name).unwrap_or_default();
        let (name, value) = (field("name"), field("value"));
        if !self.is_secret(name, value) {
            return;
        }

        self.ids.insert(field("id").to_owned());
        self.known.add_parameter(name, value);
        if self.matches(name) && is_worth_searching(name, value) {
            self.known.add_value(value);
        }
        self.known.retain_distinct();
    }

    /// Remembers a value of `cibsecret`.
    pub fn learn_stored(&mut self, value: &[u8]) {
        self.known.add_stored(value);
        self.known.retain_distinct();
    }

    /// Returns a line without its credentials. The line has no terminator.
    #[must_use]
    pub fn redact(&self, line: &str) -> String {
        let start = find_corosync_key(line).or_else(|| self.find_changed_secret(line));
        let mut line = match start.or_else(|| self.find_logged_attribute(line)) {
            Some(start) => format!("{}{HIDDEN}", &line[..start]),
            None => line.split_inclusive('<').map(|tag| self.redact_tag(tag)).collect(),
        };
        if let Some((head, command)) = line.split_once("Invoked: ") {
            line = format!("{head}Invoked: {}", hide_in_command(command));
        }
        if !line.trim_start().starts_with('<') {
            return self.known.hide(&line);
        }

        // A password may equal the name of a node or resource, which a replay needs.
        if let Some(reason) = find_quoted(&line, "exit-reason=") {
            let shown = self.known.hide(&line[reason.clone()]);
            line.replace_range(reason, &shown);
        }
        line
    }

    fn matches(&self, name: &str) -> bool {
        let is_match = |pattern: &Pattern, name: &str| pattern.matcher().is_match(name).unwrap_or(true);
        self.patterns.iter().any(|pattern| is_match(pattern, name) || is_match(pattern, &name.to_lowercase()))
    }

    fn is_secret(&self, name: &str, value: &str) -> bool {
        is_secret(name, value) || (!name.is_empty() && self.matches(name))
    }

    fn redact_tag(&self, tag: &str) -> String {
        let name = find_quoted(tag, "name=").or_else(|| find_quoted(tag, " attribute=")).map_or("", |name| &tag[name]);
        let places = FREE_ATTRIBUTES.iter().filter(|attribute| tag.contains(**attribute)).filter_map(|attribute| {
            let value = find_quoted(tag, &format!("{attribute}="))?;
            self.is_secret(if *attribute == "value" { name } else { "" }, &tag[value.clone()]).then_some(value)
        });
        hide_places(tag, places.collect())
    }

    /// Returns where a secret begins in a logged change, such as `/nvpair[@id='db-passwd']:  @value=x`. Only the id hints at
    /// the parameter's name.
    fn find_changed_secret(&self, line: &str) -> Option<usize> {
        let (path, value) = line.split_once("@value=")?;
        let step = &path[path.rfind("@id=")?..];
        let id = &step[find_quoted(step, "@id=")?];

        let endings = id.char_indices().map(|(at, _)| &id[at..]);
        let is_secret = self.ids.contains(id)
            || [id, step].iter().any(|name| self.is_secret(name, value))
            || endings.chain(id.split('-')).any(|name| self.matches(name));
        is_secret.then_some(line.len() - value.len())
    }

    /// Returns where the values begin in a line of the attribute daemon, such as `Setting password[n1]: old -> new`.
    fn find_logged_attribute(&self, line: &str) -> Option<usize> {
        let (name, rest) = line.split_once(": Setting ")?.1.split_once('[')?;
        let values = rest.split_once(": ")?.1;
        let has_secret =
            values.split(' ').take(3).step_by(2).any(|value| value != "(unset)" && self.is_secret(name, value));
        has_secret.then_some(line.len() - values.len())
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

/// Ends a message of Corosync's parser before its key. The parser quotes a line that it takes for a section, such as `key: abc{`.
#[must_use]
pub fn cut_at_corosync_key(message: &str) -> String {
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
