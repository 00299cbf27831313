//! Mounts for a process that has its own mount namespace.

use libc::{MS_BIND, MS_NODEV, MS_NOEXEC, MS_NOSUID, MS_PRIVATE, MS_RDONLY, MS_REC, MS_REMOUNT, MS_SLAVE, c_ulong};
use nix::{
    errno::Errno,
    sys::statvfs::{FsFlags, statvfs},
    unistd::pivot_root,
};
use std::{env::set_current_dir, ffi::CString, io, os::unix::ffi::OsStrExt, path::Path};

/// The source of new file systems, which tells them from the host's.
const SOURCE: &str = "sandbox";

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
    mount(SOURCE, target, kind, 0, options)
}

/// Makes a file or a directory, with all mounts below it, appear at `target`.
pub fn bind(source: &Path, target: &Path) -> io::Result<()> {
    mount(source, target, "", MS_BIND | MS_REC, "")
}

/// Makes a directory appear at `target` without the mounts below it, so that what they cover can be reached.
pub fn bind_alone(source: &Path, target: &Path) -> io::Result<()> {
    mount(source, target, "", MS_BIND, "")
}

/// Changes the options of a file system that [`create`] has mounted.
pub fn change(target: &Path, options: &str) -> io::Result<()> {
    mount("", target, "", MS_REMOUNT, options)
}

/// Keeps the host's later mounts from appearing below a mount point.
pub fn make_private(target: &Path) -> io::Result<()> {
    mount("", target, "", MS_PRIVATE, "")
}

/// Mounts a new file system as [`create`] does, but read-only.
pub fn create_read_only(kind: &str, target: &Path) -> io::Result<()> {
    mount(SOURCE, target, kind, MS_RDONLY, "")
}

/// Makes a file, or a directory without mounts below it, appear read-only at `target`. Devices and sockets in it still work.
pub fn bind_read_only(source: &Path, target: &Path) -> io::Result<()> {
    // A user namespace may not drop the restrictions that it has inherited.
    let inherited = statvfs(source)?.flags();
    let restrictions =
        [(FsFlags::ST_NODEV, MS_NODEV), (FsFlags::ST_NOEXEC, MS_NOEXEC), (FsFlags::ST_NOSUID, MS_NOSUID)];
    let kept: c_ulong = restrictions.iter().filter(|(flag, _)| inherited.contains(*flag)).map(|(_, flag)| flag).sum();

    mount(source, target, "", MS_BIND, "")?;
    // The caller may go on after an error, so a writable mount must not stay.
    mount("", target, "", MS_REMOUNT | MS_BIND | MS_RDONLY | kept, "").or_else(|error| detach(target).and(Err(error)))
}

/// Stops this namespace's mounts from reaching the host. What the host unmounts is still unmounted here.
pub fn follow_host() -> io::Result<()> {
    mount("", Path::new("/"), "", MS_REC | MS_SLAVE, "")
}

/// Makes a mount point the root of this namespace, and releases all mounts that are not below it.
pub fn enter_root(root: &Path) -> io::Result<()> {
    set_current_dir(root)?;
    pivot_root(".", ".")?;

    // After this form of pivot_root(2), the path names the old root.
    detach(Path::new("."))?;
    set_current_dir("/")
}

/// Removes a mount and all below it from this namespace. The kernel releases them after their last use.
pub fn detach(target: &Path) -> io::Result<()> {
    let path = CString::new(target.as_os_str().as_bytes())?;
    // SAFETY: the path is a C string that outlives the call.
    Errno::result(unsafe { libc::umount2(path.as_ptr(), libc::MNT_DETACH) })?;
    Ok(())
}
