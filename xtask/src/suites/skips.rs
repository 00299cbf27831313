//! How a test tells the runner that it was skipped.

use std::{
    env,
    io::{Write, stderr},
    path::Path,
};

/// Set by the runner of the suites, which finds the lines that begin with `skipped:` in a test's output.
pub(super) const COUNTS_SKIPS: &str = "SYSTOLE_COUNTS_SKIPS";

/// Reports that a test can't run on this machine.
///
/// # Panics
/// Under plain `cargo test`, which would count the test as passed.
#[track_caller]
pub fn skipped(reason: &str) {
    assert!(env::var_os(COUNTS_SKIPS).is_some(), "this test can't run here: {reason}");
    std::eprintln!("skipped: {reason}");
}

/// Reports that this machine's policy forbids a comparison. No set-up can change that, so plain `cargo test` only prints it.
pub fn forbidden_here(reason: &str) {
    match env::var_os(COUNTS_SKIPS) {
        Some(_) => skipped(reason),
        // `eprintln!` would be captured, and hidden.
        None => writeln!(stderr(), "skipped: {reason}").expect("standard error is open"),
    }
}

/// Returns whether these files exist. Otherwise reports the test as skipped. `packages` are those with the files.
#[must_use]
pub fn has_files(files: &[&str], packages: &str) -> bool {
    let missing = files.iter().find(|file| !Path::new(file).exists());
    missing.inspect(|file| skipped(&format!("{file} is missing: apt-get install {packages}"))).is_none()
}
