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

/// Locks all current and future memory of the process, without a limit.
pub fn lock_memory() -> Result<(), MemoryLockError> {
    setrlimit(Resource::RLIMIT_MEMLOCK, RLIM_INFINITY, RLIM_INFINITY).map_err(MemoryLockError::Limit)?;
    lock_all_pages().map_err(MemoryLockError::Lock)
}

/// Loads and locks each page when it is mapped. A page that is locked only at its first use can be swapped out before that.
fn lock_all_pages() -> Result<(), Errno> {
    mlockall(MlockAllFlags::MCL_CURRENT | MlockAllFlags::MCL_FUTURE)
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
    #[ignore = "needs root or upstream"]
    fn new_memory_is_resident_before_its_first_use() {
        const CAP_IPC_LOCK: u64 = 1 << 14;
        const SIZE_KIB: u64 = 64 << 10;
        let status = |name, radix| {
            let text = fs::read_to_string("/proc/self/status").unwrap();
            let value = text.split_whitespace().skip_while(|word| *word != name).nth(1).unwrap();
            u64::from_str_radix(value, radix).unwrap()
        };
        if status("CapEff:", 16) & CAP_IPC_LOCK == 0 || lock_all_pages() == Err(Errno::ENOMEM) {
            return eprintln!("skipped: no right to lock memory");
        }

        let _unused = std::hint::black_box(Vec::<u8>::with_capacity((SIZE_KIB << 10) as usize));
        let resident = status("RssAnon:", 10);
        nix::sys::mman::munlockall().unwrap();
        assert!(resident >= SIZE_KIB, "{resident} KiB");
    }
}
