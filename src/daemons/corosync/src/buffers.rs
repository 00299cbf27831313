//! Accesses the files that clients share as zero-copy buffers. They are never mapped, as a client may truncate its file
//! at any time.

use crate::client_gate::User;
use core_corosync_engine::service::{BufferFiles, Peer};
use core_types::CsError;
use nix::fcntl::OFlag;
use std::collections::HashMap;
use std::ffi::OsStr;
use std::fs::{File, OpenOptions};
use std::os::unix::fs::{FileExt, MetadataExt, OpenOptionsExt};
use std::path::Path;

/// The directories that may contain such files.
const DIRECTORIES: [&str; 3] = ["/dev/shm", "/var/run", "/run"];
/// The prefix of these files' names (`lib/cpg.c`).
const PREFIX: &str = "corosync_zerocopy-";
/// Maximum number of buffers of all clients. Each needs a descriptor.
const BUFFERS_MAX: usize = 256;

/// The open files of zero-copy buffers, by buffer id.
#[derive(Default)]
pub(crate) struct SharedFiles(HashMap<u64, File>);

/// Returns whether a client may share a file. The file may belong to another user if the client changed its user after
/// it connected: root to any user, others as the system permits. Then the file must have a buffer's name.
fn may_share(client: Peer, file_owner: u32, path: &Path) -> bool {
    let is_buffer = || path.file_name().and_then(OsStr::to_str).is_some_and(|name| name.starts_with(PREFIX));
    let may_act_as_owner = || client.uid == 0 || sys_os::process_users(client.pid).contains(&file_owner);
    client.uid == file_owner || is_buffer() && may_act_as_owner()
}

impl BufferFiles for SharedFiles {
    fn open(&mut self, client: Peer, buffer: u64, path: &[u8], size: usize) -> Result<(), CsError> {
        if self.0.len() >= BUFFERS_MAX {
            return Err(CsError::NoResources);
        }
        let path = Path::new(std::str::from_utf8(path).map_err(|_| CsError::InvalidParam)?);
        if !path.parent().is_some_and(|parent| DIRECTORIES.iter().any(|directory| parent == Path::new(directory))) {
            return Err(CsError::InvalidParam);
        }
        let flags = (OFlag::O_NOFOLLOW | OFlag::O_NONBLOCK | OFlag::O_CLOEXEC).bits();
        let file = OpenOptions::new().read(true).write(true).custom_flags(flags).open(path);
        let file = file.map_err(|_| CsError::NoMemory)?;
        if !User::of(client.uid, true).may_keep(&file) {
            return Err(CsError::NoResources);
        }
        let metadata = file.metadata().map_err(|_| CsError::NoMemory)?;
        if !metadata.is_file() || !may_share(client, metadata.uid(), path) || metadata.len() < size as u64 {
            return Err(CsError::Access);
        }
        let _ignored = std::fs::remove_file(path); // the client may have removed it already
        self.0.insert(buffer, file);
        Ok(())
    }

    fn read(&mut self, buffer: u64, offset: usize, into: &mut [u8]) -> Result<(), CsError> {
        let file = self.0.get(&buffer).ok_or(CsError::InvalidParam)?;
        file.read_exact_at(into, offset as u64).map_err(|_| CsError::InvalidParam)
    }

    fn write(&mut self, buffer: u64, offset: usize, from: &[u8]) -> Result<(), CsError> {
        let file = self.0.get(&buffer).ok_or(CsError::InvalidParam)?;
        file.write_all_at(from, offset as u64).map_err(|_| CsError::InvalidParam)
    }

    fn close(&mut self, buffer: u64) {
        self.0.remove(&buffer);
    }
}
