//! What this machine must allow, and have installed, for namespaces.

use std::process::Command;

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
