//! Builds a copy of the host's directory tree whose changes stay in memory.

use crate::mount::{enter_root, follow_host, mount};
use libc::{MS_BIND, MS_NODEV, MS_NOEXEC, MS_RDONLY, MS_REMOUNT, c_ulong};
use nix::sys::statvfs::{FsFlags, statvfs};
use std::{
    env::set_current_dir,
    fs, io,
    os::unix::fs::{MetadataExt, chown},
    path::{Path, PathBuf},
};

/// Where the changes are kept. It exists on every host, and covering it hides nothing that is copied.
const SCRATCH: &str = "/proc";
const ROOT: &str = "/proc/root";
/// Limits what the program can write.
const SCRATCH_OPTIONS: &str = "size=64m,mode=755";
const HARMLESS_DEVICES: [&str; 5] = ["/dev/null", "/dev/zero", "/dev/full", "/dev/random", "/dev/urandom"];

/// Returns the place of a path in the copy.
fn inside(path: &Path) -> PathBuf {
    Path::new(ROOT).join(path.strip_prefix("/").unwrap_or(path))
}

fn bind_read_only(path: &Path, flags: c_ulong) -> io::Result<()> {
    mount(path, &inside(path), "", MS_BIND, "")?;
    mount("", &inside(path), "", MS_REMOUNT | MS_BIND | MS_RDONLY | flags, "")
}

fn overlay(path: &Path, number: usize, flags: c_ulong) -> io::Result<()> {
    let [upper, work] = ["upper", "work"].map(|name| format!("{SCRATCH}/{name}{number}"));
    fs::create_dir(&upper)?;
    fs::create_dir(&work)?;

    // The root of an overlay has the owner and the mode of its upper directory.
    let original = fs::metadata(path)?;
    chown(&upper, Some(original.uid()), Some(original.gid()))?;
    fs::set_permissions(&upper, original.permissions())?;

    // A relative path needs no escaping.
    set_current_dir(path)?;
    mount("overlay", &inside(path), "overlay", flags, &format!("lowerdir=.,upperdir={upper},workdir={work}"))
}

/// Adds one mount to the copy. It is read-only if it is a single file, or if the kernel refuses an overlay.
fn copy_mount(path: &Path, number: usize) -> io::Result<()> {
    let original = statvfs(path)?.flags();
    let flags = MS_NODEV | if original.contains(FsFlags::ST_NOEXEC) { MS_NOEXEC } else { 0 };

    let is_writable = !original.contains(FsFlags::ST_RDONLY) && !path.starts_with("/sys");
    if is_writable && overlay(path, number, flags).is_ok() {
        return Ok(());
    }
    bind_read_only(path, flags)
}

/// Makes a copy of the mounts `visible` the root of this mount namespace, and releases all others. The `sockets` keep working.
pub(crate) fn replace_root(visible: &[&Path], sockets: &[&str]) -> io::Result<()> {
    follow_host()?;
    mount("tmpfs", Path::new(SCRATCH), "tmpfs", 0, SCRATCH_OPTIONS)?;
    fs::create_dir(ROOT)?;

    for (number, path) in visible.iter().enumerate() {
        // A mount point can be covered by a later mount, or be gone by now.
        if path.canonicalize().is_ok_and(|real| real == *path) && inside(path).exists() {
            copy_mount(path, number)?;
        }
    }
    for path in HARMLESS_DEVICES.iter().chain(sockets).filter_map(|path| fs::canonicalize(path).ok()) {
        if inside(&path).exists() {
            bind_read_only(&path, 0)?;
        }
    }
    mount("proc", &inside(Path::new("/proc")), "proc", MS_RDONLY | MS_NODEV | MS_NOEXEC, "")?;

    enter_root(Path::new(ROOT))
}
