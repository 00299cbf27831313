//! The release of pacemaker that Systole behaves as.
//!
//! Nodes of one cluster must make the same decisions, and a node must be able to go back to its distribution's programs. Each
//! program therefore gets a [`Release`] at its start. Code asks it for a named [`Change`], and never compares version numbers.

mod change;
pub(crate) mod corosync;

pub use change::Change;

use std::{fmt, str::FromStr};

/// Suffix of a version that selects [`Release::exact`].
const EXACT: &str = "-exact";
/// What follows the release in the cluster option `dc-version` if the DC runs Systole.
const OWN_BUILD: &str = "-systole-";
/// Beginning of the file names of libcrmcommon.
const LIBRARY: &str = "libcrmcommon.so.";
/// Feature of a build in which `concurrent-fencing` is true by default.
const CONCURRENT_FENCING: &str = "default-concurrent-fencing";
/// Feature of a build in which `concurrent-fencing` is false by default.
const SERIAL_FENCING: &str = "concurrent-fencing-default-false";
/// Feature of a build in which `SBD_SYNC_RESOURCE_STARTUP` is true by default.
const SBD_SYNC: &str = "default-sbd-sync";
/// Feature of a build whose new CIBs have a default for `resource-stickiness`.
const STICKINESS: &str = "default-resource-stickiness";

/// A version of pacemaker or a feature set: three numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Version([u16; 3]);

impl Version {
    /// Reads the three numbers at the start of a text, such as `3.0.0-2`.
    fn parse(text: &str) -> Option<Version> {
        let mut numbers = text.split(|character: char| !character.is_ascii_digit()).map(|number| number.parse().ok());
        Some(Version([numbers.next()??, numbers.next()??, numbers.next()??]))
    }

    /// Returns whether the first two numbers are equal.
    fn is_in_series_of(self, other: Version) -> bool {
        self.0[..2] == other.0[..2]
    }
}

impl fmt::Display for Version {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [major, minor, patch] = self.0;
        write!(formatter, "{major}.{minor}.{patch}")
    }
}

/// Why Systole cannot behave as a release.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("Systole does not know pacemaker {0}; it can replace {first} to 2.1.11, and 3.0", first = Release::OLDEST.version)]
pub struct UnknownRelease(String);

/// The defaults that a distribution has chosen when it built pacemaker.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Choices {
    /// `None` is upstream's default, which depends on the release.
    concurrent_fencing: Option<bool>,
    sbd_sync: bool,
    stickiness: bool,
}

impl Choices {
    const NONE: Choices = Choices { concurrent_fencing: None, sbd_sync: false, stickiness: false };

    fn from_features(text: &str) -> Choices {
        let has = |feature| text.split_whitespace().any(|word| word == feature);
        let concurrent_fencing = (has(CONCURRENT_FENCING) || has(SERIAL_FENCING)).then(|| has(CONCURRENT_FENCING));
        Choices { concurrent_fencing, sbd_sync: has(SBD_SYNC), stickiness: has(STICKINESS) }
    }
}

/// A release of pacemaker, as a distribution has built it.
///
/// ```
/// use core_types::{Change, Release};
///
/// let release: Release = "3.0.0".parse().unwrap();
/// assert_eq!(release.feature_set().to_string(), "3.20.0");
/// assert!(release.has(Change::TimesInNodeState) && !Release::OLDEST.has(Change::TimesInNodeState));
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Release {
    version: Version,
    feature_set: Version,
    choices: Choices,
    /// Whether faults that later releases fixed are kept, too.
    is_exact: bool,
}

const fn known(version: [u16; 3], feature_set: [u16; 3]) -> Release {
    Release { version: Version(version), feature_set: Version(feature_set), choices: Choices::NONE, is_exact: false }
}

impl Release {
    /// All releases that Systole knows, the oldest first.
    pub const KNOWN: [Release; 12] = [
        known([2, 1, 5], [3, 16, 1]),
        known([2, 1, 6], [3, 17, 4]),
        known([2, 1, 7], [3, 19, 0]),
        known([2, 1, 8], [3, 19, 5]),
        known([2, 1, 9], [3, 19, 6]),
        known([2, 1, 10], [3, 19, 6]),
        known([2, 1, 11], [3, 19, 6]),
        known([3, 0, 0], [3, 20, 0]),
        known([3, 0, 1], [3, 20, 1]),
        known([3, 0, 2], [3, 20, 5]),
        known([3, 0, 3], [3, 20, 5]),
        known([3, 0, 4], [3, 20, 5]),
    ];

    /// 2.1.5, the release of Debian 12.
    pub const OLDEST: Release = Release::KNOWN[0];

    const NEWEST: Release = Release::KNOWN[Release::KNOWN.len() - 1];

    /// Reads the output of a distribution's `pacemakerd --features`.
    ///
    /// # Errors
    /// If the text names no release that Systole knows. A later one counts as known if its feature set is compatible with the newest.
    pub fn from_features(text: &str) -> Result<Release, UnknownRelease> {
        let mut words = text.split_whitespace();
        let version = words.find(|word| *word == "Pacemaker").and_then(|_| words.next()).unwrap_or_default();
        let feature_set = words.find(|word| *word == "Supporting").and_then(|_| words.next()?.strip_prefix('v'));
        let (is_exact, choices) = (version.ends_with(EXACT), Choices::from_features(text));
        let read = Version::parse(version).zip(feature_set.and_then(Version::parse));
        let is_later = |release: &Release| {
            release.version > Release::NEWEST.version
                && release.feature_set.is_in_series_of(Release::NEWEST.feature_set)
        };
        read.map(|(version, feature_set)| Release { version, feature_set, choices, is_exact })
            .filter(|release| is_later(release) || Release::KNOWN.iter().any(|known| known.version == release.version))
            .ok_or_else(|| UnknownRelease(version.to_owned()))
    }

    /// Returns the oldest release that has the installed schemas. `is_installed` checks one, such as `pacemaker-3.9`. Returns
    /// `None` without the schemas of any known release.
    pub fn from_schemas(is_installed: impl Fn(&str) -> bool) -> Option<Release> {
        let newest = Release::KNOWN.into_iter().map(Release::schema).rfind(|schema| is_installed(schema))?;
        Release::KNOWN.into_iter().find(|release| release.schema() == newest)
    }

    /// Returns the release whose libcrmcommon has this file name, such as `libcrmcommon.so.68.2.1`. A later library with the
    /// same soname counts as the newest known one.
    #[must_use]
    pub fn from_library(file: &str) -> Option<Release> {
        let found = Version::parse(file.strip_prefix(LIBRARY)?)?;
        let is_candidate = |library: Version| library.0[0] == found.0[0] && library <= found;
        Release::KNOWN.into_iter().rfind(|release| is_candidate(release.library_version()))
    }

    /// Returns the soname of the release's libcrmcommon, such as `libcrmcommon.so.68`.
    #[must_use]
    pub fn library_soname(self) -> String {
        format!("{LIBRARY}{}", self.library_version().0[0])
    }

    /// Returns the numbers in the file name of libcrmcommon. Upstream has changed them in each release.
    fn library_version(self) -> Version {
        Version(match self.version.0 {
            [2, 1, ..=5] => [34, 10, 0],
            [2, 1, 6] => [34, 11, 0],
            [2, 1, 7] => [34, 12, 0],
            [2, 1, 8] => [34, 13, 0],
            [2, 1, 9] => [34, 13, 1],
            [2, 1, 10] => [34, 14, 0],
            [2, ..] => [34, 14, 1],
            [3, 0, 0] => [68, 0, 0],
            [3, 0, 1] => [68, 1, 0],
            [3, 0, 2] => [68, 2, 0],
            [3, 0, 3] => [68, 2, 1],
            _ => [68, 2, 2],
        })
    }

    /// Returns this release if it has the library of `installed`. Otherwise the distribution has moved on, and the result is
    /// `installed` with the defaults that the distribution had chosen.
    #[must_use]
    pub fn updated_to(self, installed: Release) -> Release {
        if self.library_version() == installed.library_version() {
            return self;
        }
        Release { choices: self.choices, is_exact: self.is_exact, ..installed }
    }

    /// Returns the oldest release that accepts a CIB with this feature set, but no older one than this. Returns the newest one if
    /// none does.
    #[must_use]
    pub fn for_feature_set(self, feature_set: &str) -> Release {
        let needed = Version::parse(feature_set).unwrap_or(self.feature_set);
        let newer = Release::KNOWN.into_iter().filter(|known| known.version > self.version);
        let mut candidates = std::iter::once(self).chain(newer);
        let newest = candidates.clone().last().unwrap_or(self);
        candidates.find(|release| release.feature_set >= needed).unwrap_or(newest)
    }

    /// Returns the version of pacemaker, such as 3.0.0.
    #[must_use]
    pub fn version(self) -> Version {
        self.version
    }

    /// Returns the version of the protocol between nodes and of the CIB's content (`crm_feature_set`), such as 3.20.0.
    #[must_use]
    pub fn feature_set(self) -> Version {
        self.feature_set
    }

    /// Returns this release without the fixes that Systole has for all releases. It then plans exactly as upstream's does.
    #[must_use]
    pub fn exact(self) -> Release {
        Release { is_exact: true, ..self }
    }

    /// Returns the cluster option `dc-version` that our DC writes. It begins with the release, because tools compare that.
    #[must_use]
    pub fn dc_version(self) -> String {
        format!("{}{OWN_BUILD}{}", self.version, env!("CARGO_PKG_VERSION"))
    }

    /// Returns the rules by which a DC with this `dc-version` plans: without our fixes if it is upstream's.
    #[must_use]
    pub fn for_dc(self, dc_version: &str) -> Release {
        if dc_version.contains(OWN_BUILD) { self } else { self.exact() }
    }

    /// Returns whether upstream made a change in this release or before it, or whether it is a fix for all releases.
    #[must_use]
    pub fn has(self, change: Change) -> bool {
        // a change may have reached two series at different times
        let firsts = change.first_releases().iter().copied().map(Version);
        let first = firsts.clone().find(|first| first.is_in_series_of(self.version)).or_else(|| firsts.max());
        first.is_some_and(|first| self.version >= first) || (change.is_for_all() && !self.is_exact)
    }

    /// Returns the newest schema of the CIB that the release is known to have.
    #[must_use]
    pub fn schema(self) -> &'static str {
        match self.version.0 {
            [2, 1, ..=7] => "pacemaker-3.9",
            [2, ..] => "pacemaker-3.10",
            _ => "pacemaker-4.0",
        }
    }

    /// Returns the words of `pacemakerd --features` for the defaults that the distribution has chosen.
    pub fn chosen_defaults(self) -> impl Iterator<Item = &'static str> {
        let Choices { concurrent_fencing, sbd_sync, stickiness } = self.choices;
        let fencing = concurrent_fencing.map(|is_on| if is_on { CONCURRENT_FENCING } else { SERIAL_FENCING });
        [fencing, stickiness.then_some(STICKINESS), sbd_sync.then_some(SBD_SYNC)].into_iter().flatten()
    }

    /// Returns the version of the schema of XML output (`api-version`), such as 2.38.
    #[must_use]
    pub fn output_schema(self) -> &'static str {
        match self.version.0 {
            [2, 1, ..=5] => "2.25",
            [2, 1, 6] => "2.30",
            [2, 1, 7] => "2.32",
            [2, 1, 8] => "2.37",
            [2, ..] | [3, 0, ..=1] => "2.38",
            _ => "2.42",
        }
    }

    /// Returns the default of `concurrent-fencing`.
    #[must_use]
    pub fn fences_concurrently(self) -> bool {
        self.choices.concurrent_fencing.unwrap_or_else(|| self.has(Change::ConcurrentFencing))
    }

    /// Returns the default of `SBD_SYNC_RESOURCE_STARTUP`. The distribution's sbd has the same one.
    #[must_use]
    pub fn waits_for_sbd(self) -> bool {
        self.choices.sbd_sync
    }

    /// Returns the `resource-stickiness` that a new CIB gets, if any. The feature does not tell the value; Red Hat's is 1.
    #[must_use]
    pub fn stickiness_of_new_cib(self) -> Option<&'static str> {
        self.choices.stickiness.then_some("1")
    }
}

/// Writes all that is known of the release, in a form that [`Release::from_str`] reads.
impl fmt::Display for Release {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let suffix = if self.is_exact { EXACT } else { "" };
        write!(formatter, "Pacemaker {}{suffix} Supporting v{}:", self.version, self.feature_set)?;
        self.chosen_defaults().try_for_each(|word| write!(formatter, " {word}"))
    }
}

impl Default for Release {
    /// Returns [`Release::OLDEST`].
    fn default() -> Release {
        Release::OLDEST
    }
}

impl FromStr for Release {
    type Err = UnknownRelease;

    /// Reads the version of a known release, such as `3.0.0`. For `3.0.0-exact`, see [`Release::exact`]. Also
    /// reads the texts of [`Release::from_features`].
    fn from_str(text: &str) -> Result<Release, UnknownRelease> {
        if text.starts_with("Pacemaker ") {
            return Release::from_features(text);
        }
        let version = Version::parse(text.trim());
        let found = Release::KNOWN.into_iter().find(|known| Some(known.version) == version);
        let found = found.map(|release| Release { is_exact: text.trim().ends_with(EXACT), ..release });
        found.ok_or_else(|| UnknownRelease(text.to_owned()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const RED_HAT: &str = "default-concurrent-fencing default-resource-stickiness default-sbd-sync";

    fn release(version: &str) -> Release {
        version.parse().unwrap()
    }

    fn features(version: &str, feature_set: &str, words: &str) -> Result<Release, UnknownRelease> {
        Release::from_features(&format!("Pacemaker {version} (Build: abc)\n Supporting v{feature_set}: lha {words}\n"))
    }

    #[test]
    fn a_change_in_two_series_is_missing_in_the_releases_between() {
        let has = |version| release(version).has(Change::FenceRemoteWithoutQuorum);
        assert_eq!(["2.1.9", "2.1.10", "3.0.0", "3.0.1"].map(has), [false, true, false, true]);
    }

    #[test]
    fn a_fix_for_all_is_only_missing_in_an_older_exact_release() {
        let has = |version| release(version).has(Change::NamelessNodesAreSeen);
        assert_eq!(["2.1.5", "2.1.6-exact", "2.1.7-exact"].map(has), [true, false, true]);
    }

    #[test]
    fn the_features_of_a_distribution_count() {
        assert_eq!(features("3.0.0", "3.20.0", ""), Ok(release("3.0.0")));
        let patched = features("2.1.7-5.el9", "3.19.1", RED_HAT).unwrap();
        assert_eq!(patched.feature_set().to_string(), "3.19.1");
        assert!(patched.fences_concurrently() && !release("2.1.7").fences_concurrently());
        assert!(patched.waits_for_sbd() && !release("2.1.7").waits_for_sbd());
        assert_eq!([patched, release("2.1.7")].map(Release::stickiness_of_new_cib), [Some("1"), None]);
        assert!(!features("3.0.0", "3.20.0", "concurrent-fencing-default-false").unwrap().fences_concurrently());
    }

    #[test]
    fn a_later_release_is_accepted_only_with_a_compatible_feature_set() {
        assert!(features("3.0.9", "3.20.8", "").unwrap().has(Change::FenceRemoteWithoutQuorum));
        for (version, feature_set) in [("3.1.0", "3.21.0"), ("2.1.4", "3.15.0"), ("", ""), ("99999.0.0", "3.20.0")] {
            assert_eq!(features(version, feature_set, "").ok(), None, "{version}");
        }
    }

    #[test]
    fn each_release_is_recognized_by_its_library() {
        for known in Release::KNOWN {
            assert_eq!(Release::from_library(&format!("{LIBRARY}{}", known.library_version())), Some(known));
        }
        assert_eq!(Release::from_library("libcrmcommon.so.68.7.0"), Some(Release::NEWEST));
        for file in ["libcrmcommon.so.34.9.0", "libcrmcommon.so.71.0.0", "libcrmcommon.so.68", "libcib.so.68.0.0"] {
            assert_eq!(Release::from_library(file), None, "{file}");
        }
    }

    #[test]
    fn an_update_of_the_distribution_keeps_its_defaults() {
        let recorded = features("2.1.8", "3.19.5", RED_HAT).unwrap();
        assert_eq!(recorded.updated_to(release("2.1.9")), features("2.1.9", "3.19.6", RED_HAT).unwrap());

        let later = features("3.0.9", "3.20.8", "").unwrap();
        assert_eq!(later.updated_to(Release::NEWEST), later);
    }

    #[test]
    fn only_our_own_dc_has_the_fixes_for_all_releases() {
        let keeps_instances =
            |dc_version: &str| Release::OLDEST.for_dc(dc_version).has(Change::InstancesKeepTheirNodes);
        assert!(keeps_instances(&Release::OLDEST.dc_version()));
        assert!(!keeps_instances("2.1.5-a3f44794f94"));
    }

    #[test]
    fn a_release_is_read_as_it_was_written() {
        let patched = features("2.1.7", "3.19.1", RED_HAT).unwrap();
        for written in [patched, patched.exact(), features("3.0.9", "3.20.8", SERIAL_FENCING).unwrap(), Release::OLDEST]
        {
            assert_eq!(release(&written.to_string()), written);
        }
    }

    #[test]
    fn a_newer_cib_selects_a_newer_release() {
        for (own, cib, used) in [
            ("2.1.5", "3.0.9", "2.1.5"),
            ("2.1.5", "3.20.0", "3.0.0"),
            ("3.0.1", "3.19.0", "3.0.1"),
            ("2.1.5", "9.0.0", "3.0.4"),
        ] {
            assert_eq!(release(own).for_feature_set(cib), release(used), "{own} with {cib}");
        }
    }
}
