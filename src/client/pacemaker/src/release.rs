//! Finds the release of pacemaker that Systole behaves as on this host.
//!
//! The first of these sources counts: [`RELEASE_VARIABLE`], the features file, the file name of upstream's libcrmcommon, the
//! newest installed schema. A features file that does not fit the last two is from before a change of the distribution.
//!
//! A daemon cannot be asked: the header of a request changed in 3.0.1, and a request with the wrong one fails an assertion there.
//! The library's name needs no privileges and no other process.

use core_types::{
    Release, UnknownRelease,
    paths::{PACEMAKER_FEATURES, SCHEMAS},
};
use std::{
    env, fs,
    path::{Path, PathBuf},
    sync::LazyLock,
};

/// The environment variable that names the release, such as `3.0.0`.
pub const RELEASE_VARIABLE: &str = "SYSTOLE_PACEMAKER_RELEASE";

/// Directories of libraries, apart from Debian's `usr/lib/TRIPLET`. Systole's libcrmcommon is always in a subdirectory.
const LIBRARY_DIRECTORIES: [&str; 4] = ["usr/lib64", "usr/lib", "usr/local/lib64", "usr/local/lib"];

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
    /// The release of the installed libcrmcommon.
    by_library: Option<Release>,
    /// The oldest release with the installed schemas.
    by_schemas: Option<Release>,
}

impl Sources {
    fn read() -> Sources {
        let by_schemas = Release::from_schemas(|name| Path::new(&format!("{SCHEMAS}/{name}.rng")).exists());
        Sources {
            variable: env::var(RELEASE_VARIABLE).ok().filter(|text| !text.is_empty()),
            features: fs::read_to_string(PACEMAKER_FEATURES).ok().filter(|text| !text.trim().is_empty()),
            by_library: find_library(Path::new("/"), by_schemas),
            by_schemas,
        }
    }

    fn select(&self) -> Result<Release, ReleaseError> {
        if let Some(text) = &self.variable {
            return text.parse().map_err(|reason| ReleaseError { place: RELEASE_VARIABLE, reason });
        }
        let recorded = self.features.as_deref().map(Release::from_features).transpose();
        let recorded = recorded.map_err(|reason| ReleaseError { place: PACEMAKER_FEATURES, reason })?;
        let Some(recorded) = recorded.filter(|release| fits_schemas(*release, self.by_schemas)) else {
            return Ok(self.fallback());
        };
        Ok(self.by_library.map_or(recorded, |installed| recorded.updated_to(installed)))
    }

    fn fallback(&self) -> Release {
        self.by_library.or(self.by_schemas).unwrap_or(Release::OLDEST)
    }
}

/// Returns whether a release has the installed schemas, or none are installed.
fn fits_schemas(release: Release, by_schemas: Option<Release>) -> bool {
    by_schemas.is_none_or(|oldest| oldest.schema() == release.schema())
}

/// Returns the release of upstream's libcrmcommon below `root`. Ignores a library that does not fit the installed schemas,
/// because an upgrade can leave the former one behind.
fn find_library(root: &Path, by_schemas: Option<Release>) -> Option<Release> {
    let entries = fs::read_dir(root.join("usr/lib")).into_iter().flatten().flatten();
    let triplets = entries.filter(|entry| entry.file_name().to_string_lossy().contains("-linux-"));
    let others = LIBRARY_DIRECTORIES.map(|directory| root.join(directory));
    let directories: Vec<PathBuf> = triplets.map(|entry| entry.path()).chain(others).collect();

    let mut sonames = Vec::from(Release::KNOWN.map(Release::library_soname));
    sonames.dedup();
    let links = sonames.iter().rev().flat_map(|soname| directories.iter().map(move |directory| directory.join(soname)));
    links
        .filter_map(|link| Release::from_library(fs::read_link(link).ok()?.to_str()?))
        .find(|release| fits_schemas(*release, by_schemas))
}

static SOURCES: LazyLock<Sources> = LazyLock::new(Sources::read);

/// Returns the host's release. A process reads the sources once.
///
/// # Errors
/// If the variable or the features file names a release that Systole does not know.
pub fn find_release() -> Result<Release, ReleaseError> {
    SOURCES.select()
}

/// Returns the host's release for a tool or a library. In place of an unknown one, returns that of the installed files.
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
        let sources = Sources {
            variable: variable.map(Into::into),
            features: features.map(Into::into),
            by_library: None,
            by_schemas,
        };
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

    /// Returns the release of a host with this record, these schemas, and these links to libcrmcommon.
    fn select_with_libraries(features: Option<&str>, schemas: Option<&str>, links: &[(&str, &str)]) -> String {
        let root = tempfile::tempdir().unwrap();
        for (directory, target) in links {
            let soname = target.rsplit('/').next().unwrap().rsplitn(3, '.').last().unwrap();
            let directory = root.path().join(directory);
            fs::create_dir_all(&directory).unwrap();
            std::os::unix::fs::symlink(target, directory.join(soname)).unwrap();
        }

        let by_schemas = schemas.map(|release| release.parse().unwrap());
        let by_library = find_library(root.path(), by_schemas);
        let sources = Sources { variable: None, features: features.map(Into::into), by_library, by_schemas };
        sources.select().unwrap().version().to_string()
    }

    #[test]
    fn without_a_record_the_installed_library_names_the_release() {
        for (schemas, directory, file, release) in [
            (Some("3.0.0"), "usr/lib/x86_64-linux-gnu", "libcrmcommon.so.68.1.0", "3.0.1"),
            (Some("3.0.0"), "usr/lib/powerpc64le-linux-gnu", "libcrmcommon.so.68.2.1", "3.0.3"),
            (Some("3.0.0"), "usr/lib64", "libcrmcommon.so.68.2.2", "3.0.4"),
            (Some("2.1.8"), "usr/lib64", "libcrmcommon.so.34.14.1", "2.1.11"),
            (Some("2.1.5"), "usr/lib64", "libcrmcommon.so.34.11.0", "2.1.6"),
            (None, "usr/local/lib", "libcrmcommon.so.68.2.0", "3.0.2"),
        ] {
            assert_eq!(select_with_libraries(None, schemas, &[(directory, file)]), release);
        }
    }

    #[test]
    fn the_installed_library_corrects_an_outdated_record() {
        let record = Some("Pacemaker 3.0.0 Supporting v3.20.0:");
        assert_eq!(select_with_libraries(record, Some("3.0.0"), &[("usr/lib64", "libcrmcommon.so.68.2.1")]), "3.0.3");
    }

    #[test]
    fn a_leftover_library_and_our_own_are_ignored() {
        let both = [("usr/lib64", "libcrmcommon.so.34.12.0"), ("usr/lib64", "libcrmcommon.so.68.1.0")];
        assert_eq!(select_with_libraries(None, Some("3.0.0"), &both), "3.0.1");
        assert_eq!(select_with_libraries(None, Some("2.1.5"), &both), "2.1.7");

        let record = Some("Pacemaker 3.0.3 Supporting v3.20.5:");
        let own = [("usr/lib64", "systole-standalone/libcrmcommon.so.68.0.0")];
        assert_eq!(select_with_libraries(record, Some("3.0.0"), &own), "3.0.3");
    }

    #[test]
    fn an_unknown_release_is_an_error_that_names_its_source() {
        let error = select(Some("1.1.24"), UBUNTU, &["3.9"]).unwrap_err();
        assert!(error.contains("1.1.24") && error.contains(RELEASE_VARIABLE), "{error}");
        let error = select(None, Some("Pacemaker 3.1.0 Supporting v3.21.0:"), &["4.0"]).unwrap_err();
        assert!(error.contains("3.1.0") && error.contains(PACEMAKER_FEATURES), "{error}");
    }
}
