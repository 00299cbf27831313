//! Archives unusable CIB files.

use core_cib::stored;
use core_types::{Level, LogLine};
use std::fs;
use std::io;
use std::path::Path;
use sys_cib::{ReadError, os_error, read_and_verify};

/// Returns whether `cib.xml` can be read, but is no XML or does not match its digest.
pub(crate) fn is_damaged(directory: &Path) -> bool {
    let read = read_and_verify(&directory.join(stored::LIVE), &directory.join(stored::DIGEST), &mut Vec::new());
    matches!(read, Err(ReadError::Content(_)))
}

/// Renames `cib.xml` and its digest, so that they are not overwritten. Returns whether this succeeded.
pub(crate) fn archive(directory: &Path, lines: &mut Vec<LogLine>) -> bool {
    let files = [stored::LIVE, stored::DIGEST].map(|name| directory.join(name));
    files.iter().filter(|path| path.exists()).all(|path| archive_file(path, lines).is_ok())
}

/// Renames an unusable file to a unique name (`cib_rename()`).
fn archive_file(path: &Path, lines: &mut Vec<LogLine>) -> io::Result<()> {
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
