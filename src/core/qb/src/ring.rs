//! Defines the layout of ring buffers and calculates positions in them (`ringbuffer.c`).
//!
//! A ring buffer has a header file and a data file. Positions count 32-bit words of the data. Both ends map the data
//! twice in a row, so that a chunk never wraps. A chunk is its length in bytes, a marker, and its bytes, padded to a
//! word. The writer sets the marker last; the reader clears it first.

/// The marker of a chunk that may be read.
pub const CHUNK_READY: u32 = 0xA1A1_A1A1;
/// The marker of a chunk that was read.
pub const CHUNK_READ: u32 = 0xD0D0_D0D0;
/// The marker of a chunk that is being written.
pub const CHUNK_WRITING: u32 = 0xA110_CED0;

/// The number of words before a chunk's bytes.
pub const CHUNK_HEADER_WORDS: u32 = 2;
/// The number of bytes that must stay free beside a new chunk.
pub const CHUNK_MARGIN: usize = 12;

/// The offsets in the header file in bytes (`struct qb_ringbuffer_shared_s`).
pub mod header {
    /// The position of the next word to write, `u32`.
    pub const WRITE: usize = 0;
    /// The position of the next word to read, `u32`.
    pub const READ: usize = 4;
    /// The size of the data in words, `u32`.
    pub const WORDS: usize = 8;
    /// The header file's path.
    pub const HEADER_PATH: usize = 12;
    /// The data file's path.
    pub const DATA_PATH: usize = HEADER_PATH + 4096;
    /// The number of ends that are open, `i32`: 2 while connected.
    pub const REFERENCES: usize = 8204;
    /// The semaphore that counts chunks (`sem_t`).
    pub const SEMAPHORE: usize = 8208;
    /// The server's flow control for requests, `i32`. 0 permits requests (`user_data`).
    pub const FLOW_CONTROL: usize = 8240;
    /// Used by Systole only, behind the 8252 bytes that libqb maps: not 0 while the server sleeps and needs a byte on the socket
    /// to wake up, `u32`.
    pub const ASLEEP: usize = 8256;
    /// Used by Systole only: not 0 while more events wait for room in the ring buffer, `u32`.
    pub const MORE: usize = 8260;
    /// The size that Systole creates.
    pub const SIZE: usize = 12288;
}

/// The size of a ring buffer. Calculates positions in it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Geometry {
    words: u32,
}

impl Geometry {
    /// Returns the size for messages of up to `max_message` bytes, with pages of `page_size` bytes. Returns `None` if
    /// it is too large.
    pub fn for_message(max_message: usize, page_size: usize) -> Option<Geometry> {
        let bytes = max_message.checked_add(CHUNK_MARGIN + 1)?.checked_next_multiple_of(page_size)?;
        Some(Geometry { words: u32::try_from(bytes / 4).ok().filter(|&words| words <= u32::MAX / 8)? })
    }

    /// Returns the size of the data in words.
    pub fn words(self) -> u32 {
        self.words
    }

    /// Returns the size of the data in bytes.
    pub fn bytes(self) -> usize {
        self.words as usize * 4
    }

    /// Returns the position `steps` words after `position`.
    pub fn after(self, position: u32, steps: u32) -> u32 {
        ((u64::from(position) + u64::from(steps)) % u64::from(self.words)) as u32
    }

    /// Returns the position after a chunk of `length` bytes at `position`.
    pub fn after_chunk(self, position: u32, length: usize) -> u32 {
        self.after(position, CHUNK_HEADER_WORDS + length.div_ceil(4) as u32)
    }

    /// Returns the free bytes between the writer's and the reader's positions. If these are equal, `empty` tells an
    /// empty ring buffer from a full one. Returns `None` if a position is invalid.
    pub fn free(self, write: u32, read: u32, empty: bool) -> Option<usize> {
        if write >= self.words || read >= self.words {
            return None;
        }
        let words = match write.cmp(&read) {
            std::cmp::Ordering::Greater => self.words - (write - read) - 1,
            std::cmp::Ordering::Less => read - write - 1,
            std::cmp::Ordering::Equal if empty => self.words,
            std::cmp::Ordering::Equal => 0,
        };
        Some(words as usize * 4)
    }

    /// Returns whether a chunk of `length` bytes fits into `free` bytes.
    pub fn fits(self, length: usize, free: usize) -> bool {
        length.checked_add(CHUNK_MARGIN).is_some_and(|needed| needed <= free)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::VecDeque;

    /// The page sizes of x86-64, arm64, ppc64el and riscv64.
    const PAGE_SIZES: [usize; 3] = [4 << 10, 16 << 10, 64 << 10];

    #[test]
    fn corosync_s_ring_buffers_have_one_mebibyte_and_one_page() {
        for page_size in PAGE_SIZES {
            let geometry = Geometry::for_message(8192 * 128, page_size).unwrap();
            assert_eq!(geometry.bytes(), (1 << 20) + page_size);
            assert_eq!(geometry.words() as usize, geometry.bytes() / 4);
            assert_eq!(Geometry::for_message(usize::MAX, page_size), None);
            assert_eq!(Geometry::for_message(1 << 40, page_size), None);
        }
    }

    #[test]
    fn positions_outside_the_ring_buffer_are_refused() {
        let geometry = Geometry::for_message(100, 4096).unwrap();
        assert_eq!(geometry.free(geometry.words(), 0, true), None);
        assert_eq!(geometry.free(0, u32::MAX, true), None);
    }

    proptest! {
        /// Chunks of any length must not overlap or get lost. A message of the agreed size must always fit.
        #[test]
        fn chunks_never_overlap(
            lengths in proptest::collection::vec(0usize..5000, 1..200),
            reads in any::<u64>(),
            page_size in proptest::sample::select(&PAGE_SIZES),
        ) {
            let geometry = Geometry::for_message(5000, page_size).unwrap();
            let (mut write, mut read) = (0, 0);
            let mut chunks: VecDeque<(u32, usize)> = VecDeque::new();
            for (index, length) in lengths.into_iter().enumerate() {
                while !geometry.fits(length, geometry.free(write, read, chunks.is_empty()).unwrap()) {
                    let (position, length) = chunks.pop_front().expect("an empty ring has room");
                    prop_assert_eq!(position, read);
                    read = geometry.after_chunk(read, length);
                }
                chunks.push_back((write, length));
                write = geometry.after_chunk(write, length);
                let used: usize = chunks.iter().map(|(_, length)| 8 + length.next_multiple_of(4)).sum();
                prop_assert!(used <= geometry.bytes());
                if reads >> (index % 64) & 1 == 1 && let Some((_, length)) = chunks.pop_front() {
                    read = geometry.after_chunk(read, length);
                }
            }
        }
    }
}
