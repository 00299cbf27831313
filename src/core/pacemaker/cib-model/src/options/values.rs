//! The cluster options that a CIB sets.

use super::{
    key::OptionKey,
    option::{ClusterOption, Daemon},
    table,
};
use crate::{
    rules::{FIRST_OPTION_SET, effective_values, sets_in},
    values::DateTime,
};
use core_types::Release;
use core_xml::{Document, Element};
use std::collections::BTreeMap;

/// The cluster properties that are in effect, as one release reads them.
///
/// ```
/// use core_cib_model::options::{ClusterOptions, FENCING_TIMEOUT};
/// use std::time::Duration;
///
/// let properties = [("stonith-timeout".to_owned(), "PT2M".to_owned())];
/// let options = ClusterOptions::new(properties.into(), core_types::Release::OLDEST);
/// assert_eq!(options.get(FENCING_TIMEOUT), Duration::from_secs(120));
/// ```
#[derive(Clone, Debug)]
pub struct ClusterOptions {
    properties: BTreeMap<String, String>,
    release: Release,
}

/// An option as the CIB sets it.
#[derive(Clone, Copy, Debug)]
pub struct Setting<'a> {
    /// The option.
    pub option: ClusterOption,
    /// The one of its names that counts.
    pub name: &'static str,
    /// The text under that name, which may be invalid.
    pub text: &'a str,
}

impl ClusterOptions {
    /// Creates the options from the names and values of cluster properties.
    #[must_use]
    pub fn new(properties: BTreeMap<String, String>, release: Release) -> ClusterOptions {
        ClusterOptions { properties, release }
    }

    /// Reads the options in a section `crm_config` that are in effect at a time.
    #[must_use]
    pub fn in_section(document: &Document, section: Element, now: &DateTime, release: Release) -> ClusterOptions {
        let sets = sets_in(document, section, "cluster_property_set", FIRST_OPTION_SET);
        ClusterOptions::new(effective_values(document, &sets, &now.for_release(release)), release)
    }

    /// Returns an option's value. A missing or invalid one has its default.
    #[must_use]
    pub fn get<T>(&self, key: OptionKey<T>) -> T {
        key.read(self.text_of(key.option), self.release)
    }

    /// Returns the value that an option has if it is not set.
    #[must_use]
    pub fn default_of<T>(&self, key: OptionKey<T>) -> T {
        key.read(None, self.release)
    }

    /// Returns the text from which [`ClusterOptions::get`] takes the value, for messages that repeat the user's spelling.
    #[must_use]
    pub fn spelling<T>(&self, key: OptionKey<T>) -> &str {
        key.effective_text(self.text_of(key.option), self.release)
    }

    /// Returns an option's text in the CIB, even if it is invalid; `None` if it is not set.
    #[must_use]
    pub fn configured<T>(&self, key: OptionKey<T>) -> Option<&str> {
        self.text_of(key.option)
    }

    /// Returns those options that are set and that a daemon checks.
    pub fn settings(&self, daemon: Daemon) -> impl Iterator<Item = Setting<'_>> {
        table::of(daemon, self.release).filter_map(|option| self.setting(option))
    }

    /// Returns the options that the release has renamed, and that are only set under their old names.
    #[must_use]
    pub fn only_under_old_names(&self) -> Vec<ClusterOption> {
        let renamed = table::all(self.release).filter(|option| option.name_in(self.release).is_some());
        let settings = renamed.filter_map(|option| self.setting(option));
        settings.filter(|setting| setting.name == setting.option.name).map(|setting| setting.option).collect()
    }

    /// Returns all properties, with renamed options also under their old names. Those in `checked` have their defaults in place of
    /// missing and invalid values.
    #[must_use]
    pub fn to_table(&self, checked: impl Iterator<Item = ClusterOption>) -> BTreeMap<String, String> {
        let mut found = self.properties.clone();
        for option in table::all(self.release) {
            if let Some(text) = option.name_in(self.release).and_then(|name| self.properties.get(name)) {
                found.insert(option.name.to_owned(), text.clone());
            }
        }

        for option in checked {
            let configured = self.text_of(option);
            found.insert(option.name.to_owned(), option.value_or_default(configured).to_owned());
        }
        found
    }

    fn text_of(&self, option: ClusterOption) -> Option<&str> {
        self.setting(option).map(|setting| setting.text)
    }

    /// Finds an option under the newest of its names that the release knows and the CIB has.
    fn setting(&self, option: ClusterOption) -> Option<Setting<'_>> {
        let mut names = [option.name_in(self.release), Some(option.name), option.former_name].into_iter().flatten();
        names.find_map(|name| Some(Setting { option, name, text: self.properties.get(name)? }))
    }
}
