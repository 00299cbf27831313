//! Hides credentials whose values are known, wherever they occur in a text.

use crate::{
    rules::{DISTINCT_LENGTH, Syntax, find_credentials, is_secret, is_secret_name, is_worth_searching},
    text::hide_places,
};
use core_agents::{Invocation, ProcessExit, REASON_PREFIX, SECRET, SecretEnvironment};
use core_types::text::from_bytes;
use std::{collections::BTreeSet, fmt, ops::Range};

/// Values that must not be shown.
#[derive(Clone, Default)]
pub struct Secrets {
    values: BTreeSet<String>,
    /// Whether the standard output of the agent that has got them is data for Pacemaker.
    is_output_parsed: bool,
}

impl fmt::Debug for Secrets {
    /// Leaves out the values.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Secrets").finish_non_exhaustive()
    }
}

impl Secrets {
    /// Returns the credentials among the parameters of an agent's action. Add those of `cibsecret` with [`Secrets::add_stored`].
    #[must_use]
    pub fn of_action(action: &str, parameters: &[(String, String)]) -> Secrets {
        // A password may equal a word of the metadata, or the name of a node that a device lists.
        let is_output_parsed = action.contains("meta") || action.contains("list");
        let mut secrets = Secrets { values: BTreeSet::new(), is_output_parsed };
        for (name, value) in parameters {
            secrets.add_parameter(name, value);
        }
        secrets
    }

    /// Returns the credentials that a resource agent or an alert agent gets. `environment` is that of the invocation.
    #[must_use]
    pub fn of_invocation(invocation: &Invocation, environment: &SecretEnvironment<'_>) -> Secrets {
        let action = invocation.arguments.first().map_or("", String::as_str);
        let mut secrets = Secrets::of_action(action, &invocation.environment);
        for ((_, configured), (_, value)) in invocation.environment.iter().zip(&environment.variables) {
            if configured == SECRET {
                secrets.add_stored(value);
            }
        }

        // A Nagios plugin gets its parameters as options.
        secrets.add_parameter("", &invocation.arguments.join(" "));
        secrets
    }

    /// Adds a value of `cibsecret`. It is secret whatever its parameter's name is.
    pub fn add_stored(&mut self, value: &[u8]) {
        let value = from_bytes(value);
        self.add_value(&value);
        self.add_parameter("", &value);
    }

    /// Adds the credentials in a parameter, if it has any.
    pub(crate) fn add_parameter(&mut self, name: &str, value: &str) {
        if !is_secret(name, value) {
            return;
        }
        if is_secret_name(name) && is_worth_searching(name, value) {
            self.add_value(value);
        }

        // A comma may belong to the password, or begin the next option.
        for place in find_credentials(value, Syntax::Value) {
            let whole = &value[place];
            let options = whole.split([',', ';', '&']).enumerate().filter_map(|(index, option)| match index {
                0 => Some(option),
                _ => option.split_once('=').filter(|(name, _)| is_secret_name(name)).map(|(_, value)| value),
            });
            for part in options.chain([whole]).filter(|part| is_worth_searching("", part)) {
                self.add_value(part);
            }
        }
    }

    /// Adds each line of a value, also as it is written in a URL and in a string of Python or JSON.
    pub(crate) fn add_value(&mut self, value: &str) {
        for line in value.lines().map(str::trim).filter(|line| !line.is_empty() && *line != SECRET) {
            let in_url = line.bytes().map(|byte| match byte {
                b'0'..=b'9' | b'A'..=b'Z' | b'a'..=b'z' | b'-' | b'.' | b'_' | b'~' => char::from(byte).to_string(),
                _ => format!("%{byte:02X}"),
            });
            let escaped = line.replace('\\', "\\\\");
            self.values.extend([line.to_owned(), in_url.collect(), escaped.replace('"', "\\\""), escaped]);
        }
    }

    /// Forgets the values that a long log would also have by chance: short words and small numbers.
    pub(crate) fn retain_distinct(&mut self) {
        const NUMBER_LENGTH: usize = 6;

        let is_number = |value: &str| value.bytes().all(|byte| byte.is_ascii_digit());
        self.values.retain(|value| value.len() >= if is_number(value) { NUMBER_LENGTH } else { DISTINCT_LENGTH });
    }

    pub(crate) fn values(&self) -> impl Iterator<Item = &str> {
        self.values.iter().map(String::as_str)
    }

    /// Returns the places of the values in a text. A short one only counts as a word of its own.
    fn find(&self, text: &str) -> impl Iterator<Item = Range<usize>> {
        let is_word = move |place: &Range<usize>| {
            !text[..place.start].ends_with(char::is_alphanumeric)
                && !text[place.end..].starts_with(char::is_alphanumeric)
        };
        let present = self.values().filter(move |value| text.contains(value));
        let places = present.flat_map(move |value| text.match_indices(value).map(|(at, found)| at..at + found.len()));
        places.filter(move |place| place.len() >= DISTINCT_LENGTH || is_word(place))
    }

    /// Returns a text without these values, and without what else has the form of a credential.
    #[must_use]
    pub fn hide(&self, text: &str) -> String {
        let mut places = find_credentials(text, Syntax::Prose);
        places.extend(self.find(text));
        hide_places(text, places)
    }

    /// Hides the credentials in an agent's output, before any of it reaches a log, a client or the CIB.
    pub fn hide_in_output(&self, exit: &mut ProcessExit) {
        // The prefix must survive a password such as `exit`.
        let parts: Vec<String> = exit.stderr.split(REASON_PREFIX).map(|part| self.hide(part)).collect();
        exit.stderr = parts.join(REASON_PREFIX);

        // Only the known values, because a program may read this output in a way that we do not know of.
        if !(self.is_output_parsed && exit.code == Some(0)) {
            exit.stdout = hide_places(&exit.stdout, self.find(&exit.stdout).collect());
        }
    }
}
