//! Decides which file systems a validation may see.
//!
//! A sandbox keeps its file systems mounted even after the host has unmounted them. If the cluster moved one meanwhile, two nodes
//! would have it mounted. So a sandbox only gets those that are known to belong to the node.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

/// Mount points of the operating system, which need not be in `/etc/fstab`.
const SYSTEM: [&str; 9] = ["/", "/etc", "/run", "/tmp", "/usr", "/var", "/var/lib", "/var/lib/pacemaker", "/var/log"];
/// Types without storage of their own.
const VIRTUAL: [&str; 8] = ["tmpfs", "ramfs", "devtmpfs", "sysfs", "cgroup", "cgroup2", "configfs", "overlay"];
/// Beginnings of the types that can hang because of another host.
const REMOTE: [&str; 8] = ["nfs", "cifs", "smb", "ceph", "fuse", "gfs2", "ocfs2", "autofs"];

/// The mount points of a node, parents first.
#[derive(Default)]
pub(super) struct Mounts {
    pub(super) visible: Vec<String>,
    pub(super) hidden: Vec<String>,
}

struct Mount<'a> {
    device: &'a str,
    kind: &'a str,
    options: &'a str,
}

fn unescape(path: &str) -> String {
    path.replace("\\040", " ").replace("\\011", "\t").replace("\\012", "\n").replace("\\134", "\\")
}

pub(super) fn is_mounted_at_boot(fstab: &str, directory: &str) -> bool {
    fstab.lines().any(|line| match line.split_whitespace().collect::<Vec<_>>()[..] {
        [device, place, _, options, ..] => {
            !device.starts_with('#')
                && Path::new(&unescape(place)) == Path::new(directory)
                && !options.contains("noauto")
        }
        _ => false,
    })
}

/// Returns whether a path is one of some directories, or below one.
pub(super) fn is_below(path: &str, directories: &[impl AsRef<Path>]) -> bool {
    directories.iter().any(|directory| Path::new(path).starts_with(directory))
}

impl Mounts {
    /// Sorts the mounts in `/proc/self/mountinfo`. `managed` are the directories at which the cluster mounts something.
    pub(super) fn sort(mountinfo: &str, fstab: &str, managed: &[String]) -> Mounts {
        let mut all = BTreeMap::new();
        for line in mountinfo.lines() {
            if let [_, _, device, _, place, .., "-", kind, _, options] = line.split(' ').collect::<Vec<_>>()[..] {
                all.insert(unescape(place), Mount { device, kind, options });
            }
        }
        all.retain(|place, _| !is_below(place, &["/proc"]));

        let is_own =
            |place: &str| SYSTEM.contains(&place) || (is_mounted_at_boot(fstab, place) && !is_below(place, managed));
        let own_devices: BTreeSet<&str> =
            all.iter().filter(|(place, _)| is_own(place)).map(|(_, mount)| mount.device).collect();
        let is_foreign = |mount: &Mount<'_>| {
            REMOTE.iter().any(|kind| mount.kind.starts_with(kind))
                || !(own_devices.contains(mount.device) || VIRTUAL.contains(&mount.kind))
        };
        let foreign: Vec<&String> = all.iter().filter(|(_, mount)| is_foreign(mount)).map(|(place, _)| place).collect();

        let mut mounts = Mounts::default();
        for (place, mount) in &all {
            // An overlay, such as a container's, holds the file systems that its options name.
            let mut used = mount.options.split([',', '=', ':']).chain([place.as_str()]);
            let list = if used.any(|path| is_below(path, &foreign)) { &mut mounts.hidden } else { &mut mounts.visible };
            list.push(place.clone());
        }
        mounts
    }
}
