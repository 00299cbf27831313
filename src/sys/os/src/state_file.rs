//! Stores and reads small files. A crash can neither truncate nor lose them.

use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind, Read, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

/// Number of bytes that a disk writes completely or not at all.
const SECTOR: usize = 512;
/// Maximum size in bytes of a file that [`read_untrusted_file`] accepts.
const UNTRUSTED_MAX: u64 = 64 << 20;

/// Returns the content of a file in a directory that a less privileged user can write; nothing if the file is missing. Refuses a
/// symbolic link, anything but a regular file, and more than 64 MiB.
pub fn read_untrusted_file(path: &Path) -> io::Result<Vec<u8>> {
    let file = match OpenOptions::new().read(true).custom_flags(libc::O_NOFOLLOW | libc::O_NONBLOCK).open(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
        other => other?,
    };
    // A FIFO without a writer would pass for an empty file.
    if !file.metadata()?.is_file() {
        return Err(io::Error::other("it is not a regular file"));
    }

    let mut content = Vec::new();
    if file.take(UNTRUSTED_MAX + 1).read_to_end(&mut content)? as u64 > UNTRUSTED_MAX {
        return Err(ErrorKind::FileTooLarge.into());
    }
    Ok(content)
}

/// Replaces a file. Once this returns, the new content survives a crash if the disk can sync; until then, the old content does.
/// An existing file with a counter or the like can also be replaced on a full disk.
pub fn store_file(directory: &Path, name: &str, mode: u32, content: &[u8]) -> io::Result<()> {
    write_and_rename(directory, name, mode, content)
        .or_else(|error| overwrite(&directory.join(name), content).map_err(|_| error))
}

/// Writes over an existing file, which needs neither a free block nor a free inode. Refuses if a crash could leave a mixture of
/// the old and the new content.
fn overwrite(path: &Path, content: &[u8]) -> io::Result<()> {
    let mut file = OpenOptions::new().write(true).open(path)?;
    if content.len() > SECTOR || file.metadata()?.len() > content.len() as u64 {
        return Err(ErrorKind::Unsupported.into());
    }

    file.write_all(content)?;
    let _ignored = file.sync_data(); // upstream's Corosync never syncs, so this must not stop a daemon
    Ok(())
}

/// Writes a new file, and gives it the name of the old one.
fn write_and_rename(directory: &Path, name: &str, mode: u32, content: &[u8]) -> io::Result<()> {
    let (path, temporary) = (directory.join(name), directory.join(format!("{name}.new")));
    if let Err(error) = write_and_sync(&temporary, mode, content).and_then(|()| fs::rename(&temporary, &path)) {
        let _ignored = fs::remove_file(&temporary); // it is useless, and may be what fills the disk
        return Err(error);
    }
    File::open(directory)?.sync_all()
}

/// Creates or truncates a file, writes it and syncs it to disk. `mode` applies only to a new file.
fn write_and_sync(path: &Path, mode: u32, content: &[u8]) -> io::Result<()> {
    let mut file = OpenOptions::new().write(true).create(true).truncate(true).mode(mode).open(path)?;
    file.write_all(content)?;
    file.sync_all()
}
