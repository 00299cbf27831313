//! A Debian 12 root below the target directory, in which `make check` runs on other systems. The tests compare Systole with the
//! installed upstream, which must be Debian 12's.

use crate::{Result, debootstrap, layout};
use std::fs;

/// Returns whether this machine runs Debian 12 and has no other release of Pacemaker.
pub(crate) fn is_this_machine() -> bool {
    let is_debian_12 = fs::read_to_string("/etc/debian_version").is_ok_and(|version| version.starts_with("12."));
    is_debian_12 && !layout::pacemaker_libraries().is_empty()
}

/// Runs `make` in the root, which is created the first time. Needs the right to create namespaces.
pub(crate) fn make(arguments: &[&str]) -> Result<()> {
    let root = layout::target()?.join("debian-12");
    println!("This is not Debian 12, so packages are installed and tests run in a Debian 12 root: {}", root.display());

    debootstrap::run_inside(&root, "bookworm", &[&["make"], arguments].concat())
}
