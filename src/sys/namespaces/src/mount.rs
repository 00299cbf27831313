//! Mounts for a process that has its own mount namespace.

use libc::{MS_BIND, MS_REC, c_ulong};
use nix::errno::Errno;
use std::{ffi::CString, io, os::unix::ffi::OsStrExt, path::Path};

pub(crate) fn mount(
    source: impl AsRef<Path>,
    target: &Path,
    kind: &str,
    flags: c_ulong,
    options: &str,
) -> io::Result<()> {
    let from = CString::new(source.as_ref().as_os_str().as_bytes())?;
    let to = CString::new(target.as_os_str().as_bytes())?;
    let kind = CString::new(kind)?;
    let options = CString::new(options)?;

    // SAFETY: all pointers are to C strings that outlive the call.
    Errno::result(unsafe { libc::mount(from.as_ptr(), to.as_ptr(), kind.as_ptr(), flags, options.as_ptr().cast()) })?;
    Ok(())
}

/// Mounts a new file system of a kind that needs no device, such as `tmpfs`.
pub fn create(kind: &str, target: &Path, options: &str) -> io::Result<()> {
    mount(kind, target, kind, 0, options)
}

/// Makes a file or a directory, with all mounts below it, appear at `target`.
pub fn bind(source: &Path, target: &Path) -> io::Result<()> {
    mount(source, target, "", MS_BIND | MS_REC, "")
}
