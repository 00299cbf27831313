//! The cases of pacemaker's own regression test for its scheduler, from Debian's source packages.

use core_types::Release;
use std::{
    path::{Path, PathBuf},
    process::Command,
};

pub use xtask::packages::DEBIAN;

/// Why the cases are missing.
pub const MISSING: &str = "pacemaker's sources are not in the target folder; `make setup` downloads them";

/// Returns `n` for a sample of every `n`th case, or 1 with the setting `CASES=all`.
#[must_use]
pub fn step(n: usize) -> usize {
    if xtask::settings::text("CASES") == "all" { 1 } else { n }
}

const SIMULATOR: &str = "usr/sbin/crm_simulate";

/// The sources of a release of pacemaker, with its built schemas in the folder `schemas`.
#[derive(Clone, Debug)]
pub struct Sources {
    /// The release.
    pub release: Release,
    /// The folder at their top.
    pub folder: PathBuf,
}

impl Sources {
    /// Returns the sources of a version in the target folder. `temporary` is cargo's folder for the files of tests. Returns `None`
    /// for [`MISSING`].
    #[must_use]
    pub fn find(temporary: &str, version: &str) -> Option<Sources> {
        let folder = Path::new(temporary).parent()?.join(format!("pacemaker-{version}"));
        folder.exists().then_some(Sources { release: version.parse().ok()?, folder })
    }

    /// Returns the sources of the release that this machine has installed.
    #[must_use]
    pub fn of_installed(temporary: &str) -> Option<Sources> {
        Sources::find(temporary, &version_of(Command::new(Path::new("/").join(SIMULATOR)))?)
    }

    /// Returns the folder with the scheduler's cases.
    #[must_use]
    pub fn cases(&self) -> PathBuf {
        self.folder.join("cts/scheduler")
    }

    /// Returns the folder with the schemas.
    #[must_use]
    pub fn schemas(&self) -> PathBuf {
        self.folder.join("schemas")
    }

    /// Returns the command line of the release's `crm_simulate`: the installed one, or that of the Debian 13 system in the target
    /// folder. Returns `None` if neither has this release.
    #[must_use]
    pub fn simulator(&self) -> Option<Vec<PathBuf>> {
        let system = self.folder.parent()?.join("debian-13");
        let libraries = xtask::layout::debian_libraries(&system);
        let files = libraries.read_dir().into_iter().flatten().filter_map(Result::ok);
        let loader = files.map(|file| file.path()).find(|file| file.to_string_lossy().contains("/ld-linux"));
        let schemas = PathBuf::from(format!("PCMK_schema_directory={}", self.schemas().display()));
        let foreign = loader.map(|loader| {
            vec!["env".into(), schemas, loader, "--library-path".into(), libraries, system.join(SIMULATOR)]
        });
        std::iter::once(vec![Path::new("/").join(SIMULATOR)]).chain(foreign).find(|words| {
            let mut command = Command::new(&words[0]);
            command.args(&words[1..]);
            version_of(command) == Some(self.release.version().to_string())
        })
    }
}

/// Returns the version of one of pacemaker's programs.
fn version_of(mut program: Command) -> Option<String> {
    let output = program.arg("--version").output().ok()?;
    String::from_utf8_lossy(&output.stdout).split_whitespace().nth(1).map(str::to_owned)
}

/// Removes all attributes with a name from the text of a graph, because their values may differ.
pub fn without_attribute(text: &str, name: &str) -> String {
    let start = format!("{name}=\"");
    let (mut kept, mut rest) = (String::new(), text);
    while let Some((before, after)) = rest.split_once(&start) {
        kept += before;
        rest = after.split_once('"').map_or("", |(_, rest)| rest);
    }
    kept + rest
}
