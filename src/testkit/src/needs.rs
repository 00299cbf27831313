//! What tests need of this machine. Only missing rights and missing packages are reasons to skip a test. With both, a set-up that
//! does not work fails the test.

use crate::library::skipped;
use std::{path::Path, process::Command};

/// The programs that set up namespaces, and their packages.
const PROGRAMS: [(&str, &str); 3] = [("unshare", "util-linux"), ("nsenter", "util-linux"), ("ip", "iproute2")];

/// Returns why this process may not create namespaces, or `None` if it may.
#[must_use]
pub fn missing_for_namespaces() -> Option<String> {
    let is_missing = |program: &str| Command::new(program).arg("-V").output().is_err();
    missing_rights().or_else(|| {
        let (program, package) = PROGRAMS.into_iter().find(|(program, _)| is_missing(program))?;
        Some(format!("{program} is missing: apt-get install {package}"))
    })
}

/// Returns the part of [`missing_for_namespaces`] that no package can provide.
#[must_use]
pub fn missing_rights() -> Option<String> {
    if !nix::unistd::geteuid().is_root() {
        return Some("needs root".to_owned());
    }
    if lacks_net_admin() == Some(true) {
        return Some("needs CAP_NET_ADMIN".to_owned());
    }
    let mut probe = Command::new("unshare");
    probe.args(["--net", "--mount", "--pid", "--ipc", "--uts", "--fork", "--mount-proc", "true"]).env("LC_ALL", "C");
    let errors = String::from_utf8_lossy(&probe.output().ok()?.stderr).trim().to_owned();
    // Root in a container may lack the rights.
    ["Operation not permitted", "Permission denied"].iter().any(|refusal| errors.contains(refusal)).then_some(errors)
}

/// Returns whether this process may not configure networks, or `None` if the kernel does not say.
fn lacks_net_admin() -> Option<bool> {
    const CAP_NET_ADMIN: u64 = 1 << 12;
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    let effective = status.lines().find_map(|line| line.strip_prefix("CapEff:"))?;
    Some(u64::from_str_radix(effective.trim(), 16).ok()? & CAP_NET_ADMIN == 0)
}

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

/// Returns whether these files exist. Otherwise reports the test as skipped. `packages` are those with the files.
#[must_use]
pub fn has_files(files: &[&str], packages: &str) -> bool {
    let missing = files.iter().find(|file| !Path::new(file).exists());
    missing.inspect(|file| skipped(&format!("{file} is missing: apt-get install {packages}"))).is_none()
}
