//! Typed keys for lists of names with values: meta-attributes, and the parameters of fence devices.

use core_types::Release;
use std::collections::BTreeMap;

/// The name of a setting, with the only function that interprets its value.
#[derive(Clone, Copy, Debug)]
pub struct Key<T> {
    /// The name in the configuration.
    pub name: &'static str,
    read: fn(Option<&str>, Release) -> T,
}

impl<T> Key<T> {
    /// Creates a key. `read` gets the configured text, or `None` if the setting is missing.
    #[must_use]
    pub const fn new(name: &'static str, read: fn(Option<&str>, Release) -> T) -> Key<T> {
        Key { name, read }
    }

    /// Returns the setting in a list, as a release reads it.
    #[must_use]
    pub fn get(&self, values: &BTreeMap<String, String>, release: Release) -> T {
        (self.read)(values.get(self.name).map(String::as_str), release)
    }
}
