//! Writes a CIB with its digest (`cib_file_write_with_digest()`). Keeps the old CIB as a backup and replaces it in one step.

use crate::{ReadError, digest_path, os_error, read, read_and_verify, sync_directory, write_new};
use core_cib::stored::{self, Stored};
use core_types::{Level, LogLine};
use std::{
    fs::{self, OpenOptions},
    io::{self, Write},
    os::unix::fs::{MetadataExt, OpenOptionsExt, chown, fchown},
    path::{Path, PathBuf},
};

/// The owner of written files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Owner {
    /// The user's id.
    pub user: u32,
    /// The group's id.
    pub group: u32,
}

/// The step that failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Failed {
    /// The file was changed by another program since the last write.
    Modified,
    /// The old CIB could not be backed up.
    Backup,
    /// The new CIB could not be written.
    Save,
}

impl Failed {
    /// Returns the positive `pcmk_err_cib_*` code.
    #[must_use]
    pub const fn code(self) -> i32 {
        match self {
            Failed::Modified => 208,
            Failed::Backup => 209,
            Failed::Save => 210,
        }
    }
}

const FUNCTION: &str = "cib_file_write_with_digest";

/// Metadata of a CIB's files after they were written and verified. Files with the same metadata need not be read again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FileStamps([Identity; 2]);

/// Metadata that differs once a file was replaced or edited.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Identity {
    device: u64,
    inode: u64,
    size: u64,
    /// Times of the last change of the content and of the metadata, in seconds and nanoseconds.
    changed: [(i64, i64); 2],
}

impl FileStamps {
    /// Returns the current metadata of a CIB file and its digest; `None` if either can't be examined.
    fn of(path: &Path) -> Option<FileStamps> {
        let identity = |path: &Path| {
            let data = fs::symlink_metadata(path).ok()?;
            let changed = [(data.mtime(), data.mtime_nsec()), (data.ctime(), data.ctime_nsec())];
            Some(Identity { device: data.dev(), inode: data.ino(), size: data.size(), changed })
        };
        Some(FileStamps([identity(path)?, identity(&digest_path(path))?]))
    }
}

/// Writes a CIB and its digest to the file `name` in `directory`, after checking and backing up the old one. New files
/// belong to `owner`, if given. `seen` has the metadata from the last write, and is updated.
///
/// # Errors
/// The step that failed; `lines` has the reason. The old CIB is still there, in its place or as a backup.
pub fn write(
    (directory, name): (&Path, &str),
    stored: &Stored,
    owner: Option<Owner>,
    seen: &mut Option<FileStamps>,
    lines: &mut Vec<LogLine>,
) -> Result<(), Failed> {
    let path = directory.join(name);
    let known = seen.take();
    verify_old(&path, known, lines)?;

    // The new files come first: repeated attempts on a full disk must not replace all backups by copies of one.
    let [new, new_digest] = write_pair(directory, stored, owner).map_err(|error| {
        lines.push(error_line(FUNCTION, &error));
        Failed::Save
    })?;
    let replaced = back_up(directory, &path, owner, lines)
        .map_err(|error| (Failed::Backup, error_line("cib_file_backup", &error)))
        .and_then(|()| {
            let text = format!("Wrote version {} of the CIB to disk (digest: {})", stored.version, stored.digest);
            lines.push(LogLine::new(Level::Info, FUNCTION, text));
            activate(directory, &path, [&new, &new_digest], lines)
                .map_err(|error| (Failed::Save, error_line(FUNCTION, &error)))
        });
    if let Err((failed, line)) = replaced {
        let _ignored = (fs::remove_file(&new), fs::remove_file(&new_digest)); // either may be renamed already
        lines.push(line);
        return Err(failed);
    }
    *seen = FileStamps::of(&path);
    Ok(())
}

/// Returns the log line for a step that has failed.
fn error_line(function: &'static str, (step, reason): &(String, io::Error)) -> LogLine {
    LogLine::new(Level::Error, function, format!("{step}: {}", os_error(reason)))
}

/// Fails if the CIB on disk can't be read or does not match its digest. A missing file passes. Files that still have
/// the `known` metadata are not read.
fn verify_old(path: &Path, known: Option<FileStamps>, lines: &mut Vec<LogLine>) -> Result<(), Failed> {
    if known.is_some() && known == FileStamps::of(path) {
        return Ok(());
    }
    match read_and_verify(path, &digest_path(path), lines) {
        Ok(_) => Ok(()),
        Err(ReadError::Io(error)) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        Err(_) => {
            let text = format!("{} was manually modified while the cluster was active!", path.display());
            lines.push(LogLine::new(Level::Error, FUNCTION, text));
            Err(Failed::Modified)
        }
    }
}

/// Writes a CIB and its digest to new files, and returns their paths. The error has the step that failed and the reason.
fn write_pair(directory: &Path, stored: &Stored, owner: Option<Owner>) -> Result<[PathBuf; 2], (String, io::Error)> {
    let new = write_new(directory, &stored.text, owner)
        .map_err(|error| (format!("Changes couldn't be written to {}", directory.display()), error))?;
    let new_digest = write_new(directory, &stored.digest, owner).map_err(|error| {
        let _ignored = fs::remove_file(&new); // the first error is returned
        (format!("Could not write digest to {}", directory.display()), error)
    })?;
    Ok([new, new_digest])
}

/// Replaces a CIB and its digest by new files. The error has the step that failed and the reason.
fn activate(
    directory: &Path,
    path: &Path,
    [new, new_digest]: [&Path; 2],
    lines: &mut Vec<LogLine>,
) -> Result<(), (String, io::Error)> {
    let text = format!("Checking {} against {}", new.display(), new_digest.display());
    lines.push(LogLine::new(Level::Info, FUNCTION, text));
    let activated = match read_and_verify(new, new_digest, lines) {
        Ok(_) => fs::rename(new, path).and_then(|()| fs::rename(new_digest, digest_path(path))),
        Err(error) => Err(io::Error::other(format!("verification of the new file failed: {error}"))),
    };
    activated
        .map(|()| sync_directory(directory, lines))
        .map_err(|error| (format!("Couldn't rename {} as {}", new.display(), path.display()), error))
}

/// Links the CIB and its digest to the names of the next backup (`cib_file_backup()`). The error has the step that failed and
/// the reason.
fn back_up(
    directory: &Path,
    path: &Path,
    owner: Option<Owner>,
    lines: &mut Vec<LogLine>,
) -> Result<(), (String, io::Error)> {
    let counter = directory.join(stored::LAST);
    let last = read(&counter).ok();
    let number = stored::next_backup(last.as_deref().and_then(|bytes| std::str::from_utf8(bytes).ok()));
    let backup = directory.join(stored::backup(number));
    for (from, to) in [(path, &backup), (&digest_path(path), &digest_path(&backup))] {
        let _ignored = fs::remove_file(to); // if it fails, so does the link
        ignore_not_found(fs::hard_link(from, to))
            .map_err(|error| (format!("Could not archive {} by linking to {}", from.display(), to.display()), error))?;
        if let Some(owner) = owner {
            ignore_not_found(chown(to, Some(owner.user), Some(owner.group)))
                .map_err(|error| (format!("Could not set owner of {}", to.display()), error))?;
        }
    }

    // As upstream, go on: the CIB matters more than the order of its backups.
    if let Err(error) = store_backup_number(&counter, number, owner) {
        let text = format!("Could not write {}: {}", counter.display(), os_error(&error));
        lines.push(LogLine::new(Level::Error, "pcmk__write_series_sequence", text));
    }
    sync_directory(directory, lines);

    lines.push(LogLine::new(
        Level::Info,
        "cib_file_backup",
        format!("Archived previous version as {}", backup.display()),
    ));
    Ok(())
}

/// Stores the number of the last backup.
fn store_backup_number(counter: &Path, number: u32, owner: Option<Owner>) -> io::Result<()> {
    let mut options = OpenOptions::new();
    let mut file = options.write(true).create(true).truncate(true).mode(0o640).open(counter)?;
    file.write_all(stored::after_backup(number).as_bytes())?;
    if let Some(owner) = owner {
        fchown(&file, Some(owner.user), Some(owner.group))?;
    }
    file.sync_all()
}

/// Turns the error for a missing file into a success.
fn ignore_not_found(result: io::Result<()>) -> io::Result<()> {
    match result {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unwritable_backup_counter_is_only_logged() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("cib.xml");
        fs::write(&path, "<cib/>").unwrap();
        fs::create_dir(directory.path().join(stored::LAST)).unwrap();

        let mut lines = Vec::new();
        back_up(directory.path(), &path, None, &mut lines).unwrap();
        assert!(lines[0].text.contains("cib.last: Is a directory"), "{}", lines[0].text);
    }
}
