//! The version of packages and source archives: that of the workspace with the number and the id of the commit.

use crate::{Result, layout, run};
use std::{fs, process::Command};

/// The file in source archives that says what git says in a clone: version, time and maintainer, one on each line.
pub const FILE: &str = "VERSION";

/// The end of a version's name if files differ from the commit's.
pub const CHANGED: &str = ".changed";

/// A version of the sources.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Version {
    /// For example `0.1.0+292.g7e09dda`. Later commits have higher versions.
    pub name: String,
    /// The commit's time in seconds since 1970. Files in packages have no later times, so that each build gives the same bytes.
    pub time: u64,
    /// The committer's name and address.
    pub(crate) maintainer: String,
}

impl Version {
    /// Reads the version from the source archive's file, or else from git.
    pub fn read() -> Result<Version> {
        match fs::read_to_string(layout::root().join(FILE)) {
            Ok(text) => Version::parse(&text).ok_or_else(|| format!("{FILE}: not a version, a time and a maintainer")),
            Err(_) => Version::of_commit(),
        }
    }

    /// Returns the version of git's `HEAD`, with [`CHANGED`] at its end if tracked files differ. Fails in a shallow
    /// clone.
    fn of_commit() -> Result<Version> {
        if git(&["rev-parse", "--is-shallow-repository"])? == "true" {
            return Err(
                "the clone lacks older commits, whose number is part of the version: git fetch --unshallow".into()
            );
        }
        let number = git(&["rev-list", "--count", "HEAD"])?;
        let changed = git(&["status", "--porcelain", "--untracked-files=no"])?;
        let mark = if changed.is_empty() { "" } else { CHANGED };
        let commit = git(&["log", "-1", "--abbrev=7", "--format=%h%n%ct%n%cn <%ce>"])?;
        let text =
            format!("{}+{number}.g{}", env!("CARGO_PKG_VERSION"), commit.replacen('\n', &format!("{mark}\n"), 1));
        Version::parse(&text).ok_or_else(|| format!("git log: {commit}"))
    }

    /// Parses the text of [`FILE`]. `None` unless it has exactly three lines, with a number in the second.
    fn parse(text: &str) -> Option<Version> {
        let [name, time, maintainer] = text.lines().collect::<Vec<_>>().try_into().ok()?;
        Some(Version { name: name.to_owned(), time: time.parse().ok()?, maintainer: maintainer.to_owned() })
    }

    /// Returns the text of [`FILE`].
    pub fn to_text(&self) -> String {
        format!("{}\n{}\n{}\n", self.name, self.time, self.maintainer)
    }
}

/// Returns git's output about the project's folder, which may belong to another user.
fn git(arguments: &[&str]) -> Result<String> {
    let root = layout::root();
    let mut git = Command::new("git");
    git.arg("-c").arg(format!("safe.directory={}", root.display())).args(arguments).current_dir(root);
    Ok(run::output(&mut git)?.trim_end().to_owned())
}

#[cfg(test)]
mod tests {
    use super::Version;

    #[test]
    fn the_file_of_an_archive_gives_the_same_version() {
        let version = Version {
            name: "0.1.0+292.g7e09dda".to_owned(),
            time: 1_700_000_000,
            maintainer: "A B <a@example.org>".to_owned(),
        };
        assert_eq!(Version::parse(&version.to_text()), Some(version));
        assert_eq!(Version::parse("0.1.0\n"), None);
    }
}
