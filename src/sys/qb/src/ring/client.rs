//! The steps of a client on a ring buffer.
//!
//! A client keeps no position of its own. It shares its end with the children that it forks and with its signal handlers, and
//! any of them may have moved on.

use super::{ReadError, Ring};
use core_qb::ring::header;
use std::sync::atomic::Ordering;

/// The place of a chunk.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Chunk {
    position: u32,
    /// In bytes.
    pub(crate) length: usize,
}

impl Ring {
    /// Returns the position at an offset in the shared header, or `None` if it is outside the ring buffer.
    fn shared_position(&self, word: usize) -> Option<u32> {
        Some(self.header.word(word).load(Ordering::Acquire)).filter(|position| *position < self.geometry.words())
    }

    /// Returns whether the reader has released all chunks.
    pub(crate) fn is_drained(&self) -> bool {
        self.shared_position(header::READ) == self.shared_position(header::WRITE) && !self.has_chunk()
    }

    /// Returns whether a chunk waits for the reader.
    pub(crate) fn has_chunk(&self) -> bool {
        self.semaphore().value() > 0
    }

    /// Copies `parts` into the free space, where the reader does not see them yet. Fails as [`Ring::write`] does.
    pub(crate) fn prepare(&self, parts: &[&[u8]]) -> nix::Result<Chunk> {
        let position = self.shared_position(header::WRITE).ok_or(nix::errno::Errno::EBADMSG)?;
        Ok(Chunk { position, length: self.fill(position, parts)? })
    }

    /// Passes a prepared chunk to the reader.
    pub(crate) fn submit(&self, chunk: Chunk) -> nix::Result<()> {
        self.publish(chunk.position, chunk.length);
        self.semaphore().post()
    }

    /// Returns the next chunk, and leaves it in the ring buffer.
    pub(crate) fn peek(&self) -> Result<Chunk, ReadError> {
        if !self.has_chunk() {
            return Err(ReadError::Empty);
        }

        let position = self.shared_position(header::READ).ok_or(ReadError::Corrupt)?;
        let length = self.length_at(position)?;
        if length > self.geometry.bytes() { Err(ReadError::Corrupt) } else { Ok(Chunk { position, length }) }
    }

    /// Copies a chunk to the start of `out`.
    pub(crate) fn copy(&self, chunk: Chunk, out: &mut [u8]) -> Result<(), ReadError> {
        self.data.read(self.payload_offset(chunk.position), out.get_mut(..chunk.length).ok_or(ReadError::TooLong)?);
        Ok(())
    }

    /// Removes the chunk of [`Ring::peek`]. `Empty` if another process has done so.
    pub(crate) fn remove(&self, chunk: Chunk) -> Result<(), ReadError> {
        if self.shared_position(header::READ) != Some(chunk.position) || !self.semaphore().try_wait() {
            return Err(ReadError::Empty);
        }

        self.release(chunk.position, chunk.length);
        Ok(())
    }
}
