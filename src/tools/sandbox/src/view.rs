//! One host's copy-on-write view of this machine's files. [`crate::file_system`] decides what it shows.
//!
//! A view begins as a tree in memory, to which the caller adds its own files. [`View::show_machine`] then mounts overlays on it, with
//! the tree as their upper layer. An overlay also cuts off the sockets, FIFOs and devices in its lower layer, which a read-only mount
//! would not.
//!
//! In a user namespace, the kernel refuses a lower layer that has mounts below it. Such a directory is rebuilt entry by entry.
//!
//! This runs while the machine's root is still there. So all paths must be free of symbolic links, which could lead out of the tree.

use crate::mounts::{MountTable, MountWatch};
use nix::{
    fcntl::{OFlag, open},
    sys::stat::Mode,
    unistd::{AccessFlags, access},
};
use std::{
    collections::BTreeSet,
    fs::{self, File, Metadata},
    io,
    os::{
        fd::AsRawFd,
        unix::fs::{MetadataExt, chown, symlink},
    },
    path::{Path, PathBuf},
};
use sys_namespaces::mount;

/// Maximum size in bytes of a file that is copied into a rebuilt directory. A larger one is read-only.
const COPY_MAX: u64 = 64 << 10;

/// Where services keep their files. A user's overlay cannot copy up the directories of other users, so they are created in advance.
const SERVICE_DIRECTORIES: [&str; 5] = ["/etc", "/opt", "/srv", "/usr/local", "/var"];
/// Maximum depth of these, as of `/var/lib/redis`.
const SERVICE_DEPTH_MAX: usize = 3;

/// The directories without which no node runs.
const ESSENTIAL: [&str; 6] = ["/bin", "/etc", "/lib", "/lib64", "/sbin", "/usr"];

/// The part of the machine that views show.
#[derive(Debug)]
pub(crate) struct Selection {
    table: MountTable,
    /// The file systems to show. All others look empty.
    devices: BTreeSet<u64>,
    /// The paths whose file systems those are.
    needed: Vec<PathBuf>,
    /// The directories that the caller fills.
    omitted: Vec<PathBuf>,
}

impl Selection {
    /// Selects the file systems that hold the `needed` paths.
    pub(crate) fn new(table: MountTable, needed: Vec<PathBuf>, omitted: Vec<PathBuf>) -> Selection {
        let devices = needed.iter().filter_map(|path| table.find_holder(path)).map(|mount| mount.device).collect();
        Selection { table, devices, needed, omitted }
    }

    fn is_shown(&self, path: &Path) -> bool {
        self.table.find_holder(path).is_some_and(|mount| self.devices.contains(&mount.device))
    }

    fn is_omitted(&self, path: &Path) -> bool {
        self.omitted.iter().any(|omitted| omitted == path)
    }

    /// Returns the entries of a directory that lead to something selected, for when it cannot be listed.
    fn list_ways_down(&self, directory: &Path) -> BTreeSet<PathBuf> {
        let mounts = self.table.list_below(directory).filter(|mount| self.devices.contains(&mount.device));
        let goals = mounts.map(|mount| &mount.place).chain(&self.needed);
        goals.filter_map(|goal| Some(directory.join(goal.strip_prefix(directory).ok()?.iter().next()?))).collect()
    }
}

/// A view that is being built.
#[derive(Debug)]
pub(crate) struct View<'a> {
    selection: &'a Selection,
    /// The directory in memory that has all of the view.
    store: PathBuf,
    /// The number of overlays so far.
    overlays: usize,
    /// The directories in overlays that the user may not enter.
    closed: Vec<PathBuf>,
}

impl View<'_> {
    /// Creates an empty view in a new directory.
    pub(crate) fn create(selection: &Selection, store: PathBuf) -> io::Result<View<'_>> {
        fs::create_dir_all(store.join("root"))?;
        Ok(View { selection, store, overlays: 0, closed: Vec::new() })
    }

    /// Returns where a path of the view is now.
    pub(crate) fn locate(&self, path: impl AsRef<Path>) -> PathBuf {
        join(&self.store.join("root"), path.as_ref())
    }

    /// Returns where the content is kept that [`View::cover`] shows for a path.
    pub(crate) fn locate_own(&self, path: impl AsRef<Path>) -> PathBuf {
        join(&self.store.join("own"), path.as_ref())
    }

    /// Creates a directory and its parents, with the owners and modes of the machine's.
    pub(crate) fn add_directory(&self, directory: &Path) -> io::Result<()> {
        let target = self.locate(directory);
        let Some(parent) = directory.parent() else { return Ok(()) };
        if target.symlink_metadata().is_ok_and(|existing| existing.is_dir()) {
            return Ok(());
        }

        self.add_directory(parent)?;
        fs::create_dir(&target)?;
        if self.selection.is_shown(directory)
            && let Ok(original) = directory.symlink_metadata()
            && original.is_dir()
        {
            copy_attributes(&original, &target)?;
        }
        Ok(())
    }

    /// Creates the parents of a file that replaces the machine's. Returns where to create the file.
    pub(crate) fn make_room(&self, file: &Path) -> io::Result<PathBuf> {
        self.add_directory(file.parent().unwrap_or(file))?;
        Ok(self.locate(file))
    }

    /// Shows the machine's files beside those that were added. After this, only mounts may be added.
    pub(crate) fn show_machine(&mut self, watch: &mut MountWatch) -> io::Result<()> {
        self.rebuild(Path::new("/"), watch)?;
        self.closed.iter().try_for_each(|directory| self.cover(directory, directory))
    }

    /// Covers a directory with the view's own one of this name, which begins empty.
    pub(crate) fn cover(&self, directory: &Path, name: &Path) -> io::Result<()> {
        let own = self.locate_own(name);
        fs::create_dir_all(&own)?;
        attach(&own, &self.locate(directory))
    }

    fn show_directory(&mut self, directory: &Path, watch: &mut MountWatch) -> io::Result<()> {
        self.add_directory(directory)?;
        if self.selection.is_omitted(directory) {
            return Ok(());
        }
        if !self.selection.is_shown(directory) || self.selection.table.list_below(directory).next().is_some() {
            return self.rebuild(directory, watch);
        }
        if !can_enter(directory) {
            return Ok(());
        }

        self.add_service_directories(directory)?;
        if self.mount_overlay(directory).is_ok() {
            watch.hold(directory);
            return Ok(());
        }

        // Some file systems cannot be a lower layer, such as FAT or a stack of two overlays. Only the system is then shown as it is,
        // because it has no sockets.
        let target = self.locate(directory);
        if fs::read_dir(&target)?.next().is_some() {
            self.rebuild(directory, watch)
        } else if ESSENTIAL.iter().any(|system| directory.starts_with(system)) {
            mount::bind_read_only(directory, &target)
        } else {
            Ok(())
        }
    }

    fn add_service_directories(&mut self, directory: &Path) -> io::Result<()> {
        let is_on_way = |path: &Path| {
            SERVICE_DIRECTORIES.iter().any(|known| path.starts_with(known) || Path::new(known).starts_with(path))
        };
        if directory.iter().count() > SERVICE_DEPTH_MAX || !is_on_way(directory) {
            return Ok(());
        }

        for entry in fs::read_dir(directory).into_iter().flatten().flatten() {
            let path = entry.path();
            if !entry.file_type().is_ok_and(|kind| kind.is_dir())
                || !is_on_way(&path)
                || self.selection.is_omitted(&path)
            {
                continue;
            }

            self.add_directory(&path)?;
            if can_enter(&path) {
                self.add_service_directories(&path)?;
            } else {
                self.closed.push(path);
            }
        }
        Ok(())
    }

    fn mount_overlay(&mut self, directory: &Path) -> io::Result<()> {
        self.overlays += 1;
        let work = self.store.join(format!("work{}", self.overlays));
        fs::create_dir(&work)?;

        // A descriptor's path needs no escaping.
        let target = self.locate(directory);
        let flags = OFlag::O_PATH | OFlag::O_DIRECTORY | OFlag::O_CLOEXEC;
        let lower = open(directory, flags, Mode::empty())?;
        let upper = open(&target, flags, Mode::empty())?;
        let layers =
            format!("lowerdir=/proc/self/fd/{},upperdir=/proc/self/fd/{}", lower.as_raw_fd(), upper.as_raw_fd());
        mount::create("overlay", &target, &format!("{layers},workdir={},userxattr", work.display()))
    }

    /// Shows each entry of a directory by itself.
    fn rebuild(&mut self, directory: &Path, watch: &mut MountWatch) -> io::Result<()> {
        let listing = self.selection.is_shown(directory).then(|| fs::read_dir(directory));
        let Some(Ok(entries)) = listing else {
            let ways = self.selection.list_ways_down(directory);
            return ways.iter().try_for_each(|path| self.show_entry(path, path.is_dir(), watch));
        };

        // The type comes from the listing, so a file system that is mounted on the entry is not touched.
        for entry in entries.flatten() {
            self.show_entry(&entry.path(), entry.file_type().is_ok_and(|kind| kind.is_dir()), watch)?;
        }
        Ok(())
    }

    fn show_entry(&mut self, path: &Path, is_directory: bool, watch: &mut MountWatch) -> io::Result<()> {
        let outcome = if is_directory { self.show_directory(path, watch) } else { self.show_file(path) };
        match outcome {
            // Another program has removed it meanwhile.
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            Err(error) if !is_directory => Err(io::Error::other(format!("{}: {error}", path.display()))),
            outcome => outcome,
        }
    }

    /// Shows a regular file or a symbolic link, unless the view has its own. Sockets, FIFOs and devices are left out.
    fn show_file(&self, file: &Path) -> io::Result<()> {
        let target = self.locate(file);
        let Ok(original) = file.symlink_metadata() else { return Ok(()) };
        if target.symlink_metadata().is_ok() {
            return Ok(());
        }
        if original.is_symlink() {
            return symlink(fs::read_link(file)?, target);
        }
        if !original.is_file() {
            return Ok(());
        }

        let mut copy = File::create_new(&target)?;
        if original.len() <= COPY_MAX
            && File::open(file).and_then(|mut source| io::copy(&mut source, &mut copy)).is_ok()
        {
            copy.set_modified(original.modified()?)?;
            return copy_attributes(&original, &target);
        }
        mount::bind_read_only(file, &target)
    }
}

/// Mounts a file or a directory on a path, which is created if it is missing.
pub(crate) fn attach(source: &Path, target: &Path) -> io::Result<()> {
    if source.is_dir() {
        fs::create_dir_all(target)?;
    } else if !target.exists() {
        fs::create_dir_all(target.parent().unwrap_or(target))?;
        File::create_new(target)?;
    }
    mount::bind(source, target)
}

/// Returns an absolute path as it is below another root.
fn join(root: &Path, path: &Path) -> PathBuf {
    root.join(path.strip_prefix("/").unwrap_or(path))
}

fn can_enter(directory: &Path) -> bool {
    access(directory, AccessFlags::X_OK).is_ok()
}

fn copy_attributes(original: &Metadata, target: &Path) -> io::Result<()> {
    let _ignored = chown(target, Some(original.uid()), Some(original.gid())); // a user's sandbox has no other owner
    fs::set_permissions(target, original.permissions())
}
