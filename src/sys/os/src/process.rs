//! The process itself, and the names and users of other processes.

use nix::errno::Errno;
use nix::fcntl::{OFlag, open};
use nix::sys::resource::{Resource, getrlimit};
use nix::sys::stat::Mode;
use nix::unistd::{
    ForkResult, User, dup2_stderr, dup2_stdin, dup2_stdout, fork, geteuid, initgroups, setgid, setsid, setuid,
};
use std::ffi::CString;
use std::io::{self, Write};
use std::time::Duration;

/// Moves the process to the background. The parent exits with 0. The child leads a new session and has /dev/null as standard
/// input, output and error. Fails if the process has several threads. The error names the call that failed.
pub fn detach() -> Result<(), (&'static str, Errno)> {
    if thread_count() != Some(1) {
        return Err(("fork", Errno::EBUSY));
    }
    // SAFETY: fork(2) copies only the calling thread; there is no other, as just checked.
    match unsafe { fork() }.map_err(|error| ("fork", error))? {
        ForkResult::Parent { .. } => std::process::exit(0),
        ForkResult::Child => {}
    }
    let _ignored = setsid(); // fails only if the process already leads a session
    let null = open("/dev/null", OFlag::O_RDWR, Mode::empty()).map_err(|error| ("/dev/null", error))?;
    dup2_stdin(&null).and_then(|()| dup2_stdout(&null)).and_then(|()| dup2_stderr(&null)).map_err(|e| ("dup2", e))
}

/// Returns the number of this process's threads; `None` if /proc can't be read.
fn thread_count() -> Option<usize> {
    std::fs::read_dir("/proc/self/task").ok().map(Iterator::count)
}

/// Returns a process's name (`/proc/PID/comm`) for IPC statistics, or `None` if the process has ended.
pub fn process_name(pid: u32) -> Option<String> {
    let name = std::fs::read(format!("/proc/{pid}/comm")).ok()?;
    let name = name.strip_suffix(b"\n").unwrap_or(&name);
    Some(String::from_utf8_lossy(name).into_owned())
}

/// Returns the users that a process acts as: real, effective, saved and for files. Empty if it ended.
pub fn process_users(pid: u32) -> Vec<u32> {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix("Uid:")).unwrap_or_default();
    line.split_whitespace().filter_map(|uid| uid.parse().ok()).collect()
}

/// Returns how many descriptors the process may have open.
pub fn descriptor_limit() -> Result<u64, Errno> {
    getrlimit(Resource::RLIMIT_NOFILE).map(|(soft, _)| soft)
}

/// Returns the CPU time of the process, with that in the kernel (clock_gettime(2)).
pub fn cpu_time() -> Duration {
    nix::time::ClockId::CLOCK_PROCESS_CPUTIME_ID.now().map_or(Duration::ZERO, Duration::from)
}

/// Returns the time since the machine booted (clock_gettime(2)), or `None` if it cannot be read.
pub fn uptime() -> Option<Duration> {
    nix::time::ClockId::CLOCK_BOOTTIME.now().ok().map(Duration::from)
}

/// Returns the CPU time of the calling thread, with that in the kernel (clock_gettime(2)).
pub fn thread_time() -> Duration {
    nix::time::ClockId::CLOCK_THREAD_CPUTIME_ID.now().map_or(Duration::ZERO, Duration::from)
}

/// Returns freed heap memory to the system (malloc_trim(3)). Does nothing without glibc.
pub fn trim_heap() {
    // SAFETY: malloc_trim(3) only touches the allocator's own free memory
    #[cfg(target_env = "gnu")]
    unsafe {
        libc::malloc_trim(0);
    }
}

/// Makes the C library return blocks of `LARGE` bytes and more as soon as they are freed, and use one heap for all threads.
/// This suits processes with occasional large messages whose threads rarely allocate at the same time. Call it before there are
/// threads.
pub fn limit_malloc_retention() {
    #[cfg(target_env = "gnu")]
    tune_malloc(&[(libc::M_MMAP_THRESHOLD, LARGE), (libc::M_TRIM_THRESHOLD, LARGE), (libc::M_ARENA_MAX, 1)]);
}

/// Makes the C library keep some freed memory. This suits processes that allocate and free large messages all the time: new
/// pages cost more than the copy into them. Call it before there are threads.
pub fn raise_malloc_retention() {
    #[cfg(target_env = "gnu")]
    tune_malloc(&[(libc::M_MMAP_THRESHOLD, RETAINED / 2), (libc::M_TRIM_THRESHOLD, RETAINED)]);
}

#[cfg(target_env = "gnu")]
fn tune_malloc(settings: &[(i32, i32)]) {
    for (parameter, value) in settings {
        // SAFETY: mallopt(3) sets a number of the allocator, which no other thread uses yet
        unsafe { libc::mallopt(*parameter, *value) };
    }
}

/// Free memory at the heap's end that [`raise_malloc_retention`] allows, in bytes.
const RETAINED: i32 = 8 << 20;
/// Minimum size of the blocks that [`limit_malloc_retention`] is about, in bytes.
const LARGE: i32 = 128 << 10;

/// Writes the process id and a newline.
pub fn write_pid_to(mut file: impl Write) -> io::Result<()> {
    file.write_all(format!("{}\n", std::process::id()).as_bytes())
}

/// Switches to a user and its groups permanently. The error names the call that failed.
pub fn become_user(name: &str) -> Result<(), (&'static str, Errno)> {
    let user = User::from_name(name).map_err(|error| ("getpwnam", error))?.ok_or(("getpwnam", Errno::ENOENT))?;
    let login = CString::new(name).map_err(|_| ("getpwnam", Errno::EINVAL))?;
    setgid(user.gid).map_err(|error| ("setgid", error))?;
    initgroups(&login, user.gid).map_err(|error| ("initgroups", error))?;
    setuid(user.uid).map_err(|error| ("setuid", error))
}

/// Returns the id of the user that the process acts as.
pub fn effective_user() -> u32 {
    geteuid().as_raw()
}

/// Returns random bits from the kernel.
///
/// # Panics
/// The kernel has none, which does not happen once Linux has started.
#[must_use]
pub fn random() -> u128 {
    let mut bits = [0; 16];
    getrandom::fill(&mut bits).expect("Linux has random numbers once it has started");
    u128::from_ne_bytes(bits)
}

/// Returns a new random UUID (RFC 4122).
pub fn uuid() -> io::Result<String> {
    const VERSION_4: u128 = 0x4000_8000 << 48;
    const FIXED_BITS: u128 = 0xf000_c000 << 48;

    let mut bytes = [0; 16];
    getrandom::fill(&mut bytes).map_err(|error| io::Error::other(error.to_string()))?;
    let digits = format!("{:032x}", u128::from_ne_bytes(bytes) & !FIXED_BITS | VERSION_4);
    Ok([&digits[..8], &digits[8..12], &digits[12..16], &digits[16..20], &digits[20..]].join("-"))
}

/// Returns a variable of the environment as text, whatever its bytes are.
#[must_use]
pub fn variable(name: &str) -> Option<String> {
    std::env::var_os(name).map(|value| core_types::text::from_vec(value.into_encoded_bytes()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn uuids_differ() {
        let (one, other) = (uuid().unwrap(), uuid().unwrap());
        assert!(one.len() == 36 && one != other);
        assert_eq!(&one[13..15], "-4", "the version in {one}");
        assert!(matches!(&one[18..20], "-8" | "-9" | "-a" | "-b"), "the variant in {one}");
    }

    #[test]
    fn processes_have_names() {
        assert!(process_name(std::process::id()).is_some_and(|name| !name.ends_with('\n')));
        assert_eq!(process_name(u32::MAX), None);
    }

    #[test]
    fn process_users_contain_the_effective_user() {
        assert_eq!(process_users(std::process::id()).get(1), Some(&effective_user()));
        assert_eq!(process_users(u32::MAX), []);
    }
}
