//! Decides what the hosts of a sandbox have of this machine's files, and builds the [`View`] of which each gets a copy.
//!
//! - They can change the machine only in the shared paths. All other changes stay in a host's view, which survives its power loss.
//! - They see only the file systems that they need, because a view keeps those mounted (see [`crate::mounts`]).
//! - The daemons have fixed paths, so the installation appears below `/usr`, and the files of a real cluster are covered.

use crate::{
    Result,
    ids::Owners,
    installation::Installation,
    mounts::{MountTable, MountWatch},
    protocol::Job,
    stores::{self, Stores},
    view::{Selection, View, attach},
};
use core_types::paths::{DAEMON_PROGRAMS, OCF_AGENTS, PACEMAKER_FEATURES, SCHEMAS};
use nix::sys::stat::{Mode, umask};
use std::{
    collections::{BTreeMap, BTreeSet},
    env,
    ffi::OsStr,
    fs::{self, File, Permissions},
    io,
    os::unix::fs::{PermissionsExt, symlink},
    path::{Path, PathBuf},
};
use sys_namespaces::mount;
use virtual_hosts::lan::{AGENT_STATE, DISK, VOLATILE};

/// The directory of the scripts, the socket and the nodes' disks. All hosts have the same one.
pub(crate) const HOME: &str = "/var/lib/systole/sandbox";
pub(crate) const DISKS: &str = "/var/lib/systole/sandbox/disks";
const STATE: &str = "/var/lib/systole";

/// Where the server's view is built. Every machine has this directory, and no view shows it.
const STORE: &str = "/sys";
/// Limits the size of the nodes' disks and of the copies for `reset`, as a share of the machine's memory.
const STORE_OPTIONS: &str = "size=25%,mode=755";

/// The provider of the user's agents.
const PROVIDER: &str = "sandbox";

/// The directories that each host gets from the kernel, or empty.
const KERNEL: [&str; 4] = ["/dev", "/proc", "/run", "/sys"];

/// The state of other cluster software, and of container engines, whose many mounts would each need to be rebuilt.
const OTHER_STATE: [&str; 7] = [
    "/var/lib/cluster-status",
    "/var/lib/containerd",
    "/var/lib/containers",
    "/var/lib/docker",
    "/var/lib/kubelet",
    "/var/lib/pcsd",
    "/var/log/pcsd",
];

/// The directories whose file systems belong to the operating system.
const SYSTEM: [&str; 12] = [
    "/",
    "/etc",
    "/nix",
    "/opt",
    "/usr",
    "/usr/local",
    "/usr/share",
    SCHEMAS,
    "/var",
    "/var/lib",
    "/var/log",
    "/var/tmp",
];
/// The same, also for all mounts below them. Elsewhere, those may be a real cluster's, such as `/usr/sap` or `/var/lib/mysql`.
const PROGRAMS: [&str; 5] = ["/usr/bin", "/usr/lib", "/usr/lib64", "/usr/libexec", "/usr/sbin"];

/// All devices that the nodes have. They get no disks and no watchdog.
const DEVICES: [&str; 6] = ["/dev/full", "/dev/null", "/dev/random", "/dev/tty", "/dev/urandom", "/dev/zero"];
const DEVICE_LINKS: [(&str, &str); 5] = [
    ("/dev/fd", "/proc/self/fd"),
    ("/dev/ptmx", "pts/ptmx"),
    ("/dev/stderr", "fd/2"),
    ("/dev/stdin", "fd/0"),
    ("/dev/stdout", "fd/1"),
];

/// The directories that packages create on a node.
const SKELETON: [&str; 6] = [
    "/etc/corosync/uidgid.d",
    "/var/lib/heartbeat/trace_ra",
    core_types::paths::BLACKBOXES,
    core_types::paths::CIB,
    core_types::paths::CORES,
    core_types::paths::SCHEDULER_INPUTS,
];

/// What each host gets. Call [`plan`](Self::plan), [`install`](Self::install) and [`enter`](Self::enter). The machine's paths in it
/// have no symbolic links.
#[derive(Debug, Default)]
pub(crate) struct FileSystem {
    /// The paths that the hosts can change on the machine. None is below another.
    shared: Vec<PathBuf>,
    /// The paths whose file systems the hosts see.
    needed: Vec<PathBuf>,
    /// The directories in which the command expects to create files.
    writable: Vec<PathBuf>,
    /// The machine's directory for the nodes' disks.
    logs: Option<PathBuf>,
    /// The symbolic links that the hosts get, with their targets.
    links: BTreeMap<PathBuf, PathBuf>,
    /// The directory of Pacemaker's daemons, if they are not the system's.
    daemons: Option<PathBuf>,
    /// The directories that look empty.
    hidden: Vec<PathBuf>,
}

impl FileSystem {
    /// Chooses the paths for a command. Fails if one of `shares` cannot be shared.
    pub(crate) fn plan(job: &Job, shares: &[PathBuf], logs: Option<PathBuf>) -> Result<FileSystem> {
        let mut shared = BTreeSet::from([resolve("/tmp")]);
        for path in shares {
            let describe = |cause| format!("can't share {}: {cause}", path.display());
            let path = path.canonicalize().map_err(|error| describe(error.to_string()))?;
            if let Some(own) = find_conflict(&path) {
                return Err(describe(format!("each node needs its own {}; name another path", own.display())));
            }
            shared.insert(path);
        }

        // Nobody asks for the machine's devices or sockets just by being in their directory.
        let directory = PathBuf::from(&job.directory);
        let is_harmless = |path: &&PathBuf| find_conflict(path).is_none() && !is_below(path, KERNEL);
        shared.extend([&directory].into_iter().chain(&logs).filter(is_harmless).cloned());

        // A mount on top of another would keep the machine from unmounting that one.
        let mut shared = Vec::from_iter(shared);
        shared.dedup_by(|path, parent| path.starts_with(parent));

        // The home of a service's account, such as /var/lib/postgresql, may be a real cluster's file system.
        let home = find_variable(job, "HOME").filter(|home| is_below(Path::new(home), ["/home", "/root"]));
        let mut writable: Vec<PathBuf> = home.into_iter().chain(find_variable(job, "TMPDIR")).map(resolve).collect();
        writable.retain(|path| path.is_absolute() && path.is_dir() && !is_below(path, KERNEL));

        let mut needed = find_named_files(job);
        needed.extend(writable.iter().cloned().chain([directory]));
        Ok(FileSystem { shared, needed, writable, logs, ..FileSystem::default() })
    }

    /// Returns whether the hosts can change a path on the machine.
    pub(crate) fn is_shared(&self, path: &Path) -> bool {
        is_below(path, &self.shared)
    }

    /// Makes the programs of an installation appear below `/usr`. Those that it lacks stay the system's.
    pub(crate) fn install(&mut self, installation: &Installation) {
        for (path, file) in &installation.programs {
            self.link(path, file);
        }
        self.daemons = installation.daemons.as_ref().map(resolve);
        self.needed.extend(self.daemons.clone());
        self.hidden = installation.hidden.iter().map(resolve).collect();

        self.link_to_home(Path::new("/usr/sbin/fence_sandbox"), "fence");
        self.links.insert(resolve("/var/log").join("syslog"), "cluster/syslog".into());
    }

    /// Installs an OCF agent under its file name.
    pub(crate) fn install_agent(&mut self, agent: &Path) {
        self.link(&Path::new(OCF_AGENTS).join(PROVIDER).join(agent.file_name().unwrap_or_default()), agent);
    }

    /// Makes a file of the machine appear at a path, in place of what is there.
    pub(crate) fn link(&mut self, path: &Path, file: &Path) {
        let path = resolve_parent(path);
        let file = self.need(file);
        if file != path {
            self.links.insert(path, file);
        }
    }

    /// Makes a file in [`HOME`] appear at a path.
    pub(crate) fn link_to_home(&mut self, path: &Path, name: &str) {
        self.links.insert(resolve_parent(path), Path::new(HOME).join(name));
    }

    /// Lets the hosts see a file of the machine. Returns its path there.
    pub(crate) fn need(&mut self, file: &Path) -> PathBuf {
        let file = resolve(file);
        self.needed.push(file.clone());
        file
    }

    /// Builds a view for this process, which must have its own mount namespace. Makes it the root, and releases all other mounts.
    /// Then gives each host a copy.
    pub(crate) fn enter(&self, hosts: usize, owners: &Owners, watch: &mut MountWatch) -> io::Result<Stores> {
        let users_mask = umask(Mode::from_bits_truncate(0o022));
        let selection = self.select(watch.table());
        let store = Path::new(STORE);
        mount::follow_host()?;
        mount::create("tmpfs", store, STORE_OPTIONS)?;

        let mut view = View::create(&selection, owners, store.join("server"))?;
        self.build(&mut view, watch)?;
        fs::create_dir(view.locate(stores::TEMPLATE))?;
        mount::bind_alone(&store.join("server"), &view.locate(stores::TEMPLATE))?;
        attach(&store.join("server/layers"), &view.locate(stores::LAYERS))?;

        // The kernel only lets the hosts mount these two if their namespace has them already.
        let root = view.locate("/");
        mount::create("proc", &view.locate("/proc"), "")?;
        mount::create_read_only("sysfs", &view.locate("/sys"))?;
        mount::bind(&root, &root)?;
        mount::enter_root(&root)?;

        let stores = Stores::create(view.into_steps(), hosts);
        umask(users_mask);
        stores
    }

    fn select(&self, table: &MountTable) -> Selection {
        let mut needed = self.needed.clone();
        needed.extend(SYSTEM.into_iter().chain(PROGRAMS).map(resolve));
        for directory in PROGRAMS {
            needed.extend(table.list_below(Path::new(directory)).map(|mount| mount.place.clone()));
        }

        let own = list_own_directories().into_iter().chain(KERNEL).map(resolve);
        Selection::new(table.clone(), needed, own.chain(self.shared.iter().cloned()).collect())
    }

    /// Creates what becomes [`HOME`], and returns its present path.
    fn create_home(&self) -> io::Result<PathBuf> {
        let home = Path::new(STORE).join("home");
        fs::create_dir(&home)?;
        if let Some(logs) = &self.logs {
            attach(logs, &home.join("disks"))?;
        }

        // The boot script mounts these.
        for (number, path) in self.shared.iter().filter(|path| is_below(path, VOLATILE)).enumerate() {
            attach(path, &home.join(format!("shared/{number}")))?;
            symlink(path, home.join(format!("shared/{number}.place")))?;
        }
        Ok(home)
    }

    fn build(&self, view: &mut View<'_>, watch: &mut MountWatch) -> io::Result<()> {
        self.add_files(view)?;
        view.show_machine(watch)?;
        add_devices(view)?;

        for directory in SKELETON.into_iter().chain([STATE]) {
            fs::create_dir_all(view.locate_own(directory))?;
        }
        if let Ok(features) = fs::read(PACEMAKER_FEATURES) {
            fs::write(view.locate_own(PACEMAKER_FEATURES), features)?;
        }
        for directory in list_own_directories() {
            view.cover(&resolve(directory), Path::new(directory))?;
        }
        for directory in &self.hidden {
            view.cover(directory, directory)?;
        }

        view.share(&self.create_home()?, &resolve(STATE).join("sandbox"))?;
        for path in self.shared.iter().filter(|path| !is_below(path, VOLATILE)) {
            view.share(path, path)?;
        }
        if let Some(daemons) = &self.daemons {
            view.alias(daemons, &resolve(DAEMON_PROGRAMS[0]))?;
        }
        Ok(())
    }

    /// Adds the files that replace the machine's, and the directories that a user's overlay could not create later.
    fn add_files(&self, view: &View<'_>) -> io::Result<()> {
        let daemons = self.daemons.as_ref().map(|_| DAEMON_PROGRAMS[0]);
        let fixed = list_own_directories().into_iter().chain(KERNEL).chain(["/tmp", "/var/tmp"]).chain(daemons);
        for directory in fixed.map(resolve).chain(self.writable.iter().cloned()) {
            view.add_directory(&directory)?;
        }
        fs::set_permissions(view.locate(resolve("/var/tmp")), Permissions::from_mode(0o1777))?;

        for (path, file) in &self.links {
            symlink(file, view.make_room(path)?)?;
        }

        // The daemons run as root, because a user's namespace may have no other id, and the user must own what --logs keeps.
        let etc = resolve("/etc");
        let users = replace_account("/etc/passwd", "hacluster:x:0:0::/var/lib/pacemaker:/usr/sbin/nologin")?;
        fs::write(view.make_room(&etc.join("shadow"))?, list_without_passwords(&users))?;
        fs::write(view.make_room(&etc.join("passwd"))?, users)?;
        fs::write(view.make_room(&etc.join("group"))?, replace_account("/etc/group", "haclient:x:0:")?)?;
        fs::write(view.make_room(&etc.join("hosts"))?, "")
    }
}

fn add_devices(view: &mut View<'_>) -> io::Result<()> {
    // On a writable mount, root could change the owner or the mode of the machine's.
    for device in DEVICES.into_iter().map(Path::new).filter(|device| device.exists()) {
        File::create_new(view.locate(device))?;
        view.show_read_only(device)?;
    }
    for (link, target) in DEVICE_LINKS {
        symlink(target, view.locate(link))?;
    }

    fs::create_dir(view.locate("/dev/shm"))?;
    view.add_terminals(Path::new("/dev/pts"))
}

/// Returns the directories that begin empty on each host, whatever the machine has in them.
fn list_own_directories() -> Vec<&'static str> {
    let existing = OTHER_STATE.into_iter().filter(|path| Path::new(path).is_dir());
    DISK.into_iter().chain([AGENT_STATE, STATE]).chain(existing).collect()
}

/// Returns a directory that each host needs for itself, and that it would lose if this path were shared.
fn find_conflict(path: &Path) -> Option<PathBuf> {
    let mut whole = DISK.into_iter().chain([AGENT_STATE, STATE, "/proc", "/sys"]).map(resolve);
    let provider = format!("{OCF_AGENTS}/{PROVIDER}");
    let mut tops = VOLATILE.into_iter().chain(["/etc/hosts", "/usr/sbin", DAEMON_PROGRAMS[0], &provider]).map(resolve);

    let overlapping = whole.find(|own| own.starts_with(path) || path.starts_with(own));
    overlapping.or_else(|| tops.find(|own| own.starts_with(path)))
}

/// Returns the job's program, and the regular files among its arguments.
fn find_named_files(job: &Job) -> Vec<PathBuf> {
    let directories = env::split_paths(find_variable(job, "PATH").unwrap_or_default());
    let program =
        job.command.first().and_then(|name| directories.map(|path| path.join(name)).find(|path| path.is_file()));

    let words = job.command.iter().map(PathBuf::from).filter(|path| path.is_file());
    program.into_iter().chain(words).flat_map(|file| [resolve(file.parent().unwrap_or(&file)), resolve(file)]).collect()
}

fn find_variable<'a>(job: &'a Job, name: &str) -> Option<&'a OsStr> {
    job.environment.iter().rev().find(|(known, _)| known == name).map(|(_, value)| value.as_os_str())
}

/// Returns a path without the machine's symbolic links. It need not exist.
fn resolve(path: impl AsRef<Path>) -> PathBuf {
    let path = path.as_ref();
    path.canonicalize().unwrap_or_else(|_| match (path.parent(), path.file_name()) {
        (Some(parent), Some(name)) => resolve(parent).join(name),
        _ => path.to_owned(),
    })
}

/// Does the same as [`resolve`] for a path that may itself be a symbolic link, which is kept.
fn resolve_parent(path: &Path) -> PathBuf {
    resolve(path.parent().unwrap_or(path)).join(path.file_name().unwrap_or_default())
}

/// Returns whether a path is one of some directories, or below one.
fn is_below(path: &Path, directories: impl IntoIterator<Item = impl AsRef<Path>>) -> bool {
    directories.into_iter().any(|directory| path.starts_with(directory))
}

/// Returns `/etc/passwd` or `/etc/group` with a line replaced or added. It comes last, so that id 0 keeps the name root.
fn replace_account(path: &str, line: &str) -> io::Result<String> {
    let name = line.split(':').next();
    let old = fs::read(path)?;
    let old = String::from_utf8_lossy(&old);

    let lines: Vec<&str> = old.lines().filter(|other| other.split(':').next() != name).chain([line]).collect();
    Ok(lines.join("\n") + "\n")
}

/// Returns `/etc/shadow` for the text of `/etc/passwd`. `su` needs it, and a user cannot read the machine's.
fn list_without_passwords(users: &str) -> String {
    users.lines().filter_map(|line| line.split_once(':')).flat_map(|(name, _)| [name, ":*:::::::\n"]).collect()
}
