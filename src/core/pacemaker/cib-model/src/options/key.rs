//! A row of the table of cluster options together with the type of its value.

use super::{
    option::{ClusterOption, Daemon, Deprecation, adapt},
    syntax::Syntax,
};
use core_types::{Change, Release};

/// A cluster option whose value is a `T`. [`super::ClusterOptions::get`] returns that value.
#[derive(Clone, Copy, Debug)]
pub struct OptionKey<T> {
    /// The option as its first release has it.
    pub option: ClusterOption,
    parse: fn(&str, Release) -> Option<T>,
}

impl<T> OptionKey<T> {
    /// Returns the option's name in 2.1.5, or in the first release that has it.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        self.option.name
    }

    /// Returns the text that applies: the configured one if it is valid and the release has the option, or else the default.
    #[must_use]
    pub fn effective_text<'a>(&self, configured: Option<&'a str>, release: Release) -> &'a str {
        let option = adapt(self.option, release);
        if option.is_in(release) { option.value_or_default(configured) } else { option.default }
    }

    /// Returns the value that applies if the option is set to this text, or is not set.
    #[must_use]
    pub fn read(&self, configured: Option<&str>, release: Release) -> T {
        let parse = |text| (self.parse)(self.effective_text(text, release), release);
        parse(configured).or_else(|| parse(None)).expect("a test parses each default")
    }
}

/// The parts of a row. Only the table uses them.
impl<T> OptionKey<T> {
    /// Creates an ordinary option that all releases have.
    pub(super) const fn new(
        daemon: Daemon,
        name: &'static str,
        syntax: Syntax<T>,
        default: &'static str,
        summary: &'static str,
    ) -> Self {
        let option = ClusterOption {
            name,
            new_name: None,
            former_name: None,
            kind: syntax.kind,
            default,
            daemon,
            since: None,
            summary,
            details: None,
            controller_summary: None,
            is_advanced: false,
            is_generated: false,
            deprecation: Deprecation::Never,
            release: Release::OLDEST,
        };
        OptionKey { option, parse: syntax.parse }
    }

    pub(super) const fn details(mut self, text: &'static str) -> Self {
        self.option.details = Some(text);
        self
    }

    pub(super) const fn renamed(mut self, name: &'static str) -> Self {
        self.option.new_name = Some(name);
        self
    }

    pub(super) const fn formerly(mut self, name: &'static str) -> Self {
        self.option.former_name = Some(name);
        self
    }

    pub(super) const fn in_controller(mut self, summary: &'static str) -> Self {
        self.option.controller_summary = Some(summary);
        self
    }

    pub(super) const fn since(mut self, change: Change) -> Self {
        self.option.since = Some(change);
        self
    }

    pub(super) const fn deprecated(mut self, since: Deprecation) -> Self {
        self.option.deprecation = since;
        self
    }

    pub(super) const fn advanced(mut self) -> Self {
        self.option.is_advanced = true;
        self
    }

    pub(super) const fn generated(mut self) -> Self {
        self.option.is_generated = true;
        self
    }
}
