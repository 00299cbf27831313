//! `make tarball`: an archive with the sources of the commit and of all crates, which builds without network access.

use crate::{
    Result, layout, run,
    version::{self, Version},
};
use core_types::COROSYNC_VERSION;
use std::{fs, process::Command};

/// Writes the commit's files to the folder `$0`, with the crates in `vendor`, and packs them. `$1` is the time of all files. A
/// commit always gives the same bytes.
const PACK: &str = include_str!("scripts/tarball-pack.sh");

/// Packs the sources in the target folder.
pub fn tarball() -> Result<()> {
    let version = Version::read()?;
    if version.name.ends_with(version::CHANGED) {
        return Err("files differ from the commit's: commit them first".to_owned());
    }
    let folder = layout::target()?.join("tarball");
    let tree = folder.join(format!("systole-{}", version.name));
    let files = [(version::FILE, version.to_text()), ("systole.spec", rpm_spec(&version)?)];
    let write = || -> std::io::Result<()> {
        if folder.exists() {
            fs::remove_dir_all(&folder)?;
        }
        fs::create_dir_all(&tree)?;
        files.iter().try_for_each(|(name, text)| fs::write(tree.join(name), text))
    };
    write().map_err(|error| format!("{}: {error}", tree.display()))?;
    let mut command = Command::new("sh");
    command.current_dir(layout::root()).args(["-ec", PACK]).arg(&tree).arg(version.time.to_string());
    run::run(&mut command)?;
    println!("{}.tar.xz", tree.display());
    Ok(())
}

/// Returns the spec file of the RPM packages.
pub fn rpm_spec(version: &Version) -> Result<String> {
    let spec = fs::read_to_string(layout::root().join("packaging/systole.spec.in"))
        .map_err(|error| format!("packaging/systole.spec.in: {error}"))?;
    let date = run::output(Command::new("date").env("LC_ALL", "C").args([
        "-ud",
        &format!("@{}", version.time),
        "+%a %b %d %Y",
    ]))?;
    Ok(spec
        .replace("@VERSION@", &version.name)
        .replace("@COROSYNC@", COROSYNC_VERSION)
        .replace("@DATE_AND_AUTHOR@", &format!("{} {}", date.trim(), version.maintainer)))
}
