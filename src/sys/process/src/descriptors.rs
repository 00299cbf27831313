//! Keeps a process's descriptors from its children.
//!
//! close_range(2) does that in one call, but it needs Linux 5.9, and the seccomp filters of containers may refuse it. The fallback
//! visits each descriptor. All functions only make system calls, so they can run between fork and exec.

use std::ffi::{CStr, c_int};
use std::mem::offset_of;
use std::ops::RangeInclusive;

/// Maximum number of descriptors that are tried without `/proc`. It is the kernel's default for `fs.nr_open`.
const TRIED_MAX: c_int = 1 << 20;

/// Closes the descriptors from `first` on, except one of them.
///
/// # Safety
/// The process never uses the others again.
pub(crate) unsafe fn close_from(first: c_int, kept: c_int) {
    for range in [first..=kept - 1, kept + 1..=c_int::MAX] {
        // SAFETY: the caller's contract
        if !range.is_empty() && !unsafe { close_range(&range) } {
            // SAFETY: the same. close(3) is avoided because it is a cancellation point.
            visit_open(&range, |fd| _ = unsafe { libc::syscall(libc::SYS_close, fd) });
        }
    }
}

/// Returns whether close_range(2) has succeeded. glibc only has a wrapper for it since 2.34.
///
/// # Safety
/// The descriptors are never used again.
unsafe fn close_range(range: &RangeInclusive<c_int>) -> bool {
    // SAFETY: plain integers, and the caller's contract
    unsafe { libc::syscall(libc::SYS_close_range, *range.start(), *range.end(), 0) == 0 }
}

/// Calls `visit` for each open descriptor in a range, and possibly for numbers that are not open.
fn visit_open(range: &RangeInclusive<c_int>, visit: impl Fn(c_int)) {
    let visit_in_range = |fd| {
        if range.contains(&fd) {
            visit(fd);
        }
    };
    if visit_listed(visit_in_range) {
        return;
    }

    // The soft limit may have been lowered since a descriptor was opened.
    let mut limit = libc::rlimit { rlim_cur: 0, rlim_max: libc::RLIM_INFINITY };
    // SAFETY: getrlimit(2) fills the structure, which outlives the call
    unsafe { libc::getrlimit(libc::RLIMIT_NOFILE, &mut limit) };
    let count = c_int::try_from(limit.rlim_max).unwrap_or(TRIED_MAX).min(TRIED_MAX);
    (0..count).for_each(visit_in_range);
}

/// Calls `visit` for the descriptors in `/proc/self/fd`. Returns whether the whole directory was read.
fn visit_listed(visit: impl Fn(c_int)) -> bool {
    let flags = libc::O_RDONLY | libc::O_DIRECTORY | libc::O_CLOEXEC;
    // SAFETY: openat(2) gets a path that ends with NUL
    let directory =
        unsafe { libc::syscall(libc::SYS_openat, libc::AT_FDCWD, c"/proc/self/fd".as_ptr(), flags) } as c_int;
    if directory < 0 {
        return false;
    }

    // readdir(3) would allocate
    let mut buffer = [0_u8; 2048];
    let is_complete = loop {
        // SAFETY: getdents64(2) writes at most this many bytes to the buffer
        let read = unsafe { libc::syscall(libc::SYS_getdents64, directory, buffer.as_mut_ptr(), buffer.len()) };
        let Ok(length @ 1..) = usize::try_from(read) else { break read == 0 };
        let numbers = names_in(&buffer[..length]).filter_map(|name| name.to_str().ok()?.parse().ok());
        numbers.filter(|fd| *fd != directory).for_each(&visit);
    };

    // SAFETY: the descriptor that was opened above
    unsafe { libc::syscall(libc::SYS_close, directory) };
    is_complete
}

/// Returns the names in a result of getdents64(2).
fn names_in(mut entries: &[u8]) -> impl Iterator<Item = &CStr> {
    std::iter::from_fn(move || {
        let length = entries.get(offset_of!(libc::dirent64, d_reclen)..)?.first_chunk()?;
        let (entry, rest) = entries.split_at_checked(u16::from_ne_bytes(*length).into())?;
        entries = rest;
        CStr::from_bytes_until_nul(entry.get(offset_of!(libc::dirent64, d_name)..)?).ok()
    })
}
