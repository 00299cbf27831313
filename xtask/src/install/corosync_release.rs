//! Records the release of the distribution's Corosync for `make install`, as the packages' scripts do.

use super::{Content, Item, install_item};
use crate::{Result, run};
use core_types::paths::{COROSYNC_KEEP_UNENCRYPTED, COROSYNC_RECORD};
use core_types::{CorosyncRelease, DefaultEncryption};
use std::{path::Path, process::Command};

/// The distribution's daemon.
const COROSYNC: &str = "/usr/sbin/corosync";
/// What only Systole's daemon prints for `-v`.
const OWN_BUILD: &str = "(Systole ";

/// Records the release before the daemon is installed as `destination`. An error is only printed, because a user may install below a
/// prefix without root.
pub(super) fn record(destination: &Path) {
    let [record, keep_unencrypted] = [COROSYNC_RECORD, COROSYNC_KEEP_UNENCRYPTED].map(Path::new);
    if let Err(error) = write_files(Path::new(COROSYNC), destination, record, keep_unencrypted) {
        println!("corosync's release was not recorded: {error}");
    }
}

/// Keeps the files as they are if the distribution's daemon is missing or was replaced.
fn write_files(distribution: &Path, destination: &Path, record: &Path, keep_unencrypted: &Path) -> Result<()> {
    let ask = |program: &Path| run::output(Command::new(program).arg("-v")).ok();
    let write = |file: &Path, text| install_item(&Item::new(file.to_owned(), Content::Text(text), 0o644));
    let Some(banner) = ask(distribution).filter(|text| !text.contains(OWN_BUILD)) else { return Ok(()) };

    let read = |text: &str| CorosyncRelease::select(None, Some(text), false).map_err(|error| error.to_string());
    let encrypts = |release: CorosyncRelease| release.default_encryption() == DefaultEncryption::On;
    let release = read(&banner)?;

    // The peers expect the default of the daemon that is being upgraded.
    let earlier = ask(destination).filter(|text| text.contains(OWN_BUILD)).as_deref().map(read).transpose()?;
    if encrypts(release) && earlier.is_some_and(|earlier| !encrypts(earlier)) {
        write(keep_unencrypted, String::new())?;
        println!(
            "note: unlike Corosync {}, this node still does not encrypt by default; remove {} to change that",
            release.version(),
            keep_unencrypted.display()
        );
    }
    write(record, format!("{}\n", banner.trim_end()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;

    const ENFORCING: &str = "version '3.2.0' enforce_encryption";
    const OWN: &str = "version '3.1.7' (Systole 0.4.0)";
    const OWN_ENCRYPTING: &str = "version '3.2.0' (Systole 0.5.0) default_encryption";

    /// Installs once for each pair of the distribution's daemon and the one at the destination. Returns the record, and whether the
    /// default stays off.
    fn install(steps: &[(&str, Option<&str>)]) -> (Option<String>, bool) {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let [system, own, record, keep] = ["system", "own", "record", "keep"].map(|name| directory.path().join(name));
        let create = |path: &Path, banner: &str| {
            let script = format!("#!/bin/sh\necho \"{banner}\"\n");
            install_item(&Item::new(path.to_owned(), Content::Text(script), 0o755)).unwrap();
        };

        for (distribution, installed) in steps {
            create(&system, distribution);
            if let Some(banner) = installed {
                create(&own, banner);
            }
            write_files(&system, &own, &record, &keep).unwrap();
        }
        (fs::read_to_string(record).ok(), keep.exists())
    }

    #[test]
    fn only_an_upgrade_of_a_daemon_that_has_not_encrypted_keeps_encryption_off() {
        let recorded = Some(format!("{ENFORCING}\n"));
        assert_eq!(install(&[(ENFORCING, None), (ENFORCING, Some(OWN_ENCRYPTING))]), (recorded.clone(), false));
        assert_eq!(install(&[(ENFORCING, Some(OWN))]), (recorded.clone(), true));
        assert_eq!(install(&[("version '3.1.7'", None), (ENFORCING, Some(OWN))]), (recorded, true));
        assert!(!install(&[("version '3.1.9'", Some(OWN))]).1);
        assert_eq!(install(&[(OWN, Some(OWN))]), (None, false));
    }
}
