//! The RPM packages.

use std::{fs, process::Command};
use testkit::library::{self, Folder};
use xtask::{Result, layout, packages, run, tarball::rpm_spec, version::Version};

/// Builds the RPM packages from the release build. A daemon must be stripped, and `systole-debuginfo` must have its line tables.
pub(crate) fn check_rpm() -> Result<()> {
    packages::for_rpm()?;
    let (version, folder) = (Version::read()?, Folder::new("rpm"));
    fs::write(folder.0.join("systole.spec"), rpm_spec(&version)?).map_err(|error| format!("systole.spec: {error}"))?;

    let mut shell = Command::new("sh");
    shell.args(["-ec", include_str!("scripts/rpm-check.sh")]).arg(&folder.0).arg(&version.name);
    run::run(shell.env("SYSTOLE_XTASK", library::program("xtask")).current_dir(layout::root()))
}
