//! The release of Corosync that Systole behaves as.
//!
//! The first of these sources counts: [`CorosyncRelease::VARIABLE`], the recorded output of the distribution's `corosync -v`,
//! and [`CorosyncRelease::OLDEST`]. The caller reads them.

use super::Version;
use std::str::FromStr;

/// Suffix of a version that selects a build which does not encrypt by default.
const UNENCRYPTED: &str = "-unencrypted";
/// Feature of an upstream build that always encrypts.
const ENFORCED: &str = "enforce_encryption";
/// Feature of Systole's daemon if it encrypts by default.
const BY_DEFAULT: &str = "default_encryption";
/// The newest release that Systole knows. Later ones of its series count as known.
const NEWEST: Version = Version([3, 2, 0]);

/// A difference between releases of Corosync. What disturbs no older node, file or program is there in all releases, and has no entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CorosyncChange {
    /// In `corosync.conf`, Latin-1's non-breaking space before and after a value is no part of it.
    Latin1SpacesAreBlank,
    /// In `corosync.conf`, a section inside a node, an interface or a logger keeps its name, and its end does not end the outer one.
    NestedSectionsAreKept,
    /// The options `totem.rrp_*` of Corosync 2 need not be numbers.
    RrpOptionsAreText,
    /// `corosync-cfgtool -s` says that SCTP is deprecated.
    SctpIsDeprecated,
    /// All clients of votequorum understand the event about a quorum device's extra information.
    ExtraInfo,
    /// A build can encrypt by default, and `corosync -v` lists ciphers and hashes.
    CryptoIsListed,
    /// A cipher's long name, such as `aes-128-cbc`, is accepted, but leaves the default cipher in use.
    LongCipherNamesAreIgnored,
}

impl CorosyncChange {
    const fn first_release(self) -> Version {
        Version(match self {
            Self::Latin1SpacesAreBlank => [3, 1, 8],
            Self::NestedSectionsAreKept | Self::RrpOptionsAreText | Self::SctpIsDeprecated => [3, 1, 10],
            Self::ExtraInfo | Self::CryptoIsListed | Self::LongCipherNamesAreIgnored => [3, 2, 0],
        })
    }
}

/// Why Systole cannot behave as a release of Corosync.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("Systole does not know Corosync {0}; it can replace 3.1.7 to 3.2")]
pub struct UnknownCorosync(String);

/// What a build does if `corosync.conf` says nothing about encryption.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DefaultEncryption {
    /// Packets are not encrypted.
    Off,
    /// Packets are encrypted.
    On,
    /// The release would encrypt them, but an earlier Systole on this node did not, and its peers expect that.
    KeptOff,
}

/// A release of Corosync, as a distribution has built it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CorosyncRelease {
    version: Version,
    encryption: DefaultEncryption,
}

impl CorosyncRelease {
    /// The environment variable that names the release, such as `3.2.0`.
    pub const VARIABLE: &str = "SYSTOLE_COROSYNC_RELEASE";

    /// 3.1.7, the release of Debian 12.
    pub const OLDEST: CorosyncRelease =
        CorosyncRelease { version: Version([3, 1, 7]), encryption: DefaultEncryption::Off };

    /// Chooses a host's release. `is_kept_off` is whether the host has the file [`crate::paths::COROSYNC_KEEP_UNENCRYPTED`].
    ///
    /// # Errors
    /// If the variable names no known release. A record never keeps a node from starting: the nearest known release applies.
    pub fn select(variable: Option<&str>, record: Option<&str>, is_kept_off: bool) -> Result<Self, UnknownCorosync> {
        if let Some(text) = variable.filter(|text| !text.is_empty()) {
            return text.parse();
        }

        let recorded = record.and_then(Self::read_banner).filter(|release| release.version >= Self::OLDEST.version);
        let mut release = recorded.unwrap_or(Self::OLDEST);
        if !release.is_known() {
            release.version = NEWEST;
        }
        if is_kept_off && release.encryption == DefaultEncryption::On {
            release.encryption = DefaultEncryption::KeptOff;
        }
        Ok(release)
    }

    /// Reads the output of `corosync -v`.
    ///
    /// # Errors
    /// If the text names no release that Systole knows.
    pub fn from_banner(text: &str) -> Result<Self, UnknownCorosync> {
        let unknown = || UnknownCorosync(text.split('\'').nth(1).unwrap_or_default().to_owned());
        Self::read_banner(text).filter(|release| release.is_known()).ok_or_else(unknown)
    }

    fn read_banner(text: &str) -> Option<Self> {
        let version = Version::parse(text.split('\'').nth(1)?)?;
        let encrypts = text.split_whitespace().any(|word| word == ENFORCED || word == BY_DEFAULT);
        let encryption = if encrypts { DefaultEncryption::On } else { DefaultEncryption::Off };
        Some(CorosyncRelease { version, encryption })
    }

    fn is_known(self) -> bool {
        (Self::OLDEST.version..=NEWEST).contains(&self.version) || self.version.is_in_series_of(NEWEST)
    }

    /// Returns the version of Corosync, such as 3.2.0.
    #[must_use]
    pub fn version(self) -> Version {
        self.version
    }

    /// Returns whether upstream made a change in this release or before it.
    #[must_use]
    pub fn has(self, change: CorosyncChange) -> bool {
        self.version >= change.first_release()
    }

    /// Returns what applies if `corosync.conf` says nothing about encryption.
    #[must_use]
    pub fn default_encryption(self) -> DefaultEncryption {
        self.encryption
    }

    /// Returns the words of `corosync -v` that describe encryption and transports.
    #[must_use]
    pub fn features(self) -> &'static [&'static str] {
        match self.encryption {
            DefaultEncryption::On => &[BY_DEFAULT, "udpu"],
            _ if self.has(CorosyncChange::CryptoIsListed) => &["unencrypted", "udpu"],
            _ => &[],
        }
    }
}

impl FromStr for CorosyncRelease {
    type Err = UnknownCorosync;

    /// Reads a version. `3.2.0` is upstream's default build, which encrypts, and `3.2.0-unencrypted` the other one.
    fn from_str(text: &str) -> Result<Self, UnknownCorosync> {
        let unknown = || UnknownCorosync(text.to_owned());
        let number = text.strip_suffix(UNENCRYPTED).unwrap_or(text);

        // A mistyped suffix must not decide about encryption.
        let version = Version::parse(number).filter(|version| version.to_string() == number).ok_or_else(unknown)?;
        let mut release = CorosyncRelease { version, encryption: DefaultEncryption::Off };
        if number == text && release.has(CorosyncChange::CryptoIsListed) {
            release.encryption = DefaultEncryption::On;
        }
        if release.is_known() { Ok(release) } else { Err(unknown()) }
    }
}

#[cfg(test)]
mod tests {
    use super::{DefaultEncryption::*, *};

    fn banner(version: &str, feature: &str) -> String {
        format!("Corosync Cluster Engine, version '{version}'\n\nBuilt-in features: watchdog {feature} pie\n")
    }

    fn select(variable: Option<&str>, record: &str, is_kept_off: bool) -> (String, DefaultEncryption) {
        let release = CorosyncRelease::select(variable, Some(record), is_kept_off).unwrap();
        (release.version().to_string(), release.default_encryption())
    }

    #[test]
    fn the_first_source_counts() {
        let enforcing = banner("3.2.0", ENFORCED);
        assert_eq!(select(Some("3.1.10"), &enforcing, false), ("3.1.10".to_owned(), Off));
        assert_eq!(select(Some("3.2.0-unencrypted"), &enforcing, false), ("3.2.0".to_owned(), Off));
        assert_eq!(select(Some("3.2.1"), "", true), ("3.2.1".to_owned(), On));
        assert_eq!(select(Some(""), &enforcing, false), ("3.2.0".to_owned(), On));
        assert_eq!(select(None, &banner("3.2.0", "unencrypted udpu"), true), ("3.2.0".to_owned(), Off));
        assert_eq!(select(None, "", false), ("3.1.7".to_owned(), Off));
    }

    #[test]
    fn an_upgraded_node_keeps_its_default() {
        assert_eq!(select(None, &banner("3.2.0", ENFORCED), true), ("3.2.0".to_owned(), KeptOff));
    }

    #[test]
    fn an_unknown_record_selects_the_nearest_release() {
        assert_eq!(select(None, &banner("3.1.5", ""), false), ("3.1.7".to_owned(), Off));
        assert_eq!(select(None, &banner("4.0.0", ENFORCED), false), ("3.2.0".to_owned(), On));
    }

    #[test]
    fn a_mistyped_variable_is_an_error() {
        for text in ["3.2", "3.2.0-unencripted", "3.1.6", "3.3.0", "yes"] {
            assert!(CorosyncRelease::select(Some(text), None, false).is_err(), "{text}");
        }
    }

    #[test]
    fn our_own_features_are_read_as_they_were_written() {
        for text in ["3.1.9", "3.2.0", "3.2.0-unencrypted"] {
            let release: CorosyncRelease = text.parse().unwrap();
            let written = banner(&release.version().to_string(), &release.features().join(" "));
            assert_eq!(CorosyncRelease::from_banner(&written), Ok(release));
        }
    }
}
