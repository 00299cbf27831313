//! Closes the directories with copies of the CIB, so that restricted users cannot read there what the ACLs deny.

use core_types::Level;
use std::{fs, io, os::unix::fs::PermissionsExt, path::Path};
use sys_pacemaker_daemon::Logger;

/// The permissions of the group and of others.
const SHARED: u32 = 0o077;

/// Leaves the private directories to their owner, the cluster's user. They are never opened again, because the administrator
/// may have closed them, too.
pub(crate) fn close_directories(logger: &Logger) {
    for directory in core_secrets::private_directories() {
        let path = directory.display();
        let (level, text) = match close(directory) {
            Ok(false) => continue,
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            Ok(true) => (Level::Notice, format!("Closed {path} to its group, because ACLs are enabled")),
            Err(error) => (Level::Warning, format!("Users can bypass the ACLs in {path}: cannot close it: {error}")),
        };
        logger.log(level, "close_directories", &text);
    }
}

/// Returns whether the directory was open.
fn close(directory: &Path) -> io::Result<bool> {
    let mode = fs::metadata(directory)?.permissions().mode();
    let is_open = mode & SHARED != 0;
    if is_open {
        fs::set_permissions(directory, fs::Permissions::from_mode(mode & !SHARED))?;
    }
    Ok(is_open)
}
