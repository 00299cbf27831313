//! The memory of zero-copy buffers: files that this process and the daemon map.

use core_corosync_messages::cpg::ipc::ZcHeader;
use core_types::CsError;
use std::ffi::c_void;

/// Templates for the buffers' files. The second one is used if the first one fails.
const TEMPLATES: [&[u8]; 2] = [b"/dev/shm/corosync_zerocopy-XXXXXX\0", b"/var/run/corosync_zerocopy-XXXXXX\0"];

/// The address and size of a mapped buffer. It stays mapped when its connection ends, because callers of the reference may still
/// use it then.
#[derive(Clone, Copy)]
pub(crate) struct Buffer {
    pub(crate) start: usize,
    pub(crate) size: usize,
}

impl Buffer {
    /// Returns a pointer to the header at the start of the mapping.
    pub(crate) fn header(self) -> *mut ZcHeader {
        self.start as *mut ZcHeader
    }

    /// Returns the daemon's id for the buffer, or 0 if the daemon did not accept it.
    pub(crate) fn server_address(self) -> u64 {
        // SAFETY: the mapping starts with a header, is aligned to a page and lives until `unmap`; the other process
        // may write it at any time, which a volatile read allows for
        unsafe { (&raw const (*self.header()).server_address).read_volatile() }
    }

    /// Unmaps the buffer, so that all copies of this value become invalid. Does not remove the file.
    pub(crate) fn unmap(self) {
        // SAFETY: exactly the mapping of `create_mapped_file`; by cpg_zcb_free(3), the caller does not use it any more
        unsafe { libc::munmap(self.start as *mut c_void, self.size) };
    }
}

/// Creates and maps a file of `size` bytes that only this user can open. Returns the buffer and the path without NUL.
/// Every failure is `CS_ERR_NO_MEMORY`.
pub(crate) fn create_mapped_file(size: usize) -> Result<(Buffer, Vec<u8>), CsError> {
    let length = libc::off_t::try_from(size).map_err(|_| CsError::NoMemory)?;
    let (fd, path) = TEMPLATES.iter().find_map(|template| create_file(template)).ok_or(CsError::NoMemory)?;
    // SAFETY: a descriptor that `create_file` opened; this allocates the pages, so that accesses can't fail
    let allocated = unsafe { libc::posix_fallocate(fd, 0, length) } == 0;
    let shared = libc::PROT_READ | libc::PROT_WRITE;
    let start = match allocated {
        // SAFETY: a new mapping of an open file of that length, anywhere
        true => unsafe { libc::mmap(std::ptr::null_mut(), size, shared, libc::MAP_SHARED, fd, 0) },
        false => libc::MAP_FAILED,
    };
    // SAFETY: this function owns the descriptor, and it is not used any more
    unsafe { libc::close(fd) };
    if start == libc::MAP_FAILED {
        remove_file(&path);
        return Err(CsError::NoMemory);
    }
    let path = path[..path.len() - 1].to_vec();
    Ok((Buffer { start: start as usize, size }, path))
}

/// Creates a file with mode 0600 from a mkstemp(3) template that ends with NUL. Returns the open descriptor and the
/// path with its NUL, or `None` if that fails.
fn create_file(template: &[u8]) -> Option<(i32, Vec<u8>)> {
    let mut path = template.to_vec();
    // SAFETY: a NUL-terminated copy of the template, which mkstemp changes in place
    let fd = unsafe { libc::mkstemp(path.as_mut_ptr().cast()) };
    (fd >= 0).then_some((fd, path))
}

/// Removes the file of a buffer that could not be set up, and ignores errors. `path` ends with NUL.
pub(crate) fn remove_file(path: &[u8]) {
    // SAFETY: a NUL-terminated path
    unsafe { libc::unlink(path.as_ptr().cast()) };
}
