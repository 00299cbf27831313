//! The files that single services use.

use crate::service::Peer;
use core_types::CsError;

/// The files that clients share as zero-copy buffers (`cpg_zcb_alloc(3)`).
///
/// They are read and written instead of mapped, since a client can truncate its file.
pub trait BufferFiles {
    /// Opens a client's file and removes its name. The caller chooses the number `buffer`. `path` comes from the client: it
    /// must be the client's own regular file of at least `size` bytes in a directory for such files.
    fn open(&mut self, client: Peer, buffer: u64, path: &[u8], size: usize) -> Result<(), CsError>;
    /// Reads from a buffer. Returns `InvalidParam` if the buffer is unknown or too short by now.
    fn read(&mut self, buffer: u64, offset: usize, into: &mut [u8]) -> Result<(), CsError>;
    /// Writes to a buffer, with the same errors as [`BufferFiles::read`].
    fn write(&mut self, buffer: u64, offset: usize, from: &[u8]) -> Result<(), CsError>;
    /// Closes a buffer.
    fn close(&mut self, buffer: u64);
}

/// The daemon's state directory, for small files.
pub trait StateDirectory {
    /// Returns a file's content, or `None` if it cannot be read.
    fn load(&self, name: &str) -> Option<Vec<u8>>;
    /// Replaces a file of a few bytes atomically. Its mode is 0700, as in the reference. The error is the reason for the log.
    fn save(&mut self, name: &str, content: &[u8]) -> Result<(), String>;
}
