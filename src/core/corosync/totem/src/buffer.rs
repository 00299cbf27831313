//! Shared buffers, which store a multicast's bytes once for all readers.

use std::collections::VecDeque;
use std::ops::Deref;
use std::sync::Arc;

/// Maximum number of buffers kept for reuse.
const POOLED_MAX: usize = 64;
/// Maximum capacity of a buffer kept for reuse, in bytes. Larger ones are freed.
const POOLED_CAPACITY_MAX: usize = 2 * 1024 * 1024;
/// Maximum number of shared buffers that are checked for readers.
const SEARCH_DEPTH: usize = 4;

/// A range of a shared buffer, cheap to clone. Totem reuses the buffer once all clones are dropped.
#[derive(Clone, Debug)]
pub struct Bytes {
    buffer: Arc<Vec<u8>>,
    start: usize,
    end: usize,
}

impl Bytes {
    /// Returns all bytes of a buffer from `start` on.
    pub(crate) fn from(buffer: Arc<Vec<u8>>, start: usize) -> Self {
        let end = buffer.len();
        Bytes { start: start.min(end), end, buffer }
    }

    /// Returns the bytes from offset `from` up to `to`, without a copy. Offsets beyond the end count as the end.
    pub(crate) fn part(&self, from: usize, to: usize) -> Self {
        let end = self.end.min(self.start + to);
        Bytes { buffer: self.buffer.clone(), start: end.min(self.start + from), end }
    }

    /// Returns the bytes for changes, or `None` if the buffer has other readers.
    pub(crate) fn get_mut(&mut self) -> Option<&mut [u8]> {
        Arc::get_mut(&mut self.buffer).map(|buffer| &mut buffer[self.start..self.end])
    }
}

impl Deref for Bytes {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.buffer[self.start..self.end]
    }
}

impl PartialEq for Bytes {
    fn eq(&self, other: &Self) -> bool {
        **self == **other
    }
}

/// A pool of buffers for reuse.
#[derive(Debug, Default)]
pub(crate) struct Pool {
    free: Vec<Arc<Vec<u8>>>,
    /// Buffers that still had readers when they were returned.
    shared: VecDeque<Arc<Vec<u8>>>,
}

impl Pool {
    /// Returns an empty buffer without other readers: a recycled one if possible, else a new one.
    pub(crate) fn take_empty(&mut self) -> Arc<Vec<u8>> {
        if let Some(buffer) = self.free.pop() {
            return buffer;
        }
        for _ in 0..SEARCH_DEPTH.min(self.shared.len()) {
            let Some(mut buffer) = self.shared.pop_front() else { break };
            match Arc::get_mut(&mut buffer) {
                Some(bytes) => {
                    bytes.clear();
                    return buffer;
                }
                None => self.shared.push_back(buffer),
            }
        }
        Arc::default()
    }

    /// Passes an empty buffer of the pool to `fill`, and returns the bytes that it wrote.
    pub(crate) fn filled(&mut self, fill: impl FnOnce(&mut Vec<u8>)) -> Bytes {
        let mut buffer = self.take_empty();
        if let Some(bytes) = Arc::get_mut(&mut buffer) {
            fill(bytes);
        }
        Bytes::from(buffer, 0)
    }

    /// Returns a buffer to the pool, for reuse once it has no other readers. Frees it instead if it is very large or
    /// the pool is full.
    pub(crate) fn recycle(&mut self, bytes: Bytes) {
        let mut buffer = bytes.buffer;
        if buffer.capacity() > POOLED_CAPACITY_MAX {
            return;
        }
        match Arc::get_mut(&mut buffer) {
            Some(contents) if self.free.len() < POOLED_MAX => {
                contents.clear();
                self.free.push(buffer);
            }
            None if self.shared.len() < POOLED_MAX => self.shared.push_back(buffer),
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_recycled_buffer_is_reused() {
        let mut pool = Pool::default();
        let bytes = pool.filled(|out| out.extend_from_slice(b"abc"));
        let address = bytes.as_ptr();
        pool.recycle(bytes);
        let again = pool.filled(|out| out.extend_from_slice(b"xy"));
        assert_eq!(again.as_ptr(), address);
        assert_eq!(&*again, b"xy");
    }

    #[test]
    fn a_shared_buffer_is_reused_only_without_readers() {
        let mut pool = Pool::default();
        let bytes = pool.filled(|out| out.extend_from_slice(b"abcdef"));
        let reader = bytes.part(2, 4);
        pool.recycle(bytes);
        let other = pool.filled(|out| out.push(0));
        assert_eq!(&*reader, b"cd");
        assert_ne!(other.as_ptr(), reader.as_ptr().wrapping_sub(2));
        let address = reader.as_ptr().wrapping_sub(2);
        drop(reader);
        assert_eq!(pool.filled(|out| out.push(1)).as_ptr(), address);
    }

    #[test]
    fn parts_are_limited_to_their_whole() {
        let bytes = Pool::default().filled(|out| out.extend_from_slice(b"abc"));
        assert_eq!(&*bytes.part(1, 99), b"bc");
        assert_eq!(&*bytes.part(7, 9), b"");
        assert_eq!(&*bytes.part(1, 3).part(1, 2), b"c");
    }
}
