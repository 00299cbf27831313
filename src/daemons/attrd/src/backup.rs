//! The file with the backup of the values of the local node and of remote nodes. It is in memory, so it ends with the node's power.

use core_attributes::{Backup, Saved, values_in_backup};
use core_types::paths;
use std::{
    fs::{self, File, OpenOptions},
    io::{self, Write},
    os::unix::{fs::OpenOptionsExt, process::parent_id},
};

/// Returns the backup's first line, which has the pid of pacemakerd. A backup from another run of pacemakerd is
/// ignored, because the reference's daemon may have run since.
fn header() -> String {
    format!("pacemakerd {}\n", parent_id())
}

/// Returns the values of the daemon that has crashed, or `None` if it has left no backup.
pub(crate) fn read() -> Option<Saved> {
    let bytes = fs::read(paths::ATTRIBUTE_BACKUP).ok()?;
    String::from_utf8_lossy(&bytes).strip_prefix(&header()).map(values_in_backup)
}

/// The open file. It is missing after an error, until the backup is replaced.
#[derive(Default)]
pub(crate) struct BackupFile(Option<File>);

impl BackupFile {
    /// Changes the file. If that fails, the file is removed, because it would bring old values back.
    pub(crate) fn change(&mut self, change: &Backup) -> io::Result<()> {
        let result = match (change, &mut self.0) {
            (Backup::Replace(text), _) => replace_file(text).map(|file| self.0 = Some(file)),
            (Backup::Append(text), Some(file)) => file.write_all(text.as_bytes()),
            (Backup::Append(_), None) => Ok(()),
        };
        result.inspect_err(|_| self.remove())
    }

    /// Closes and deletes the backup and an unfinished new version. Ignores errors.
    pub(crate) fn remove(&mut self) {
        self.0 = None;
        let _ignored = [paths::ATTRIBUTE_BACKUP, paths::ATTRIBUTE_BACKUP_NEW].map(fs::remove_file); // both may be missing
    }
}

/// Replaces the backup atomically with the header and `text`. Returns the open file, for appending.
fn replace_file(text: &str) -> io::Result<File> {
    // the folder belongs to the cluster's user, and root must not follow a link there
    let _ignored = fs::remove_file(paths::ATTRIBUTE_BACKUP_NEW); // it is usually missing
    let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(paths::ATTRIBUTE_BACKUP_NEW)?;
    file.write_all((header() + text).as_bytes())?;
    fs::rename(paths::ATTRIBUTE_BACKUP_NEW, paths::ATTRIBUTE_BACKUP)?;
    Ok(file)
}
