//! Turns the server's view of this machine's files into that of a cluster node. The user's own files stay where they are.
//!
//! The daemons have fixed paths, so the installation appears below `/usr`. The files of a real cluster are covered by empty
//! directories in memory. A user may not add to a system directory, so [`FileSystem`] rebuilds one from bind mounts. An overlay
//! would be shorter, but the kernel refuses it to users where the directory has other mounts below it, as in any container.

use core_types::paths::{DAEMON_PROGRAMS, OCF_AGENTS, PACEMAKER_FEATURES};
use std::{
    collections::BTreeSet,
    ffi::OsStr,
    fs::{self, File},
    io,
    os::{fd::AsRawFd, unix::fs::symlink},
    path::{Path, PathBuf},
};
use sys_namespaces::mount;
use virtual_hosts::lan::DISK;

/// The directory of the scripts, the socket and the nodes' disks.
pub(crate) const HOME: &str = "/var/lib/systole/sandbox";

/// The provider of the user's agents.
const PROVIDER: &str = "sandbox";

/// Where other cluster software keeps its state. Root's sandbox could change it there.
const OTHER_STATE: [&str; 4] = ["/var/lib/cluster-status", "/var/lib/heartbeat", "/var/lib/pcsd", "/var/log/pcsd"];

/// All that the nodes have of `/dev`. They get no disks, no watchdog and no syslog.
const DEVICES: [&str; 10] = ["fd", "full", "null", "random", "stderr", "stdin", "stdout", "tty", "urandom", "zero"];

/// The directories that packages create on a node.
const SKELETON: [&str; 5] = [
    "/etc/corosync/uidgid.d",
    core_types::paths::BLACKBOXES,
    core_types::paths::CIB,
    core_types::paths::CORES,
    core_types::paths::SCHEDULER_INPUTS,
];

/// The server's mounts.
#[derive(Debug, Default)]
pub(crate) struct FileSystem {
    /// The directories that are in memory, so that entries can be added.
    own: BTreeSet<PathBuf>,
}

impl FileSystem {
    /// Hides what belongs to a real cluster, and makes root the cluster's user. The process must have its own mount namespace.
    pub(crate) fn create() -> io::Result<FileSystem> {
        let mut files = FileSystem::default();
        mount::create("proc", Path::new("/proc"), "")?;

        rebuild(Path::new("/dev"), |name| DEVICES.iter().any(|device| name == *device))?;
        fs::create_dir("/dev/shm")?;
        fs::create_dir("/dev/pts")?;
        mount::create("devpts", Path::new("/dev/pts"), "newinstance,ptmxmode=666")?;
        symlink("pts/ptmx", "/dev/ptmx")?;

        let features = fs::read(PACEMAKER_FEATURES).ok();
        let existing = OTHER_STATE.into_iter().filter(|path| Path::new(path).is_dir());
        for directory in DISK.into_iter().chain(["/run", "/var/lib/systole"]).chain(existing) {
            files.cover(Path::new(directory))?;
        }
        SKELETON.into_iter().chain([HOME]).try_for_each(fs::create_dir_all)?;
        if let Some(features) = features {
            fs::write(PACEMAKER_FEATURES, features)?;
        }

        // A user's namespace has only one user and one group.
        replace_account("/etc/passwd", "hacluster:x:0:0::/var/lib/pacemaker:/usr/sbin/nologin")?;
        replace_account("/etc/group", "haclient:x:0:")?;
        replace_file("/etc/hosts", "")?;
        Ok(files)
    }

    /// Makes the programs below a prefix appear below `/usr`. Those that it lacks stay the system's.
    pub(crate) fn install_programs(&mut self, prefix: &Path) -> io::Result<()> {
        if prefix == Path::new("/usr") {
            return Ok(());
        }

        for program in fs::read_dir(prefix.join("sbin")).into_iter().flatten() {
            let program = program?;
            self.link(&program.path(), &Path::new("/usr/sbin").join(program.file_name()))?;
        }

        let daemons = ["lib/pacemaker", "libexec/pacemaker"].map(|directory| prefix.join(directory));
        if let Some(daemons) = daemons.iter().find(|directory| directory.join("pacemaker-based").exists()) {
            let place = Path::new(DAEMON_PROGRAMS[0]);
            self.ensure_directory(place)?;
            mount::bind(daemons, place)?;
        }
        Ok(())
    }

    /// Installs OCF agents under their file names.
    pub(crate) fn install_agents(&mut self, agents: &[PathBuf]) -> io::Result<()> {
        let provider = Path::new(OCF_AGENTS).join(PROVIDER);
        for agent in agents {
            self.link(agent, &provider.join(agent.file_name().unwrap_or_default()))?;
        }
        Ok(())
    }

    /// Makes a file appear at another path, in place of what is there.
    pub(crate) fn link(&mut self, file: &Path, path: &Path) -> io::Result<()> {
        let directory = path.parent().unwrap_or(path);
        self.ensure_directory(directory)?;
        self.make_extensible(directory)?;

        match path.symlink_metadata() {
            Ok(old) if old.is_symlink() => fs::remove_file(path)?,
            // It is a mount point.
            Ok(_) => return mount::bind(file, path),
            Err(_) => {}
        }
        symlink(file, path)
    }

    /// Puts an empty directory in memory at a path.
    fn cover(&mut self, directory: &Path) -> io::Result<()> {
        self.ensure_directory(directory)?;
        mount::create("tmpfs", directory, "mode=755")
    }

    fn ensure_directory(&mut self, directory: &Path) -> io::Result<()> {
        let Some(parent) = directory.parent().filter(|_| !directory.is_dir()) else { return Ok(()) };
        self.ensure_directory(parent)?;
        self.make_extensible(parent)?;

        fs::create_dir(directory)?;
        self.own.insert(directory.canonicalize()?);
        Ok(())
    }

    /// Lets entries be added to a directory, without changing this machine.
    fn make_extensible(&mut self, directory: &Path) -> io::Result<()> {
        let directory = directory.canonicalize()?;
        if self.own.insert(directory.clone()) { rebuild(&directory, |_| true) } else { Ok(()) }
    }
}

/// Covers a directory with one in memory that has the entries that `is_kept`.
fn rebuild(directory: &Path, is_kept: impl Fn(&OsStr) -> bool) -> io::Result<()> {
    // The descriptor still leads to the old directory when its path no longer does.
    let handle = File::open(directory)?;
    let old = PathBuf::from(format!("/proc/self/fd/{}", handle.as_raw_fd()));
    let entries = fs::read_dir(directory)?.collect::<io::Result<Vec<_>>>()?;
    mount::create("tmpfs", directory, "mode=755")?;

    for entry in entries.iter().filter(|entry| is_kept(&entry.file_name())) {
        let source = old.join(entry.file_name());
        let target = directory.join(entry.file_name());
        let kind = entry.file_type()?;
        if kind.is_symlink() {
            symlink(fs::read_link(source)?, target)?;
            continue;
        }

        if kind.is_dir() {
            fs::create_dir(&target)?;
        } else {
            File::create(&target)?;
        }
        match mount::bind(&source, &target) {
            // Another program has removed it meanwhile.
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            outcome => outcome?,
        }
    }
    Ok(())
}

/// Replaces or adds a line of `/etc/passwd` or `/etc/group`. It comes last, so that id 0 keeps the name root.
fn replace_account(path: &str, line: &str) -> io::Result<()> {
    let name = line.split(':').next();
    let old = fs::read(path)?;
    let old = String::from_utf8_lossy(&old);

    let lines: Vec<&str> = old.lines().filter(|other| other.split(':').next() != name).chain([line]).collect();
    replace_file(path, &(lines.join("\n") + "\n"))
}

/// Covers a file with one in memory.
fn replace_file(path: &str, text: &str) -> io::Result<()> {
    let path = Path::new(path);
    let copy = Path::new(HOME).join(path.file_name().unwrap_or_default());
    fs::write(&copy, text)?;
    mount::bind(&copy, path)
}
