//! Reads what files tell about this host's past, and stores the memory of `verify`.

use core_diagnosis::verify::{FileState, Memory};
use core_types::paths;
use nix::{
    sys::statvfs::{FsFlags, statvfs},
    unistd::{SysconfVar, sysconf},
};
use std::{
    fs::{self, DirEntry},
    io::{self, ErrorKind},
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
    time::{Duration, UNIX_EPOCH},
};

/// The memory's file in Pacemaker's state directory.
const MEMORY: &str = "cluster-status-verify";
/// Maximum number of entries that are read from a directory.
const ENTRIES_MAX: usize = 1000;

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

/// Returns the state of a path.
pub(super) fn inspect(path: &str) -> io::Result<FileState> {
    let file = fs::metadata(path)?;
    let link = fs::symlink_metadata(path)?;
    let system = statvfs(path)?;

    // A write sets both times to the same value. Anything else sets only the first.
    let was_written = (file.ctime(), file.ctime_nsec()) == (file.mtime(), file.mtime_nsec());
    let created = file.created().ok().and_then(|time| time.duration_since(UNIX_EPOCH).ok()).unwrap_or_default();
    let replaced = if was_written { created.as_secs().cast_signed() } else { file.ctime() };

    let is_full = (system.blocks() > 0 && system.blocks_available() == 0)
        || (system.files() > 0 && system.files_available() == 0);
    let is_noexec = file.is_file() && system.flags().contains(FsFlags::ST_NOEXEC);
    let name = |entry: DirEntry| entry.path().display().to_string();
    Ok(FileState {
        real_path: fs::canonicalize(path)?.display().to_string(),
        mode: if is_noexec { file.mode() & !0o111 } else { file.mode() },
        user: file.uid(),
        group: file.gid(),
        size: file.len(),
        changed: file.ctime().max(link.ctime()),
        replaced: if link.is_symlink() { replaced.max(link.ctime()) } else { replaced },
        has_room: !is_full && !system.flags().contains(FsFlags::ST_RDONLY),
        entries: fs::read_dir(path).ok().map(|all| all.take(ENTRIES_MAX).flatten().map(name).collect()),
    })
}

/// Returns when the first process has started, in seconds since 1970. In a container, that is later than the kernel's boot.
pub(super) fn boot_time() -> Option<i64> {
    let kernel = fs::read_to_string("/proc/stat").ok()?;
    let kernel: i64 = kernel.lines().find_map(|line| line.strip_prefix("btime "))?.parse().ok()?;

    let process = fs::read_to_string("/proc/1/stat").ok()?;
    let ticks: u64 = process.rsplit_once(") ")?.1.split(' ').nth(19)?.parse().ok()?;
    let per_second = u64::try_from(sysconf(SysconfVar::CLK_TCK).ok()??).ok()?;
    kernel.checked_add_unsigned(ticks.checked_div(per_second)?)
}

/// Returns the file that had the CIB at a time since 1970. The CIB manager's backups keep the time at which they were written.
pub(super) fn cib_at(time: Duration) -> Option<PathBuf> {
    let is_cib = |path: &PathBuf| path.ends_with("cib.xml") || path.extension().is_some_and(|own| own == "raw");
    let files = fs::read_dir(paths::CIB).ok()?.flatten().map(|entry| entry.path()).filter(is_cib);
    let dated =
        files.filter_map(|path| Some((path.metadata().ok()?.modified().ok()?.duration_since(UNIX_EPOCH).ok()?, path)));
    dated.filter(|(written, _)| *written <= time).max().map(|(_, path)| path)
}
