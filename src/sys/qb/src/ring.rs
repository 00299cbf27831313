//! One end of a ring buffer.

mod client;

pub(crate) use client::Chunk;

use crate::mapping::Mapping;
use crate::page::page_size;
use crate::semaphore::Semaphore;
use core_qb::Geometry;
use core_qb::ring::{CHUNK_HEADER_WORDS, CHUNK_READ, CHUNK_READY, CHUNK_WRITING, header};
use nix::errno::Errno;
use nix::fcntl::{FallocateFlags, fallocate};
use std::fs::{File, OpenOptions};
use std::io;
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt, fchown};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU32, Ordering};

/// The owner of a ring buffer's files, and their mode.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Ownership {
    pub(crate) uid: u32,
    pub(crate) gid: u32,
    pub(crate) mode: u32,
}

/// One end of a ring buffer. A server keeps the positions that it moves, and only publishes them in the shared header.
#[derive(Debug)]
pub(crate) struct Ring {
    header: Mapping,
    data: Mapping,
    geometry: Geometry,
    position: u32,
}

/// The reason why a chunk was not read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ReadError {
    /// There is no chunk.
    Empty,
    /// The ring buffer has invalid data, or its files were truncated.
    Corrupt,
    /// The chunk is longer than the caller's buffer. It stays in the ring buffer.
    TooLong,
}

/// Returns the path of a ring buffer's `header` or `data` file.
fn file_path(prefix: &str, part: &str) -> PathBuf {
    PathBuf::from(format!("{prefix}-{part}"))
}

/// Ignores EPERM: a server that is not root can't give files away, but serves clients that may open them nevertheless.
pub(crate) fn ignore_eperm(result: io::Result<()>) -> io::Result<()> {
    result.or_else(|error| if error.raw_os_error() == Some(libc::EPERM) { Ok(()) } else { Err(error) })
}

/// Creates a new file of `size` zero bytes with this owner and mode, so that the client may open it, too.
pub(crate) fn create_file(path: &Path, size: usize, owner: Ownership) -> io::Result<File> {
    let file = OpenOptions::new().read(true).write(true).create_new(true).mode(0o600).open(path)?;
    // allocates all pages now: if memory is short, this fails, instead of a later access
    fallocate(&file, FallocateFlags::empty(), 0, size as i64)?;
    ignore_eperm(fchown(&file, Some(owner.uid), Some(owner.gid)))?;
    file.set_permissions(std::fs::Permissions::from_mode(owner.mode))?;
    Ok(file)
}

impl Ring {
    /// Creates a ring buffer for a server, in new files with a path prefix, guarded against the client.
    pub(crate) fn create(prefix: &str, max_message: usize, owner: Ownership) -> io::Result<Ring> {
        let geometry = Geometry::for_message(max_message, page_size()).ok_or(io::ErrorKind::InvalidInput)?;
        let (header_path, data_path) = (file_path(prefix, "header"), file_path(prefix, "data"));
        let header = Mapping::once(&create_file(&header_path, header::SIZE, owner)?, header::SIZE)?.guarded()?;
        let data = Mapping::twice(&create_file(&data_path, geometry.bytes(), owner)?, geometry.bytes())?.guarded()?;
        header.word(header::WORDS).store(geometry.words(), Ordering::Relaxed);
        header.write(header::HEADER_PATH, header_path.as_os_str().as_encoded_bytes());
        header.write(header::DATA_PATH, data_path.as_os_str().as_encoded_bytes());
        Semaphore::of(&header).create()?;
        header.signed(header::REFERENCES).store(1, Ordering::Release);
        Ok(Ring { header, data, geometry, position: 0 })
    }

    /// Opens a server's ring buffer for a client.
    pub(crate) fn open(prefix: &str, max_message: usize) -> io::Result<Ring> {
        let geometry = Geometry::for_message(max_message, page_size()).ok_or(io::ErrorKind::InvalidInput)?;
        let open = |path: &Path| OpenOptions::new().read(true).write(true).open(path);
        let header = Mapping::once(&open(&file_path(prefix, "header"))?, header::SIZE)?;
        let data = Mapping::twice(&open(&file_path(prefix, "data"))?, geometry.bytes())?;
        if header.word(header::WORDS).load(Ordering::Relaxed) != geometry.words() {
            return Err(io::ErrorKind::InvalidData.into());
        }
        header.signed(header::REFERENCES).fetch_add(1, Ordering::AcqRel);
        Ok(Ring { header, data, geometry, position: 0 })
    }

    /// Removes a ring buffer's files, regardless of which end created them. Ignores missing files.
    pub(crate) fn remove_files(prefix: &str) {
        for name in ["header", "data"] {
            let _ignored = std::fs::remove_file(file_path(prefix, name)); // it may be missing
        }
    }

    /// Sets the shared reference count to 0, from which the other end learns that this one is closed.
    pub(crate) fn mark_closed(&self) {
        self.header.signed(header::REFERENCES).store(0, Ordering::Release);
    }

    /// Returns whether both ends are open, according to the shared header.
    pub(crate) fn is_connected(&self) -> bool {
        self.header.signed(header::REFERENCES).load(Ordering::Acquire) == 2
    }

    /// Returns whether the other process truncated the files.
    pub(crate) fn is_broken(&self) -> bool {
        self.header.is_broken() || self.data.is_broken()
    }

    /// Returns the server's flow control of requests.
    pub(crate) fn flow_control(&self) -> &std::sync::atomic::AtomicI32 {
        self.header.signed(header::FLOW_CONTROL)
    }

    /// Returns the flag that is set while the server blocks. Only Systole's servers and clients use it.
    pub(crate) fn asleep_flag(&self) -> &AtomicU32 {
        self.header.word(header::ASLEEP)
    }

    /// Returns the flag that is set while more events wait for room. Only Systole's servers set it.
    pub(crate) fn more_events_flag(&self) -> &AtomicU32 {
        self.header.word(header::MORE)
    }

    /// Returns the semaphore that counts chunks.
    pub(crate) fn semaphore(&self) -> Semaphore<'_> {
        Semaphore::of(&self.header)
    }

    /// Returns the data word at a position, which counts 32-bit words. The first word of a chunk is its length in
    /// bytes.
    fn word(&self, position: u32) -> &AtomicU32 {
        self.data.word(position as usize * 4)
    }

    /// Returns the second word of the chunk at a position, which shows whether it is being written, ready or read.
    fn marker(&self, position: u32) -> &AtomicU32 {
        self.word(self.geometry.after(position, 1))
    }

    /// Returns the offset in bytes of the payload of the chunk at a position.
    fn payload_offset(&self, position: u32) -> usize {
        self.geometry.after(position, CHUNK_HEADER_WORDS) as usize * 4
    }

    /// Writes one chunk that consists of `parts`, and wakes its reader. `EAGAIN` if there is no room, `EBADMSG` if the other
    /// end wrote invalid data.
    pub(crate) fn write(&mut self, parts: &[&[u8]]) -> nix::Result<()> {
        let length = self.fill(self.position, parts)?;
        self.position = self.publish(self.position, length);
        self.semaphore().post()
    }

    /// Copies `parts` into the free space at a position, and returns their length.
    fn fill(&self, position: u32, parts: &[&[u8]]) -> nix::Result<usize> {
        let length: usize = parts.iter().map(|part| part.len()).sum();
        let read = self.header.word(header::READ).load(Ordering::Acquire);
        let empty = || self.semaphore().value() <= 0;
        let free = self.geometry.free(position, read, position != read || empty()).ok_or(Errno::EBADMSG)?;
        if !self.geometry.fits(length, free) {
            return Err(Errno::EAGAIN);
        }
        self.word(position).store(0, Ordering::Relaxed);
        self.marker(position).store(CHUNK_WRITING, Ordering::Release);
        let mut at = self.payload_offset(position);
        for part in parts {
            self.data.write(at, part);
            at += part.len();
        }
        Ok(length)
    }

    /// Marks the chunk at a position, of `length` bytes, as ready. Publishes and returns the write position after it.
    fn publish(&self, position: u32, length: usize) -> u32 {
        self.word(position).store(length as u32, Ordering::Relaxed);
        let next = self.geometry.after_chunk(position, length);
        self.header.word(header::WRITE).store(next, Ordering::Release);
        self.marker(position).store(CHUNK_READY, Ordering::Release);
        next
    }

    /// Returns the length of the chunk at a position. `Corrupt` if the chunk is not marked as ready.
    fn length_at(&self, position: u32) -> Result<usize, ReadError> {
        if self.marker(position).load(Ordering::Acquire) != CHUNK_READY {
            return Err(ReadError::Corrupt);
        }
        Ok(self.word(position).load(Ordering::Relaxed) as usize)
    }

    /// Marks the chunk at a position, of `length` bytes, as read. Publishes and returns the read position after it.
    fn release(&self, position: u32, length: usize) -> u32 {
        self.word(position).store(0, Ordering::Relaxed);
        self.marker(position).store(CHUNK_READ, Ordering::Release);
        let next = self.geometry.after_chunk(position, length);
        self.header.word(header::READ).store(next, Ordering::Release);
        next
    }

    /// Reads the next chunk into `out` (cleared first), if there is one. It may have up to `max` bytes.
    pub(crate) fn read(&mut self, max: usize, out: &mut Vec<u8>) -> Result<(), ReadError> {
        if !self.semaphore().try_wait() {
            return Err(if self.is_broken() { ReadError::Corrupt } else { ReadError::Empty });
        }
        let length = self.length_at(self.position)?;
        if length > max || length > self.geometry.bytes() {
            return Err(ReadError::Corrupt);
        }
        out.clear();
        self.data.append_to(self.payload_offset(self.position), length, out);
        self.position = self.release(self.position, length);
        if self.is_broken() { Err(ReadError::Corrupt) } else { Ok(()) }
    }
}
