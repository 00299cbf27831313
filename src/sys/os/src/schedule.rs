//! Memory locking, real-time scheduling, priority, the root cgroup.

use nix::errno::Errno;
use nix::sys::mman::{MlockAllFlags, mlockall};
use nix::sys::resource::{RLIM_INFINITY, Resource, setrlimit};
use std::fs;
use std::io;
use std::path::Path;

/// The reason why memory is not locked. Each has its own log line.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum MemoryLockError {
    /// The limit can't be raised.
    #[error("Could not increase RLIMIT_MEMLOCK, not locking memory: {} ({})", .0.desc(), *.0 as i32)]
    Limit(Errno),
    /// Locking failed.
    #[error("Could not lock memory of service to avoid page faults: {} ({})", .0.desc(), *.0 as i32)]
    Lock(Errno),
}

/// Locks all current and future memory of the process, without a limit. Pages are locked when they are first used: clients'
/// ring buffers are mostly unused, and would otherwise cost their full size.
pub fn lock_memory() -> Result<(), MemoryLockError> {
    setrlimit(Resource::RLIMIT_MEMLOCK, RLIM_INFINITY, RLIM_INFINITY).map_err(MemoryLockError::Limit)?;
    let on_fault = MlockAllFlags::from_bits_retain(libc::MCL_ONFAULT);
    mlockall(MlockAllFlags::MCL_CURRENT | MlockAllFlags::MCL_FUTURE | on_fault).map_err(MemoryLockError::Lock)
}

/// Loads the code and the constants of the program and of its libraries, and locks them. Otherwise, code that first runs during a
/// fault is read from the disk then.
pub fn lock_code() -> io::Result<()> {
    for (start, end) in fs::read_to_string("/proc/self/maps")?.lines().filter_map(private_part_of_file) {
        // SAFETY: mlock(2) changes no content, and fails for a range that is not mapped.
        Errno::result(unsafe { libc::mlock(std::ptr::without_provenance(start), end - start) })?;
    }
    Ok(())
}

/// Returns the addresses in a line of `/proc/PID/maps` if they are a readable, private mapping of a file.
fn private_part_of_file(line: &str) -> Option<(usize, usize)> {
    let [range, access, _, _, _, path, ..] = line.split_ascii_whitespace().collect::<Vec<_>>()[..] else { return None };
    let (start, end) =
        range.split_once('-').filter(|_| access.starts_with('r') && access.ends_with('p') && path.starts_with('/'))?;
    usize::from_str_radix(start, 16).ok().zip(usize::from_str_radix(end, 16).ok())
}

/// Returns the highest priority of round-robin scheduling.
pub fn highest_rr_priority() -> Result<i32, Errno> {
    // SAFETY: sched_get_priority_max(2) takes and gives plain integers.
    Errno::result(unsafe { libc::sched_get_priority_max(libc::SCHED_RR) })
}

/// Schedules this thread, and those that it starts, round robin with a priority.
pub fn round_robin(priority: i32) -> Result<(), Errno> {
    let parameters = libc::sched_param { sched_priority: priority };
    // SAFETY: sched_setscheduler(2) reads the parameters, which outlive the call; 0 is the caller.
    Errno::result(unsafe { libc::sched_setscheduler(0, libc::SCHED_RR, &parameters) }).map(drop)
}

/// Sets the nice value of the process group. The kernel limits it to the valid range.
pub fn set_group_priority(nice: i32) -> Result<(), Errno> {
    // SAFETY: setpriority(2) takes plain integers; 0 is the caller's group.
    Errno::result(unsafe { libc::setpriority(libc::PRIO_PGRP, 0, nice) }).map(drop)
}

/// Moves the process to the root of the cpu cgroup. Returns the cgroup version, 1 or 2, or `None` if the system has no such
/// cgroup.
pub fn move_to_root_cgroup() -> io::Result<Option<u8>> {
    const V1: (&str, &str) = ("/sys/fs/cgroup/cpu/cpu.rt_runtime_us", "/sys/fs/cgroup/cpu/tasks");
    const V2: &str = "/sys/fs/cgroup/cgroup.procs";
    let (version, tasks) = if Path::new(V1.0).exists() {
        (1, V1.1)
    } else if Path::new(V2).exists() {
        (2, V2)
    } else {
        return Ok(None);
    };
    fs::write(tasks, format!("{}\n", std::process::id()))?;
    Ok(Some(version))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn round_robin_has_priorities() {
        assert_eq!(highest_rr_priority(), Ok(99));
    }

    #[test]
    fn memory_lock_errors_have_the_texts_of_the_log() {
        let text = MemoryLockError::Limit(Errno::EPERM).to_string();
        assert_eq!(text, "Could not increase RLIMIT_MEMLOCK, not locking memory: Operation not permitted (1)");
    }

    #[test]
    fn all_code_is_resident_and_locked_afterwards() {
        lock_code().expect("this program fits the usual RLIMIT_MEMLOCK of 8 MiB");
        let text = fs::read_to_string("/proc/self/smaps").unwrap();
        let lines: Vec<&str> = text.lines().collect();
        let mappings = lines.split_inclusive(|line| line.starts_with("VmFlags:"));
        let sizes =
            mappings.filter(|mapping| mapping[0].contains(" r-xp ") && mapping[0].contains(" /")).map(|mapping| {
                let field = |name| mapping.iter().find_map(|line| line.strip_prefix(name)).map(str::trim);
                assert_eq!(field("Size:"), field("Rss:"), "{mapping:?}");
                // `Locked:` is this process's share, which is 0 kB for a small library that many others use
                assert!(
                    field("VmFlags:").is_some_and(|flags| flags.split(' ').any(|flag| flag == "lo")),
                    "{mapping:?}"
                );
            });
        assert!(sizes.count() >= 2, "the program and the C library");
    }
}
