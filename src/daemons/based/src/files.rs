//! Archives unusable CIB files.

use core_types::{Level, LogLine};
use std::fs;
use std::io;
use std::path::Path;
use sys_cib::os_error;

/// Renames an unusable file to a unique name (`cib_rename()`).
pub(crate) fn archive(path: &Path, lines: &mut Vec<LogLine>) -> io::Result<()> {
    let directory = path.parent().unwrap_or(Path::new("."));
    let (_fd, archived) = nix::unistd::mkstemp(&directory.join("cib.auto.XXXXXX"))?;
    let text = format!("Archiving unusable file {} as {}", path.display(), archived.display());
    lines.push(LogLine::new(Level::Error, "cib_rename", text));
    fs::rename(path, &archived).inspect_err(|error| {
        let text = format!("Couldn't rename {} as {}: {}", path.display(), archived.display(), os_error(error));
        lines.push(LogLine::new(Level::Error, "cib_rename", text));
        let _ignored = fs::remove_file(&archived); // the rename's error is reported
    })
}
