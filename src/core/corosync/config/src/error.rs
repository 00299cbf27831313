//! Defines configuration errors and the places in files that they refer to.

use std::fmt;

/// A line in a configuration file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Place {
    /// The file's name, as passed to the parser.
    pub file: String,
    /// The line number, from 1.
    pub line: usize,
}

/// A configuration error. It is printed with the reference's message, followed by the file, line and key if that lacks
/// them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    /// The reference's message.
    pub reason: String,
    /// The key that caused the error, if any.
    pub key: Option<String>,
    /// Other keys that the value depends on if that key is not set.
    pub(crate) derived_from: &'static [&'static str],
    /// The place where that key is set.
    pub place: Option<Place>,
}

impl Error {
    pub(crate) fn new(reason: impl Into<String>) -> Error {
        Error { reason: reason.into(), key: None, derived_from: &[], place: None }
    }

    /// Returns an error about the value of a key, or about its absence.
    pub fn at_key(key: impl Into<String>, reason: impl Into<String>) -> Error {
        Error { key: Some(key.into()), ..Error::new(reason) }
    }

    /// Adds the keys from which the invalid value may be derived. [`crate::Sources::locate`] uses them if the error's
    /// own key is not set.
    pub(crate) fn derived_from(self, keys: &'static [&'static str]) -> Error {
        Error { derived_from: keys, ..self }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.reason)?;
        let key = self.key.as_deref().filter(|key| !self.reason.contains(key));
        let place = self.place.as_ref().map(|place| format!("{}:{}", place.file, place.line));
        let place = place.filter(|place| !self.reason.contains(place));
        match (place, key) {
            (Some(place), Some(key)) => write!(f, " ({place}: {key})"),
            (Some(place), None) => write!(f, " ({place})"),
            (None, Some(key)) => write!(f, " ({key})"),
            (None, None) => Ok(()),
        }
    }
}

impl std::error::Error for Error {}

/// Returns the message if it fits into `size` bytes with its NUL. Otherwise returns `otherwise`.
pub(crate) fn message_or_fallback(message: String, size: usize, otherwise: &str) -> String {
    if message.len() < size { message } else { otherwise.to_owned() }
}
