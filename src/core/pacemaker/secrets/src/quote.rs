//! Quotes the messages of agents for `cluster-status`, which every local user can read.
//!
//! Systole's daemons have already hidden the credentials in them, but upstream's have not. A quotation also lacks all other
//! parameters, because an ACL may deny them.

use crate::{
    Secrets,
    rules::{DISTINCT_LENGTH, has_secret_word, is_secret, is_worth_searching, may_hold_secret},
};
use core_agents::{ExecStatus, SECRET, split_operation_key};
use core_cib_model::status::{OperationEntry, names::EXIT_REASON};
use core_xml::{Document, Element};
use std::{cell::OnceCell, cmp::Reverse, iter::successors};

/// Maximum length of a masked message in characters.
const MESSAGE_MAX: usize = 200;
/// Maximum length of a quotation in characters. Outlets have lower limits of their own.
const QUOTATION_MAX: usize = 1000;
/// The name that stands for a credential of another resource or of a node.
const FOREIGN: &str = "secret";

/// Quotes messages about the resources of one CIB.
#[derive(Debug)]
pub struct Quoter<'a> {
    cib: &'a Document,
    /// All credentials in the CIB. They are only collected if there is something to quote.
    secrets: OnceCell<Secrets>,
}

impl<'a> Quoter<'a> {
    /// Creates a quoter that knows the parameters and node attributes in a CIB.
    #[must_use]
    pub fn new(cib: &'a Document) -> Quoter<'a> {
        Quoter { cib, secrets: OnceCell::new() }
    }

    /// Returns a message of a resource's agent without the resource's parameters and without credentials.
    ///
    /// Returns `None` if the resource has a value in `cibsecret`, because only root could recognize that.
    #[must_use]
    pub fn quote(&self, resource: &str, message: &str) -> Option<String> {
        let mut own = self.parameters_of(resource).unwrap_or_default();
        if own.iter().any(|(_, value)| *value == SECRET) {
            return None;
        }

        // Some word of the message is bound to be `1` or `on`.
        own.retain(|(name, value)| {
            is_worth_searching("", value) && (value.len() >= DISTINCT_LENGTH || is_secret(name, value))
        });
        let foreign = self.secrets.get_or_init(|| secrets_in(self.cib)).values().map(|value| (FOREIGN, value));
        Some(replace_values(message, own.into_iter().chain(foreign), QUOTATION_MAX))
    }

    /// Does the same as [`Quoter::quote`] for a message from the time of an earlier CIB.
    ///
    /// Returns `None` if the resource is gone or has any credential, because the value of that time is unknown.
    #[must_use]
    pub fn quote_earlier(&self, resource: &str, message: &str) -> Option<String> {
        let has_secret = self.parameters_of(resource)?.iter().any(|(name, value)| may_hold_secret(name, value));
        if has_secret { None } else { self.quote(resource, message) }
    }

    /// Returns what may be shown of a history entry's exit reason. `None` if there is nothing.
    #[must_use]
    pub fn exit_reason(&self, entry: OperationEntry<'_>) -> Option<String> {
        let reason = entry.exit_reason().filter(|reason| !reason.is_empty())?;

        // Unless the agent has run to its end, the words are Pacemaker's.
        if entry.status().is_some_and(|status| status != ExecStatus::Done as i32) {
            return Some(reason.to_owned());
        }
        let resource = entry.key().and_then(split_operation_key).map_or("", |(resource, ..)| resource);
        self.quote(resource, reason)
    }

    /// Returns the names and values of all parameters that a resource can get: its own, its template's and its parents'.
    /// `None` if it is not configured.
    fn parameters_of(&self, resource: &str) -> Option<Vec<(&'a str, &'a str)>> {
        let cib = self.cib;
        let referred = |element: Element, attribute: &str| {
            cib.attribute(element, attribute).and_then(|id| cib.with_id(id).first().copied())
        };
        let resolve = |element: Element| referred(element, "id-ref").unwrap_or(element);

        // Entries of the history have the same id.
        let id = resource.split(':').next().unwrap_or_default();
        let primitive = cib.with_id(id).iter().copied().find(|element| cib.is_named(*element, "primitive"))?;
        let inside = [Some(primitive), referred(primitive, "template")].into_iter().flatten();
        let inside = inside.flat_map(|holder| cib.walk(holder).nodes());
        let around = successors(cib.parent(primitive), |holder| cib.parent(*holder));
        let sets = inside.chain(around.flat_map(|holder| cib.elements(holder)));

        let sets = sets.filter(|set| cib.is_named(*set, "instance_attributes")).map(resolve);
        Some(sets.flat_map(|set| cib.elements(set)).filter_map(|pair| read_pair(cib, resolve(pair))).collect())
    }
}

fn read_pair(cib: &Document, pair: Element) -> Option<(&str, &str)> {
    cib.attribute(pair, "name").zip(cib.attribute(pair, "value"))
}

/// Returns the credentials among all parameters and node attributes.
fn secrets_in(cib: &Document) -> Secrets {
    let mut secrets = Secrets::default();
    for (name, value) in cib.walk(cib.root()).nodes().filter_map(|pair| read_pair(cib, pair)) {
        secrets.add_parameter(name, value);
    }
    secrets.retain_distinct();
    secrets
}

/// Replaces each exit reason in a CIB by what may be shown of it. No decision of the scheduler depends on an agent's words.
pub fn hide_in_exit_reasons(cib: &mut Document) {
    let quoter = Quoter::new(cib);
    let entries = OperationEntry::all_below(cib, cib.root());
    let entries = entries.filter(|entry| entry.exit_reason().is_some_and(|reason| !reason.is_empty()));
    let reasons: Vec<_> = entries.map(|entry| (entry.element(), quoter.exit_reason(entry))).collect();

    for (entry, reason) in reasons {
        cib.set_attribute(entry, EXIT_REASON, &reason.unwrap_or_default());
    }
}

/// Returns a message as one line in which the names of parameters replace their values, as in `no route to <ip>`.
///
/// A credential from a script or a file is no parameter, so the message also ends where one may follow.
pub fn mask<'a>(message: &str, parameters: impl IntoIterator<Item = (&'a str, &'a str)>) -> String {
    replace_values(message, parameters, MESSAGE_MAX).replace(char::is_control, " ")
}

/// Does the same as [`mask`], but keeps control characters, and ends after `limit` characters.
fn replace_values<'a>(message: &str, parameters: impl IntoIterator<Item = (&'a str, &'a str)>, limit: usize) -> String {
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
        if shown.chars().count() >= limit {
            break;
        }

        let found = values.iter().find_map(|(value, name)| {
            // The executor may have cut the message in the middle of a credential.
            if rest.len() >= DISTINCT_LENGTH && value.starts_with(rest) && is_secret(name, value) {
                return Some((*name, ""));
            }
            let after = rest.strip_prefix(value)?;
            let is_word = !shown.ends_with(char::is_alphanumeric) && !after.starts_with(char::is_alphanumeric);
            (is_word || value.len() >= DISTINCT_LENGTH || may_hold_secret(name, value)).then_some((*name, after))
        });
        if let Some((name, after)) = found {
            shown.extend(["<", name, ">"]);
            rest = after;
        } else {
            shown.push(next);
            rest = &rest[next.len_utf8()..];
        }
    }
    shown
}

/// Returns the length of a message up to its first option, login in a URL, or text after a word such as `password`.
fn harmless_length(message: &str) -> usize {
    let mut length = 0;
    for word in message.split_inclusive([' ', '=', ':']) {
        if word.starts_with('-') && word.contains(char::is_alphabetic) {
            break;
        }
        length += word.len();
        if has_secret_word(word) || (message[length..].starts_with("//") && message.contains('@')) {
            break;
        }
    }
    length
}
