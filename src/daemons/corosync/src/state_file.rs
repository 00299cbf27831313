//! Stores small files in the state directory. A crash can neither truncate nor lose them.

use crate::configuration::error_with_errno;
use core_service::StateDirectory;
use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

/// The mode of services' files.
const SERVICE_MODE: u32 = 0o700;

/// Replaces a file. Once this returns, the new content survives a crash; until then, the old content does.
pub(crate) fn store(directory: &Path, name: &str, mode: u32, content: &[u8]) -> io::Result<()> {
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

/// The state directory, as services use it.
pub(crate) struct ServiceState(pub(crate) PathBuf);

impl StateDirectory for ServiceState {
    fn load(&self, name: &str) -> Option<Vec<u8>> {
        fs::read(self.0.join(name)).ok()
    }

    fn save(&mut self, name: &str, content: &[u8]) -> Result<(), String> {
        store(&self.0, name, SERVICE_MODE, content).map_err(|error| error_with_errno(&error))
    }
}
