//! Each host's copy of the server's [view](crate::view), in a file system of its own. A copy can be saved, restored and filled up.
//!
//! This runs in the server's view, so the absolute paths here are not this machine's.

use crate::view::{Step, join, mount_overlay, mount_terminals};
use nix::sys::statvfs::statvfs;
use std::{
    ffi::OsStr,
    fs, io,
    path::{Path, PathBuf},
    process::Command,
};
use sys_namespaces::mount;
use virtual_hosts::parallel;

/// The files of the server's view without its mounts, and its lower layers.
pub(crate) const TEMPLATE: &str = "/run/template";
pub(crate) const LAYERS: &str = "/run/layers";

/// The directories with each host's files, its root directory, and its saved files.
const STORES: &str = "/run/stores";
const ROOTS: &str = "/run/roots";
const SAVED: &str = "/run/template/saved";

/// The directories that make up a view's files.
const PARTS: [&str; 2] = ["root", "own"];

/// The percentage of the machine's memory that all stores together may use.
const MEMORY_SHARE: usize = 50;

/// How often filling a store is tried while programs write to it.
const FILL_ATTEMPTS: usize = 100;

#[derive(Debug)]
pub(crate) struct Stores {
    steps: Vec<Step>,
    hosts: usize,
}

impl Stores {
    /// Gives each host a copy of the view that has these mounts.
    pub(crate) fn create(steps: Vec<Step>, hosts: usize) -> io::Result<Stores> {
        let stores = Stores { steps, hosts };
        for host in 0..hosts {
            fs::create_dir_all(locate(ROOTS, host))?;
            fs::create_dir_all(locate(STORES, host))?;
            mount::create("tmpfs", &locate(STORES, host), &stores.size_option())?;
        }

        parallel::try_map(0..hosts, |host| stores.load(host, Path::new(TEMPLATE)))?;
        Ok(stores)
    }

    /// Returns the hosts' root directories.
    pub(crate) fn roots(&self) -> Vec<PathBuf> {
        (0..self.hosts).map(|host| locate(ROOTS, host)).collect()
    }

    fn size_option(&self) -> String {
        format!("size={}%", MEMORY_SHARE / self.hosts)
    }

    /// Saves a host's files, and these directories of its disk.
    pub(crate) fn save(host: usize, disk: &Path, directories: &[&str]) -> io::Result<()> {
        let saved = locate(SAVED, host);
        fs::create_dir_all(saved.join("disk"))?;
        copy(&locate(STORES, host), &PARTS, &saved)?;

        let existing: Vec<&str> = directories.iter().copied().filter(|name| disk.join(name).exists()).collect();
        copy(disk, &existing, &saved.join("disk"))
    }

    /// Gives a host without power what [`Stores::save`] has saved.
    pub(crate) fn restore(&self, host: usize, disk: &Path, directories: &[&str]) -> io::Result<()> {
        let saved = locate(SAVED, host);
        mount::detach(&locate(ROOTS, host))?;
        self.free(host)?;
        for entry in fs::read_dir(locate(STORES, host))? {
            fs::remove_dir_all(entry?.path())?;
        }
        self.load(host, &saved)?;

        for path in directories.iter().map(|name| disk.join(name)).filter(|path| path.exists()) {
            fs::remove_dir_all(path)?;
        }
        copy(&saved.join("disk"), &["."], disk)
    }

    /// Copies files into a host's empty store, and mounts its view.
    fn load(&self, host: usize, source: &Path) -> io::Result<()> {
        let store = locate(STORES, host);
        let root = locate(ROOTS, host);
        copy(source, &PARTS, &store)?;
        mount::bind(&store.join("root"), &root)?;

        for step in &self.steps {
            match step {
                Step::Overlay { place, layer } => {
                    let upper = join(&store.join("root"), place);
                    let work = store.join(format!("work{layer}"));
                    mount_overlay(&locate(LAYERS, *layer), &upper, &work, &join(&root, place))
                }
                Step::Own { place, name } => mount::bind(&join(&store.join("own"), name), &join(&root, place)),
                Step::Alias { place, source } => mount::bind(&join(&root, source), &join(&root, place)),
                Step::Common { place } => bind_or_copy(place, &join(&root, place)),
                Step::Terminals { place } => mount_terminals(&join(&root, place)),
            }?;
        }
        Ok(())
    }

    /// Shrinks a host's store to what it holds. Unlike writing to it, that needs no memory.
    pub(crate) fn fill(host: usize) -> io::Result<()> {
        let store = locate(STORES, host);
        let shrink = || {
            let usage = statvfs(&store)?;

            // No blocks would mean no limit.
            let used = (usage.blocks() - usage.blocks_free()).max(1);
            mount::change(&store, &format!("nr_blocks={used}"))
        };

        // The kernel refuses if the store has grown meanwhile.
        (1..FILL_ATTEMPTS).fold(shrink(), |outcome, _| outcome.or_else(|_| shrink()))
    }

    /// Gives a host's store its whole size.
    pub(crate) fn free(&self, host: usize) -> io::Result<()> {
        mount::change(&locate(STORES, host), &self.size_option())
    }
}

fn locate(directory: &str, number: usize) -> PathBuf {
    Path::new(directory).join(number.to_string())
}

/// Mounts a path of the machine. The kernel refuses that once the machine has removed or replaced it, but a file is still readable.
fn bind_or_copy(source: &Path, target: &Path) -> io::Result<()> {
    match mount::bind(source, target) {
        Err(error) if error.kind() == io::ErrorKind::NotFound && source.is_file() => fs::copy(source, target).map(drop),
        Err(error) if error.kind() == io::ErrorKind::NotFound && source.exists() => Ok(()),
        outcome => outcome,
    }
}

/// Copies paths from one directory to another, with their owners and with an overlay's marks.
fn copy(from: &Path, paths: &[impl AsRef<OsStr>], to: &Path) -> io::Result<()> {
    let outcome = Command::new("cp").args(["-a", "--parents", "-t"]).arg(to).args(paths).current_dir(from).output()?;
    if outcome.status.success() {
        return Ok(());
    }
    Err(io::Error::other(String::from_utf8_lossy(&outcome.stderr).lines().next().unwrap_or_default()))
}
