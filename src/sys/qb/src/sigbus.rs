//! Survives SIGBUS: a client owns the files of its ring buffers and may truncate them under the server's mappings.
//!
//! Such mappings are kept in a table, in which a handler for SIGBUS looks up the faulting address. If it finds it, it puts an
//! empty page there and marks the mapping as broken. The access then continues (reading zeros), and the connection ends at the
//! next check. Any other SIGBUS goes to the handler that was there before.

use crate::page::page_size;
use std::io;
use std::ptr;
use std::sync::Once;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

/// Maximum number of guarded mappings: two for each of a connection's three ring buffers.
const GUARDED_MAX: usize = 6 * 2048;
/// [`page_size`] for the handler, which must not query the system.
static PAGE_SIZE: AtomicUsize = AtomicUsize::new(0);

struct Entry {
    /// The first address. 0 means free, 1 means that the entry is being changed.
    start: AtomicUsize,
    end: AtomicUsize,
    broken: AtomicBool,
}

static TABLE: [Entry; GUARDED_MAX] =
    [const { Entry { start: AtomicUsize::new(0), end: AtomicUsize::new(0), broken: AtomicBool::new(false) } };
        GUARDED_MAX];

/// Entries beyond this one were never used.
static USED: AtomicUsize = AtomicUsize::new(0);
static INSTALL: Once = Once::new();
const CHANGING: usize = 1;

/// Guards a range of addresses until it is dropped.
#[derive(Debug)]
pub(crate) struct Guard(usize);

impl Guard {
    /// Guards `length` bytes from `start`. `ENFILE` if too many ranges are guarded.
    pub(crate) fn new(start: usize, length: usize) -> io::Result<Guard> {
        INSTALL.call_once(install_handler);
        for (index, entry) in TABLE.iter().enumerate() {
            if entry.start.compare_exchange(0, CHANGING, Ordering::AcqRel, Ordering::Relaxed).is_ok() {
                entry.broken.store(false, Ordering::Relaxed);
                entry.end.store(start + length, Ordering::Relaxed);
                entry.start.store(start, Ordering::Release);
                USED.fetch_max(index + 1, Ordering::AcqRel);
                return Ok(Guard(index));
            }
        }
        Err(io::Error::from_raw_os_error(libc::ENFILE))
    }

    /// Returns whether a page of the range was truncated.
    pub(crate) fn is_broken(&self) -> bool {
        TABLE[self.0].broken.load(Ordering::Acquire)
    }
}

impl Drop for Guard {
    fn drop(&mut self) {
        TABLE[self.0].start.store(0, Ordering::Release);
    }
}

/// Returns the start of the page that an address is in.
fn page_of(address: usize, page_size: usize) -> usize {
    address & !(page_size - 1)
}

/// The action for SIGBUS that [`on_sigbus`] has replaced.
static EARLIER: std::sync::OnceLock<libc::sigaction> = std::sync::OnceLock::new();

/// Installs [`on_sigbus`] for the whole process, in front of any earlier handler of SIGBUS.
fn install_handler() {
    PAGE_SIZE.store(page_size(), Ordering::Release);
    // SAFETY: a plain structure for which all zero is a value
    let mut action: libc::sigaction = unsafe { std::mem::zeroed() };
    action.sa_sigaction = on_sigbus as *const () as usize;
    action.sa_flags = libc::SA_SIGINFO;
    let mut earlier = action;
    // SAFETY: sigaction(2): filled structures; the handler only does what is safe in one
    if unsafe { libc::sigaction(libc::SIGBUS, &action, &mut earlier) } == 0 {
        EARLIER.get_or_init(|| earlier);
    }
}

/// Replaces the faulting page of a guarded mapping with zeros and marks the mapping as broken. For other addresses,
/// passes the signal on to the earlier action. Uses only atomics and system calls that are safe in a signal handler.
extern "C" fn on_sigbus(_signal: libc::c_int, info: *mut libc::siginfo_t, _context: *mut libc::c_void) {
    // SAFETY: SA_SIGINFO: the kernel passes a valid structure, and SIGBUS has an address
    let address = unsafe { (*info).si_addr() } as usize;
    for entry in &TABLE[..USED.load(Ordering::Acquire).min(GUARDED_MAX)] {
        let start = entry.start.load(Ordering::Acquire);
        if start > CHANGING && (start..entry.end.load(Ordering::Relaxed)).contains(&address) {
            entry.broken.store(true, Ordering::Release);
            let page_size = PAGE_SIZE.load(Ordering::Acquire);
            let page = page_of(address, page_size) as *mut libc::c_void;
            let (access, flags) =
                (libc::PROT_READ | libc::PROT_WRITE, libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_FIXED);
            // SAFETY: replaces one page inside a mapping that its owner (a `Mapping`) unmaps as a whole
            if unsafe { libc::mmap(page, page_size, access, flags, -1, 0) } != libc::MAP_FAILED {
                return;
            }
        }
    }

    // A faulty access is repeated on return, but a signal from another process is not.
    if let Some(earlier) = EARLIER.get() {
        // SAFETY: sigaction(2) with the structure that it has filled. The signal is blocked until this handler returns.
        unsafe {
            libc::sigaction(libc::SIGBUS, earlier, ptr::null_mut());
            libc::raise(libc::SIGBUS);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_in_pages_of_any_size() {
        for (page_size, page) in
            [(4 << 10, 0x7123_4567_8000), (16 << 10, 0x7123_4567_8000), (64 << 10, 0x7123_4567_0000)]
        {
            assert_eq!(page_of(0x7123_4567_89AB, page_size), page, "{page_size}");
        }
    }
}
