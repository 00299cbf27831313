//! The type of a row in the table of cluster options.

use crate::values::{is_infinity, is_minus_infinity, is_positive, parse_boolean, parse_interval};
use core_types::{Change, Release, leading_integer};

/// A daemon that checks cluster options and lists them in its metadata.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Daemon {
    /// `pacemaker-based`.
    CibManager,
    /// `pacemaker-controld`.
    Controller,
    /// `pacemaker-schedulerd`.
    Scheduler,
}

/// The type of an option's value.
#[derive(Clone, Copy, Debug)]
pub(super) enum Kind {
    Text,
    Version,
    Boolean,
    Duration,
    /// A duration that is never invalid, because any other text means twice sbd's timeout.
    WatchdogTimeout,
    Integer,
    PositiveInteger,
    Score,
    PositiveScore,
    Percentage,
    /// One of these words, without regard to case.
    Select(&'static [&'static str]),
    /// The same, but case matters.
    ExactSelect(&'static [&'static str]),
    /// Like `Select`, but the daemon's metadata calls it a string.
    Keyword(&'static [&'static str]),
}

/// Since when users are advised against an option.
#[derive(Clone, Copy, Debug)]
pub(super) enum Deprecation {
    Never,
    Since(Change),
    Always,
}

/// A cluster option, as one release has it.
#[derive(Clone, Copy, Debug)]
pub struct ClusterOption {
    /// The name in 2.1.5, or in the first release that has the option.
    pub name: &'static str,
    /// The name since [`Change::NewOptionNames`], if that differs.
    pub(super) new_name: Option<&'static str>,
    /// An older name, which counts if [`ClusterOption::name`] is not set.
    pub former_name: Option<&'static str>,
    pub(super) kind: Kind,
    /// The value that replaces a missing or invalid one; empty if there is none.
    pub default: &'static str,
    pub(super) daemon: Daemon,
    /// The change that has added the option; `None` if all releases have it.
    pub(super) since: Option<Change>,
    /// What the option does, in a few words.
    pub(super) summary: &'static str,
    /// What else users should know.
    pub(super) details: Option<&'static str>,
    /// The summary in the controller's metadata, if that lists this option of the scheduler, too.
    pub(super) controller_summary: Option<&'static str>,
    /// Whether few clusters should change it.
    pub is_advanced: bool,
    /// Whether the cluster sets it.
    pub is_generated: bool,
    pub(super) deprecation: Deprecation,
    /// The release whose default and syntax this is.
    pub(super) release: Release,
}

impl ClusterOption {
    /// Returns whether a value has the syntax of the option's type. A number may be followed by other text.
    #[must_use]
    pub fn accepts(&self, value: &str) -> bool {
        match self.kind {
            Kind::Text | Kind::Version | Kind::WatchdogTimeout => true,
            Kind::Boolean => parse_boolean(value).is_some(),
            Kind::Duration => parse_interval(value, self.release).is_some(),
            Kind::Integer | Kind::Score => {
                is_infinity(value) || is_minus_infinity(value) || leading_integer(value).is_some()
            }
            Kind::PositiveInteger | Kind::PositiveScore => is_positive(value),
            Kind::Percentage => {
                leading_integer(value).is_some_and(|(number, rest)| number >= 0 && rest.starts_with('%'))
            }
            Kind::ExactSelect(words) => words.contains(&value),
            Kind::Select(words) | Kind::Keyword(words) => words.iter().any(|word| word.eq_ignore_ascii_case(value)),
        }
    }

    /// Returns a configured value if it is valid, or else the default.
    #[must_use]
    pub fn value_or_default<'a>(&self, configured: Option<&'a str>) -> &'a str {
        configured.filter(|value| self.accepts(value)).unwrap_or(self.default)
    }

    /// Returns whether a release advises against the option under all its names.
    #[must_use]
    pub fn is_deprecated(&self, release: Release) -> bool {
        match self.deprecation {
            Deprecation::Never => false,
            Deprecation::Since(change) => release.has(change),
            Deprecation::Always => true,
        }
    }

    /// Returns all names that the option has in any release, the newest first.
    pub fn names(&self) -> impl Iterator<Item = &'static str> {
        [self.new_name, Some(self.name), self.former_name].into_iter().flatten()
    }

    /// Returns whether a release has the option.
    #[must_use]
    pub fn is_in(&self, release: Release) -> bool {
        self.since.is_none_or(|change| release.has(change))
    }

    /// Returns the name that a release prefers.
    #[must_use]
    pub fn preferred_name(&self, release: Release) -> &'static str {
        self.name_in(release).unwrap_or(self.name)
    }

    /// Returns the name that a release prefers, if it has renamed the option.
    pub(super) fn name_in(&self, release: Release) -> Option<&'static str> {
        if release.has(Change::NewOptionNames) { self.new_name } else { None }
    }
}

const POLICIES_WITH_FENCE: &[&str] = &["stop", "freeze", "ignore", "demote", "suicide", "fence"];

/// Returns an option with the default and the allowed values that it has in a release.
pub(super) fn adapt(option: ClusterOption, release: Release) -> ClusterOption {
    let option = ClusterOption { release, ..option };
    let with_default = |is_on: bool| ClusterOption { default: if is_on { "true" } else { "false" }, ..option };
    match option.name {
        "concurrent-fencing" => with_default(release.fences_concurrently()),
        "fence-remote-without-quorum" => with_default(!release.has(Change::RemoteFencingNeedsQuorum)),
        "no-quorum-policy" if release.has(Change::QuorumPolicyFence) => {
            ClusterOption { kind: Kind::Select(POLICIES_WITH_FENCE), ..option }
        }
        _ => option,
    }
}
