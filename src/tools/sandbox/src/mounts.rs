//! This machine's mounts, and the watch that keeps a sandbox or a playground from holding one that the machine has unmounted.
//!
//! An unmount does not reach an overlay's lower layer or a bind mount. A disk would then stay in use while a real cluster starts it on
//! another node. So the nodes get few file systems, and they end when the machine unmounts one of those.

use nix::{
    errno::Errno,
    poll::{PollFd, PollFlags, PollTimeout, poll},
    sys::stat::makedev,
};
use std::{
    collections::BTreeSet,
    ffi::OsString,
    fs::{self, File},
    io::{self, Read, Seek},
    os::{
        fd::AsFd,
        unix::{ffi::OsStringExt, fs::MetadataExt},
    },
    path::{Path, PathBuf},
};

/// A line of `/proc/PID/mountinfo`.
#[derive(Clone, Debug)]
pub(crate) struct Mount {
    id: u64,
    parent: u64,
    /// The number of its file system.
    pub(crate) device: u64,
    pub(crate) place: PathBuf,
    /// The type and the source. The kernel may reuse a number at once for a file system of the nodes, whose source is `sandbox`.
    origin: Vec<Vec<u8>>,
}

impl Mount {
    fn parse(line: &[u8]) -> Option<Mount> {
        let fields: Vec<&[u8]> = line.split(|byte| *byte == b' ').collect();
        let text = |index: usize| str::from_utf8(fields.get(index)?).ok();
        let (major, minor) = text(2)?.split_once(':')?;
        let origin = fields.iter().skip_while(|field| **field != b"-").skip(1).take(2);

        Some(Mount {
            id: text(0)?.parse().ok()?,
            parent: text(1)?.parse().ok()?,
            device: makedev(major.parse().ok()?, minor.parse().ok()?),
            place: unescape(fields.get(4)?),
            origin: origin.map(|field| field.to_vec()).collect(),
        })
    }
}

/// Decodes a path in which the kernel has written some bytes as a backslash and three octal digits.
fn unescape(field: &[u8]) -> PathBuf {
    let mut parts = field.split(|byte| *byte == b'\\');
    let mut path = parts.next().unwrap_or_default().to_vec();
    for (digits, rest) in parts.filter_map(|part| part.split_at_checked(3)) {
        path.extend(u8::from_str_radix(&String::from_utf8_lossy(digits), 8));
        path.extend(rest);
    }
    OsString::from_vec(path).into()
}

/// The mounts of a namespace at one time. Asking it touches no file system, so one that hangs does no harm.
#[derive(Clone, Debug)]
pub(crate) struct MountTable(Vec<Mount>);

impl MountTable {
    fn parse(text: &[u8]) -> MountTable {
        MountTable(text.split(|byte| *byte == b'\n').filter_map(Mount::parse).collect())
    }

    /// Returns the mount in which a path without symbolic links lies.
    pub(crate) fn find_holder(&self, path: &Path) -> Option<&Mount> {
        let on_path: Vec<&Mount> = self.0.iter().filter(|mount| path.starts_with(&mount.place)).collect();
        let is_child = |mount: &Mount, parent: &Mount| mount.parent == parent.id && !std::ptr::eq(mount, parent);
        let mut holder = *on_path.iter().find(|mount| !on_path.iter().any(|parent| is_child(mount, parent)))?;

        // Of a mount's children, the one that the path meets first covers the others.
        for _ in 0..on_path.len() {
            let children = on_path.iter().filter(|mount| is_child(mount, holder));
            let Some(first) = children.min_by_key(|mount| mount.place.as_os_str().len()) else { break };
            holder = first;
        }
        Some(holder)
    }

    /// Returns the mounts below a directory, without those on the directory itself.
    pub(crate) fn list_below(&self, directory: &Path) -> impl Iterator<Item = &Mount> {
        self.0.iter().filter(move |mount| mount.place.starts_with(directory) && mount.place != directory)
    }

    fn has_file_system(&self, other: &Mount) -> bool {
        self.0.iter().any(|mount| mount.device == other.device && mount.origin == other.origin)
    }
}

/// A watch on the machine's mounts. Call [`open`](Self::open) in the machine's mount namespace, [`hold`](Self::hold) for each lower
/// layer, and then [`await_loss`](Self::await_loss) where `/proc` shows only the processes of the nodes and their server.
#[derive(Debug)]
pub struct MountWatch {
    /// The machine's `mountinfo`, also after this process has left that namespace.
    file: File,
    table: MountTable,
    /// The file systems that are lower layers. No `mountinfo` shows that use.
    layers: BTreeSet<u64>,
}

impl MountWatch {
    /// Starts to watch the mount namespace that this process is in.
    pub fn open() -> io::Result<MountWatch> {
        let file = File::open("/proc/self/mountinfo")?;
        Ok(MountWatch { table: read_table(&file)?, file, layers: BTreeSet::new() })
    }

    pub(crate) fn table(&self) -> &MountTable {
        &self.table
    }

    /// Notes that a directory of the machine is the lower layer of an overlay.
    pub fn hold(&mut self, directory: &Path) {
        self.layers.extend(self.table.find_holder(directory).map(|mount| mount.device));

        // The machine may have mounted something there just now. This number alone would not do: Btrfs has one for each subvolume.
        self.layers.extend(fs::symlink_metadata(directory).map(|metadata| metadata.dev()));
    }

    /// Waits until the machine has unmounted a file system that the nodes still hold, or can no longer be watched. Returns a
    /// message for the user. The caller must then end the nodes.
    pub fn await_loss(mut self) -> String {
        loop {
            match self.await_change() {
                Ok(None) => {}
                Ok(Some(place)) => {
                    return format!("this machine has unmounted {}, which the nodes use", place.display());
                }
                Err(error) => return format!("can't watch this machine's mounts: {error}"),
            }
        }
    }

    /// Waits until the machine's mounts change. Returns the former place of a file system that only the nodes still hold.
    fn await_change(&mut self) -> io::Result<Option<PathBuf>> {
        match poll(&mut [PollFd::new(self.file.as_fd(), PollFlags::POLLPRI)], PollTimeout::NONE) {
            Ok(_) | Err(Errno::EINTR) => {}
            Err(error) => return Err(error.into()),
        }

        let before = std::mem::replace(&mut self.table, read_table(&self.file)?);
        for gone in before.0.into_iter().filter(|mount| !self.table.has_file_system(mount)) {
            if self.layers.contains(&gone.device) || is_mounted_inside(&gone)? {
                return Ok(Some(gone.place));
            }
        }
        Ok(None)
    }
}

#[allow(clippy::verbose_file_reads, reason = "the path would now lead to another namespace")]
fn read_table(mut file: &File) -> io::Result<MountTable> {
    let mut text = Vec::new();
    file.rewind()?;
    file.read_to_end(&mut text)?;
    Ok(MountTable::parse(&text))
}

/// Returns whether the namespace of any process in `/proc` has a mount's file system.
fn is_mounted_inside(mount: &Mount) -> io::Result<bool> {
    let mut seen = BTreeSet::new();
    for entry in fs::read_dir("/proc")? {
        // Some entries are no processes, and a process may exit meanwhile.
        let process = entry?.path();
        let Ok(namespace) = fs::read_link(process.join("ns/mnt")) else { continue };
        if seen.contains(&namespace) {
            continue;
        }
        let Ok(text) = fs::read(process.join("mountinfo")) else { continue };

        if MountTable::parse(&text).has_file_system(mount) {
            return Ok(true);
        }
        seen.insert(namespace);
    }
    Ok(false)
}

#[cfg(test)]
mod tests {
    use super::*;

    const TABLE: &[u8] = b"\
5 2 0:5 / /srv/covered rw - tmpfs tmpfs rw
2 1 8:1 / / rw shared:1 - ext4 /dev/sda1 rw
6 2 0:6 / /srv rw - tmpfs tmpfs rw
7 6 0:7 / /srv rw - tmpfs tmpfs rw
8 7 8:2 / /srv/a\\040b\\134\xff rw - xfs /dev/sda2 rw
";

    fn find_holder(path: &[u8]) -> Option<u64> {
        let path = PathBuf::from(OsString::from_vec(path.to_vec()));
        MountTable::parse(TABLE).find_holder(&path).map(|mount| mount.id)
    }

    #[test]
    fn covered_mount_holds_no_path() {
        assert_eq!(find_holder(b"/srv/covered/file"), Some(7));
        assert_eq!(find_holder(b"/srv2"), Some(2));
    }

    #[test]
    fn mount_point_may_have_any_bytes() {
        assert_eq!(find_holder(b"/srv/a b\\\xff/file"), Some(8));
    }
}
