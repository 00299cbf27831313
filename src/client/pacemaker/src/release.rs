//! Finds the release of pacemaker that Systole behaves as on this host.
//!
//! The first of these sources counts: [`RELEASE_VARIABLE`], the features file, the newest installed schema. A features file
//! that does not fit the installed schemas is from before a change of the distribution, and is ignored.

use core_types::{
    Release, UnknownRelease,
    paths::{PACEMAKER_FEATURES, SCHEMAS},
};
use std::{env, fs, path::Path, sync::LazyLock};

/// The environment variable that names the release, such as `3.0.0`.
pub const RELEASE_VARIABLE: &str = "SYSTOLE_PACEMAKER_RELEASE";

/// A source names a release that Systole does not know.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{reason} (read from {place})")]
pub struct ReleaseError {
    place: &'static str,
    reason: UnknownRelease,
}

/// What a host says about its release.
struct Sources {
    variable: Option<String>,
    features: Option<String>,
    /// The oldest release with the installed schemas.
    by_schemas: Option<Release>,
}

impl Sources {
    fn read() -> Sources {
        Sources {
            variable: env::var(RELEASE_VARIABLE).ok().filter(|text| !text.is_empty()),
            features: fs::read_to_string(PACEMAKER_FEATURES).ok().filter(|text| !text.trim().is_empty()),
            by_schemas: Release::from_schemas(|name| Path::new(&format!("{SCHEMAS}/{name}.rng")).exists()),
        }
    }

    fn select(&self) -> Result<Release, ReleaseError> {
        if let Some(text) = &self.variable {
            return text.parse().map_err(|reason| ReleaseError { place: RELEASE_VARIABLE, reason });
        }
        let recorded = self.features.as_deref().map(Release::from_features).transpose();
        let recorded = recorded.map_err(|reason| ReleaseError { place: PACEMAKER_FEATURES, reason })?;
        let is_current = |release: &Release| self.by_schemas.is_none_or(|oldest| oldest.schema() == release.schema());
        Ok(recorded.filter(is_current).unwrap_or(self.fallback()))
    }

    fn fallback(&self) -> Release {
        self.by_schemas.unwrap_or(Release::OLDEST)
    }
}

static SOURCES: LazyLock<Sources> = LazyLock::new(Sources::read);

/// Returns the host's release. A process reads the sources once.
///
/// # Errors
/// If the variable or the features file names a release that Systole does not know.
pub fn find_release() -> Result<Release, ReleaseError> {
    SOURCES.select()
}

/// Returns the host's release for a tool or a library. In place of an unknown one, returns that of the installed schemas.
#[must_use]
pub fn nearest_release() -> Release {
    find_release().unwrap_or(SOURCES.fallback())
}

#[cfg(test)]
mod tests {
    use super::*;

    const UBUNTU: Option<&str> = Some("Pacemaker 2.1.6 (Build: 6fdc9deea29)\n Supporting v3.17.4: lha systemd\n");

    fn select(variable: Option<&str>, features: Option<&str>, schemas: &[&str]) -> Result<String, String> {
        let by_schemas =
            Release::from_schemas(|name| schemas.iter().any(|schema| name == format!("pacemaker-{schema}")));
        let sources = Sources { variable: variable.map(Into::into), features: features.map(Into::into), by_schemas };
        sources.select().map(|release| release.version().to_string()).map_err(|error| error.to_string())
    }

    #[test]
    fn the_first_source_counts() {
        assert_eq!(select(Some("3.0.1"), UBUNTU, &["3.9"]).unwrap(), "3.0.1");
        assert_eq!(select(None, UBUNTU, &["3.9"]).unwrap(), "2.1.6");
        assert_eq!(select(None, UBUNTU, &[]).unwrap(), "2.1.6");
        assert_eq!(select(None, None, &["3.9", "3.10", "4.0"]).unwrap(), "3.0.0");
        assert_eq!(select(None, None, &["3.9", "3.10"]).unwrap(), "2.1.8");
        assert_eq!(select(None, None, &["3.9"]).unwrap(), "2.1.5");
        assert_eq!(select(None, None, &[]).unwrap(), "2.1.5");
    }

    #[test]
    fn a_file_from_before_an_upgrade_or_downgrade_is_ignored() {
        assert_eq!(select(None, UBUNTU, &["3.9", "3.10", "4.0"]).unwrap(), "3.0.0");
        assert_eq!(select(None, Some("Pacemaker 3.0.0 Supporting v3.20.0:"), &["3.9"]).unwrap(), "2.1.5");
    }

    #[test]
    fn an_unknown_release_is_an_error_that_names_its_source() {
        let error = select(Some("1.1.24"), UBUNTU, &["3.9"]).unwrap_err();
        assert!(error.contains("1.1.24") && error.contains(RELEASE_VARIABLE), "{error}");
        let error = select(None, Some("Pacemaker 3.1.0 Supporting v3.21.0:"), &["4.0"]).unwrap_err();
        assert!(error.contains("3.1.0") && error.contains(PACEMAKER_FEATURES), "{error}");
    }
}
