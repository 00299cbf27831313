//! The libraries' allocator: malloc(3), and a small reserve for when that fails.
//!
//! Rust aborts the process if an allocation fails. Most calls of upstream's Corosync libraries allocate nothing, so they work
//! in a program that has reached its limit. Here the reserve serves what such a call needs until it returns. A call that keeps
//! memory asks [`check_memory`] first, and one that needs much uses `try_reserve`.

use core_types::CsError;
use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::UnsafeCell;
use std::ptr::null_mut;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};

/// The reserve has one block for each bit of a word. A call needs at most two copies of a value of cmap, of 16 KiB each.
const BLOCKS: usize = u64::BITS as usize;
const BLOCK_SIZE: usize = 1024;

#[repr(align(1024))]
struct Blocks(UnsafeCell<[u8; BLOCKS * BLOCK_SIZE]>);

struct Allocator {
    blocks: Blocks,
    /// A bit for each block that is in use.
    used: AtomicU64,
}

// SAFETY: `used` gives each block to one owner at a time
unsafe impl Sync for Allocator {}

#[global_allocator]
static ALLOCATOR: Allocator = Allocator::new();

/// Returns a bit for each block that this many bytes need, or `None` if they need the whole reserve or more.
fn bits_for(size: usize) -> Option<u64> {
    Some(1_u64.checked_shl(u32::try_from(size.div_ceil(BLOCK_SIZE)).ok()?)? - 1)
}

impl Allocator {
    const fn new() -> Allocator {
        Allocator { blocks: Blocks(UnsafeCell::new([0; BLOCKS * BLOCK_SIZE])), used: AtomicU64::new(0) }
    }

    fn start(&self) -> *mut u8 {
        self.blocks.0.get().cast()
    }

    /// Returns memory from the reserve, or null if it has no room.
    #[cold]
    fn take_reserved(&self, layout: Layout) -> *mut u8 {
        let Some(bits) = bits_for(layout.size()).filter(|_| layout.align() <= BLOCK_SIZE) else { return null_mut() };
        let claim = |first: &u32| {
            let wanted = bits << first;
            self.used.try_update(SeqCst, SeqCst, |used| (used & wanted == 0).then_some(used | wanted)).is_ok()
        };
        let first = (0..=bits.leading_zeros()).find(claim);
        first.map_or(null_mut(), |first| self.start().wrapping_add(first as usize * BLOCK_SIZE))
    }

    /// Returns the number of the block at an address, or `None` if the memory is from malloc(3).
    fn block_of(&self, memory: *mut u8) -> Option<usize> {
        Some(memory.addr().wrapping_sub(self.start().addr()) / BLOCK_SIZE).filter(|block| *block < BLOCKS)
    }
}

// SAFETY: memory is either the system allocator's, or blocks that are aligned, large enough, and claimed for one owner
unsafe impl GlobalAlloc for Allocator {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        // SAFETY: the caller's contract, passed on
        let memory = unsafe { System.alloc(layout) };
        if memory.is_null() { self.take_reserved(layout) } else { memory }
    }

    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        // SAFETY: the caller's contract, passed on
        let memory = unsafe { System.alloc_zeroed(layout) };
        if !memory.is_null() {
            return memory;
        }

        let reserved = self.take_reserved(layout);
        if !reserved.is_null() {
            // SAFETY: claimed just now, with this size
            unsafe { reserved.write_bytes(0, layout.size()) };
        }
        reserved
    }

    unsafe fn dealloc(&self, memory: *mut u8, layout: Layout) {
        match self.block_of(memory) {
            Some(first) => drop(self.used.fetch_and(!(bits_for(layout.size()).unwrap_or(0) << first), SeqCst)),
            // SAFETY: the caller's contract, passed on
            None => unsafe { System.dealloc(memory, layout) },
        }
    }

    unsafe fn realloc(&self, memory: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        if self.block_of(memory).is_none() {
            // SAFETY: the caller's contract, passed on
            let resized = unsafe { System.realloc(memory, layout, size) };
            if !resized.is_null() {
                return resized;
            }
        }

        // SAFETY: the caller's contract makes the new layout valid; the old memory is still there, and apart from the new
        unsafe {
            let moved = self.alloc(Layout::from_size_align_unchecked(size, layout.align()));
            if !moved.is_null() {
                moved.copy_from_nonoverlapping(memory, size.min(layout.size()));
                self.dealloc(memory, layout);
            }
            moved
        }
    }
}

/// Checks that the process has memory for a small object that outlives the call.
///
/// # Errors
/// `CS_ERR_NO_MEMORY` if the object might use up the reserve.
pub fn check_memory() -> Result<(), CsError> {
    const ENOUGH: usize = 8192;

    // SAFETY: malloc(3) and free(3); `black_box` keeps the compiler from removing both
    unsafe {
        let memory = std::hint::black_box(libc::malloc(ENOUGH));
        libc::free(memory);
        if memory.is_null() { Err(CsError::NoMemory) } else { Ok(()) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_reserve_gives_each_block_to_one_owner_until_it_is_freed() {
        let allocator = Box::new(Allocator::new());
        let layout = Layout::new::<[u8; 20 * BLOCK_SIZE + 1]>();

        let taken = [(); 4].map(|()| allocator.take_reserved(layout));
        assert_eq!(taken.map(|memory| allocator.block_of(memory)), [Some(0), Some(21), Some(42), None]);
        assert!(taken[3].is_null());

        // SAFETY: taken above, with this layout
        unsafe { allocator.dealloc(taken[1], layout) };
        assert_eq!(allocator.take_reserved(layout), taken[1]);
        assert_eq!(allocator.block_of(allocator.take_reserved(Layout::new::<u8>())), Some(63));
    }
}
