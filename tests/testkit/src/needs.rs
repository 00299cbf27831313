//! What tests need of this machine. Only missing rights and missing packages are reasons to skip a test. With both, a set-up that
//! does not work fails the test.

use crate::library::skipped;
use std::process::Command;

pub use virtual_hosts::rights::{missing_for_namespaces, missing_rights};
pub use xtask::suites::skips::has_files;

/// Returns whether a test can create namespaces and has these files. Otherwise reports it as skipped. `packages` are those
/// with the files.
#[must_use]
pub fn has_namespaces_and(files: &[&str], packages: &str) -> bool {
    has_files(files, packages) && missing_for_namespaces().inspect(|reason| skipped(reason)).is_none()
}

/// Returns whether Pacemaker 2.1.5's tools are installed, which tests compare with. Otherwise reports the test as skipped.
#[must_use]
pub fn has_upstream_tools() -> bool {
    has_version("cibadmin", "--version", "2.1.5")
}

/// Returns whether a program prints this version for an option. Otherwise reports the test as skipped.
#[must_use]
pub fn has_version(program: &str, option: &str, version: &str) -> bool {
    let output = Command::new(program).arg(option).output();
    let is_installed = output.is_ok_and(|output| String::from_utf8_lossy(&output.stdout).contains(version));
    if !is_installed {
        skipped(&format!("{program} {version} is missing: make setup installs it"));
    }
    is_installed
}
