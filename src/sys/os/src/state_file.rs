//! Stores small files. A crash can neither truncate nor lose them.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

/// Replaces a file. Once this returns, the new content survives a crash; until then, the old content does.
pub fn store_file(directory: &Path, name: &str, mode: u32, content: &[u8]) -> io::Result<()> {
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
