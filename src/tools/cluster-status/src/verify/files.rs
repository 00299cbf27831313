//! Reads the state of files and processes, and stores the memory of `verify`.

use core_diagnosis::verify::{FileState, Memory};
use core_types::paths;
use nix::{
    sys::statvfs::statvfs,
    unistd::{AccessFlags, access},
};
use std::{
    collections::BTreeMap,
    ffi::{OsStr, OsString},
    fs::{self, DirEntry},
    io::{self, ErrorKind},
    os::{
        fd::AsRawFd,
        unix::{ffi::OsStrExt, fs::MetadataExt},
    },
    path::{Path, PathBuf},
    time::{Duration, UNIX_EPOCH},
};

/// The memory's file in Pacemaker's state directory.
const MEMORY: &str = "cluster-status-verify";
/// Maximum number of entries that are read from a directory.
const ENTRIES_MAX: usize = 1000;
/// Free bytes below which a file system is full, unless they are a twentieth of it. PostgreSQL needs as many for one file.
const SPACE_MIN: u64 = 16 << 20;

fn memory_path() -> PathBuf {
    Path::new(paths::STATE).join(MEMORY)
}

/// Returns what earlier runs have stored. The error is a text for users, and means that the file must be left alone.
pub(super) fn read_memory() -> Result<Memory, String> {
    let read = match fs::read(memory_path()) {
        Ok(content) => Memory::decode(&content).ok_or("a later release has written it".to_owned()),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Memory::default()),
        Err(error) => Err(error.to_string()),
    };
    read.map_err(|reason| format!("Cannot read {}: {reason}", memory_path().display()))
}

/// Stores the memory so that only root can read it. The error is a text for users.
pub(super) fn store_memory(memory: &Memory) -> Result<(), String> {
    sys_os::store_file(Path::new(paths::STATE), MEMORY, 0o600, &memory.encode())
        .map_err(|error| format!("Cannot write {}: {error}", memory_path().display()))
}

/// Returns whether only root can change a file, the directories above it, and those that links lead through. It must exist.
fn is_root_only(path: &Path) -> bool {
    path.ancestors().all(|part| match fs::read_link(part) {
        Ok(target) => is_root_only(&part.with_file_name(target)),
        Err(_) => fs::metadata(part).is_ok_and(|file| file.uid() == 0 && file.mode() & 0o022 == 0),
    })
}

/// Returns the state of a path.
pub(super) fn inspect(path: &str) -> io::Result<FileState> {
    let file = fs::metadata(path)?;
    let system = statvfs(path)?;
    let [free, size] =
        [system.blocks_available(), system.blocks()].map(|blocks| blocks.saturating_mul(system.fragment_size()));

    // For root, only a read-only file system or an immutable file refuses access.
    let is_refused = matches!(access(path, AccessFlags::W_OK), Err(nix::Error::EROFS | nix::Error::EPERM));
    let name = |entry: DirEntry| entry.path().display().to_string();
    Ok(FileState {
        real_path: fs::canonicalize(path)?.display().to_string(),
        is_hanging: false,
        is_program: file.is_file() && file.mode() & 0o111 != 0,
        is_read_only: is_refused || (file.uid() != 0 && file.mode() & 0o222 == 0),
        is_full: free < SPACE_MIN.min(size / 20) || (system.files() > 0 && system.files_available() == 0),
        is_root_only: is_root_only(Path::new(path)),
        entries: fs::read_dir(path).ok().map(|all| all.take(ENTRIES_MAX).flatten().map(name).collect()),
    })
}

/// Returns the environment with which this host's fencer was started. `None` if it does not run.
pub(super) fn fencer_environment() -> Option<BTreeMap<OsString, OsString>> {
    let namespace = |process: &Path| fs::read_link(process.join("ns/pid")).ok();
    let read = |process: PathBuf| {
        // Any user can give a process that name, also in a container, and root's agents get its variables.
        // The open directory keeps a new process with the same id from taking its place.
        let pinned = fs::File::open(process).ok()?;
        let process = PathBuf::from(format!("/proc/self/fd/{}", pinned.as_raw_fd()));
        let status = fs::read_to_string(process.join("status")).ok()?;
        let is_fencer = status.starts_with("Name:\tpacemaker-fence\n") && status.contains("\nUid:\t0\t0\t0\t0\n");
        let is_ours = is_fencer && namespace(&process)? == namespace(Path::new("/proc/self"))?;
        is_ours.then(|| fs::read(process.join("environ")).ok())?
    };
    let content = fs::read_dir("/proc").ok()?.flatten().find_map(|entry| read(entry.path()))?;

    let split = |variable: &[u8]| {
        let mut parts = variable.splitn(2, |byte| *byte == b'=').map(|part| OsStr::from_bytes(part).to_owned());
        parts.next().zip(parts.next())
    };
    Some(content.split(|byte| *byte == 0).filter_map(split).collect())
}

/// Returns the file that had the CIB at a time since 1970. The CIB manager's backups keep the time at which they were written.
pub(super) fn cib_at(time: Duration) -> Option<PathBuf> {
    let is_cib = |path: &PathBuf| path.ends_with("cib.xml") || path.extension().is_some_and(|own| own == "raw");
    let files = fs::read_dir(paths::CIB).ok()?.flatten().map(|entry| entry.path()).filter(is_cib);
    let dated =
        files.filter_map(|path| Some((path.metadata().ok()?.modified().ok()?.duration_since(UNIX_EPOCH).ok()?, path)));
    dated.filter(|(written, _)| *written <= time).max().map(|(_, path)| path)
}
