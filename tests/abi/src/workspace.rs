//! The crates of the workspace, as cargo lists them.

use serde_json::Value;
use std::path::{Path, PathBuf};
use xtask::{Result, run};

/// A crate of the workspace.
pub(crate) struct Package {
    pub(crate) license: String,
    /// The directory of its manifest, without symbolic links.
    pub(crate) directory: PathBuf,
    pub(crate) library: Option<Library>,
}

/// The library of a crate.
pub(crate) struct Library {
    /// The name in `use`, or in its file's name.
    pub(crate) name: String,
    /// Its first source file.
    pub(crate) root: PathBuf,
    pub(crate) is_for_c: bool,
}

/// Returns all crates.
pub(crate) fn packages() -> Result<Vec<Package>> {
    let metadata = run::output(run::cargo().args(["metadata", "--format-version", "1", "--no-deps"]))?;
    let metadata: Value = serde_json::from_str(&metadata).map_err(|error| format!("cargo metadata: {error}"))?;
    list(&metadata["packages"]).iter().map(read_package).collect()
}

fn read_package(package: &Value) -> Result<Package> {
    let directory = Path::new(text(&package["manifest_path"])).with_file_name("");
    let directory = directory.canonicalize().map_err(|error| format!("{}: {error}", directory.display()))?;

    let has_kind = |target: &Value, kind: &str| list(&target["kind"]).contains(&kind.into());
    let target = list(&package["targets"]).iter().find(|target| has_kind(target, "lib") || has_kind(target, "cdylib"));
    let library = target.map(|target| Library {
        name: text(&target["name"]).to_owned(),
        root: text(&target["src_path"]).into(),
        is_for_c: has_kind(target, "cdylib"),
    });
    Ok(Package { license: text(&package["license"]).to_owned(), directory, library })
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// Returns the files below a directory that have one of these extensions.
pub(crate) fn source_files(directory: &Path, extensions: &[&str]) -> Result<Vec<PathBuf>> {
    let mut files = xtask::layout::list_files(directory)?;
    files.retain(|file| file.extension().is_some_and(|found| extensions.iter().any(|wanted| found == *wanted)));
    Ok(files)
}

/// Returns a file's text. Some of upstream's are not UTF-8.
pub(crate) fn read_text(file: &Path) -> Result<String> {
    let bytes = std::fs::read(file).map_err(|error| format!("{}: {error}", file.display()))?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}
