//! Checks a daemon's files by their owner and mode. A full or read-only disk is no reason to refuse a start.

use core_messages::{DAEMON_GROUP as GROUP, DAEMON_USER as USER};
use core_types::{Level, LogLine};
use std::{fs, os::unix::fs::MetadataExt, path::Path};
use sys_cib::os_error;

/// Returns whether a file belongs to the cluster's user or group and grants it read or write access
/// (`pcmk__daemon_can_write()`). Checks the directory if `file` is `None` or missing. Adds the reasons to `lines`.
pub fn can_write(directory: &Path, file: Option<&str>, lines: &mut Vec<LogLine>) -> bool {
    const FUNCTION: &str = "pcmk__daemon_can_write";
    let mut target = directory.to_owned();
    let mut found = None;
    if let Some(file) = file {
        let path = directory.join(file);
        match fs::metadata(&path) {
            Ok(metadata) if !metadata.is_file() => {
                let text = format!("{} must be a regular file | st_mode=0{:o}", path.display(), metadata.mode());
                lines.push(LogLine::new(Level::Error, FUNCTION, text));
                return false;
            }
            Ok(metadata) => (target, found) = (path, Some(metadata)),
            Err(error) => {
                let reason = error.raw_os_error().map_or("?", |number| nix::errno::Errno::from_raw(number).desc());
                lines.push(LogLine::new(Level::Notice, FUNCTION, format!("{} not found: {reason}", path.display())));
            }
        }
    }
    let name = target.display();
    let metadata = match found.map_or_else(|| fs::metadata(directory), Ok) {
        Ok(metadata) => metadata,
        Err(error) => {
            lines.push(LogLine::new(Level::Error, FUNCTION, format!("{name} not found: {}", os_error(&error))));
            return false;
        }
    };
    if file.is_none() && !metadata.is_dir() {
        lines.push(LogLine::new(
            Level::Error,
            FUNCTION,
            format!("{name} must be a directory | st_mode=0{:o}", metadata.mode()),
        ));
        return false;
    }
    let user = sys_os::user_id(USER).ok().flatten();
    let group = sys_os::group_id(GROUP).ok().flatten();
    let by_user = user == Some(metadata.uid()) && metadata.mode() & 0o600 != 0;
    let by_group = group == Some(metadata.gid()) && metadata.mode() & 0o060 != 0;
    if !by_user && !by_group {
        let text = format!(
            "{name} must be owned and writable by either user {USER} or group {GROUP} | st_mode=0{:o}",
            metadata.mode()
        );
        lines.push(LogLine::new(Level::Error, FUNCTION, text));
    }
    by_user || by_group
}
