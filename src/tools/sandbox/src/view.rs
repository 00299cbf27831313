//! A copy-on-write view of this machine's files. [`crate::file_system`] decides what it shows.
//!
//! A view begins as a tree in memory, to which the caller adds its own files. [`View::show_machine`] then mounts overlays on it, with
//! the tree as their upper layer. An overlay also cuts off the sockets, FIFOs and devices in its lower layer, which a read-only mount
//! would not.
//!
//! In a user namespace, the kernel refuses a lower layer that has mounts below it. Such a directory is rebuilt entry by entry.
//!
//! Only the server's view is built here. It records its mounts as [`Step`]s, with which [`crate::stores`] gives each host a copy.
//!
//! This runs while the machine's root is still there. So all paths must be free of symbolic links, which could lead out of the tree.

use crate::{
    ids::Owners,
    mounts::{MountTable, MountWatch},
};
use nix::{
    fcntl::{OFlag, open},
    sys::stat::Mode,
    unistd::{AccessFlags, access},
};
use std::{
    collections::BTreeSet,
    fs::{self, File, Metadata},
    io, mem,
    os::{
        fd::AsRawFd,
        unix::fs::{chown, symlink},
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

/// Where services log. The directories in it begin empty, because a service must be able to write to their files.
const LOGS: &str = "/var/log";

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

/// A mount of a view, on the path `place`.
#[derive(Debug)]
pub(crate) enum Step {
    /// An overlay on the lower layer with this number.
    Overlay { place: PathBuf, layer: usize },
    /// The view's own directory of this name.
    Own { place: PathBuf, name: PathBuf },
    /// Another directory of the same view.
    Alias { place: PathBuf, source: PathBuf },
    /// What all views have in common there.
    Common { place: PathBuf },
    /// The view's pseudo-terminals.
    Terminals { place: PathBuf },
}

/// A view that is being built.
#[derive(Debug)]
pub(crate) struct View<'a> {
    selection: &'a Selection,
    /// The directory in memory that has all of the view.
    store: PathBuf,
    owners: &'a Owners,
    steps: Vec<Step>,
    /// The directories in overlays that begin empty, such as those that the user may not enter.
    closed: Vec<PathBuf>,
}

impl<'a> View<'a> {
    /// Creates an empty view in a new directory. Its files will be in `root` and `own` there, and its lower layers in `layers`.
    pub(crate) fn create(selection: &'a Selection, owners: &'a Owners, store: PathBuf) -> io::Result<View<'a>> {
        fs::create_dir_all(store.join("root"))?;
        fs::create_dir(store.join("layers"))?;
        Ok(View { selection, store, owners, steps: Vec::new(), closed: Vec::new() })
    }

    /// Returns the mounts in their order.
    pub(crate) fn into_steps(self) -> Vec<Step> {
        self.steps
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
            self.copy_attributes(directory, &original, &target)?;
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
        for directory in mem::take(&mut self.closed) {
            let own = self.locate_own(&directory);
            fs::create_dir_all(&own)?;
            if let Ok(original) = directory.symlink_metadata() {
                self.copy_attributes(&directory, &original, &own)?;
            }
            self.cover(&directory, &directory)?;
        }
        Ok(())
    }

    /// Covers a directory with the view's own one of this name, which begins empty.
    pub(crate) fn cover(&mut self, directory: &Path, name: &Path) -> io::Result<()> {
        let own = self.locate_own(name);
        fs::create_dir_all(&own)?;
        self.steps.push(Step::Own { place: directory.to_owned(), name: name.to_owned() });
        attach(&own, &self.locate(directory))
    }

    /// Shows a file or a directory that all hosts can change.
    pub(crate) fn share(&mut self, source: &Path, place: &Path) -> io::Result<()> {
        self.steps.push(Step::Common { place: place.to_owned() });
        attach(source, &self.locate(place))
    }

    /// Shows a path of the machine as it is, but read-only. The view must have its mount point.
    pub(crate) fn show_read_only(&mut self, path: &Path) -> io::Result<()> {
        mount::bind_read_only(path, &self.locate(path))?;
        self.steps.push(Step::Common { place: path.to_owned() });
        Ok(())
    }

    /// Shows a directory of the view at a second place.
    pub(crate) fn alias(&mut self, source: &Path, place: &Path) -> io::Result<()> {
        self.steps.push(Step::Alias { place: place.to_owned(), source: source.to_owned() });
        mount::bind(&self.locate(source), &self.locate(place))
    }

    /// Creates a directory with pseudo-terminals.
    pub(crate) fn add_terminals(&mut self, place: &Path) -> io::Result<()> {
        fs::create_dir(self.locate(place))?;
        self.steps.push(Step::Terminals { place: place.to_owned() });
        mount_terminals(&self.locate(place))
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
        let target = self.locate(directory);
        let layer = self.steps.len();
        let work = self.store.join(format!("work{layer}"));
        if mount_overlay(directory, &target, &work, &target).is_ok() {
            watch.hold(directory);
            self.steps.push(Step::Overlay { place: directory.to_owned(), layer });
            return self.keep_layer(directory, layer);
        }

        // Some file systems cannot be a lower layer, such as FAT or a stack of two overlays. Only the system is then shown as it is,
        // because it has no sockets.
        if fs::read_dir(&target)?.next().is_some() {
            self.rebuild(directory, watch)
        } else if ESSENTIAL.iter().any(|system| directory.starts_with(system)) {
            self.show_read_only(directory)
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
            if can_enter(&path) && directory != Path::new(LOGS) {
                self.add_service_directories(&path)?;
            } else {
                self.closed.push(path);
            }
        }
        Ok(())
    }

    /// Keeps a lower layer within reach for the time after the machine's root has been released.
    fn keep_layer(&self, directory: &Path, layer: usize) -> io::Result<()> {
        let kept = self.store.join(format!("layers/{layer}"));
        fs::create_dir(&kept)?;
        mount::bind_read_only(directory, &kept)?;
        mount::make_private(&kept)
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
    fn show_file(&mut self, file: &Path) -> io::Result<()> {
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
            return self.copy_attributes(file, &original, &target);
        }
        self.show_read_only(file)
    }

    /// Gives `target` the owner and the mode that `path` has on the machine.
    fn copy_attributes(&self, path: &Path, original: &Metadata, target: &Path) -> io::Result<()> {
        let (user, group) = self.owners.find(path, original)?;
        let _ignored = chown(target, Some(user), Some(group)); // the sandbox may lack these ids
        fs::set_permissions(target, original.permissions())
    }
}

/// Mounts an overlay on `target`. `work` is created, and must be on the same mount as `upper`.
pub(crate) fn mount_overlay(lower: &Path, upper: &Path, work: &Path, target: &Path) -> io::Result<()> {
    fs::create_dir_all(work)?;

    // A descriptor's path needs no escaping.
    let flags = OFlag::O_PATH | OFlag::O_DIRECTORY | OFlag::O_CLOEXEC;
    let lower = open(lower, flags, Mode::empty())?;
    let upper = open(upper, flags, Mode::empty())?;
    let layers = format!("lowerdir=/proc/self/fd/{},upperdir=/proc/self/fd/{}", lower.as_raw_fd(), upper.as_raw_fd());
    mount::create("overlay", target, &format!("{layers},workdir={},userxattr", work.display()))
}

pub(crate) fn mount_terminals(target: &Path) -> io::Result<()> {
    mount::create("devpts", target, "newinstance,ptmxmode=666")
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
pub(crate) fn join(root: &Path, path: &Path) -> PathBuf {
    root.join(path.strip_prefix("/").unwrap_or(path))
}

fn can_enter(directory: &Path) -> bool {
    access(directory, AccessFlags::X_OK).is_ok()
}
