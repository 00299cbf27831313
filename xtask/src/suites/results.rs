//! Stores the parts' logs and results by the hash of the sources, so that a run can be resumed.

use crate::{Result, layout};
use sha2::{Digest, Sha256};
use std::{
    fs,
    path::{Path, PathBuf},
};

/// What programs, packages and tests are made from.
const FILES: [&str; 3] = ["Cargo.lock", "Cargo.toml", "Makefile"];
const FOLDERS: [&str; 10] =
    ["capi-tests", "conf", "fuzz", "include", "man", "packaging", "pkgconfig", "src", "tests", "xtask"];

pub(super) const HEADING: &str = "part                      result   minutes  sources   tests";

/// How a part has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    Passed,
    Failed,
    Skipped,
}

impl Verdict {
    fn word(self) -> &'static str {
        match self {
            Verdict::Passed => "ok",
            Verdict::Failed => "FAILED",
            Verdict::Skipped => "skipped",
        }
    }
}

/// Returns the hash of the sources below `root`, without the docs.
pub(super) fn hash_sources(root: &Path) -> Result<u32> {
    let mut paths = FILES.map(|name| root.join(name)).to_vec();
    for name in FOLDERS {
        paths.extend(layout::list_files(&root.join(name))?);
    }
    paths.retain(|path| path.extension().is_none_or(|extension| extension != "md" && extension != "pyc"));

    let mut hash = Sha256::new();
    for path in paths {
        let content = fs::read(&path).map_err(|error| format!("{}: {error}", path.display()))?;
        hash.update(format!("{} {}\n", path.strip_prefix(root).unwrap_or(&path).display(), content.len()));
        hash.update(content);
    }
    Ok(hash.finalize().iter().take(4).fold(0, |number, byte| number << 8 | u32::from(*byte)))
}

/// The results for one state of the sources.
pub(super) struct Results {
    pub(super) sources: u32,
    pub(super) folder: PathBuf,
}

impl Results {
    pub(super) fn of_sources() -> Result<Results> {
        Results::open(&layout::target()?.join("results"), hash_sources(&layout::root())?)
    }

    fn open(parent: &Path, sources: u32) -> Result<Results> {
        let folder = parent.join(format!("{sources:08x}"));
        fs::create_dir_all(&folder).map_err(|error| format!("{}: {error}", folder.display()))?;
        Ok(Results { sources, folder })
    }

    /// Returns a row for the table below [`HEADING`].
    pub(super) fn row(&self, part: &str, verdict: Verdict, minutes: f64, summary: &str) -> String {
        format!("{part:24}  {:7}  {minutes:7.1}  {:08x}  {summary}", verdict.word(), self.sources)
    }

    pub(super) fn store(&self, part: &str, row: &str) -> Result<()> {
        let path = self.folder.join(part).with_extension("result");
        fs::write(&path, row).map_err(|error| format!("{}: {error}", path.display()))
    }

    /// Returns a part's row if its last run with these sources has passed.
    pub(super) fn passed(&self, part: &str) -> Option<String> {
        let row = fs::read_to_string(self.folder.join(part).with_extension("result")).ok()?;
        (row.split_whitespace().nth(1) == Some(Verdict::Passed.word())).then_some(row)
    }

    /// Returns a part's row for these sources, or else its newest one with a mark.
    pub(super) fn newest(&self, part: &str) -> Option<String> {
        let file = |folder: &Path| folder.join(part).with_extension("result");
        fs::read_to_string(file(&self.folder)).ok().or_else(|| {
            let others = fs::read_dir(self.folder.parent()?).ok()?.flatten().map(|entry| file(&entry.path()));
            let newest = others.max_by_key(|path| path.metadata().and_then(|metadata| metadata.modified()).ok())?;
            Some(fs::read_to_string(newest).ok()? + " (older sources)")
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_pass_with_the_same_sources_is_reused() {
        let parent = tempfile::tempdir().unwrap();
        let [old, new] = [1, 2].map(|sources| Results::open(parent.path(), sources).unwrap());
        for (verdict, is_reused) in [(Verdict::Passed, true), (Verdict::Failed, false), (Verdict::Skipped, false)] {
            old.store("unit", &old.row("unit", verdict, 1.0, "ok")).unwrap();
            assert_eq!(old.passed("unit").is_some(), is_reused);
            assert_eq!(new.passed("unit"), None);
        }
        assert!(new.newest("unit").unwrap().ends_with("(older sources)"));
    }

    #[test]
    fn the_hash_changes_with_the_code_but_not_with_the_docs() {
        let root = tempfile::tempdir().unwrap();
        let write = |name: &str, text| fs::write(root.path().join(name), text).unwrap();
        for name in FOLDERS {
            fs::create_dir(root.path().join(name)).unwrap();
        }
        for name in FILES {
            write(name, "");
        }
        write("src/lib.rs", "a");
        let before = hash_sources(root.path()).unwrap();

        write("src/README.md", "a");
        assert_eq!(hash_sources(root.path()), Ok(before));
        write("src/lib.rs", "b");
        assert_ne!(hash_sources(root.path()), Ok(before));
    }
}
