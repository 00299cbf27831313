//! Processes that another process started, found again by their id and the time of their start.

use crate::{ProcessStat, Watched};
use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use std::fs;
use std::os::fd::BorrowedFd;
use std::time::Duration;

/// Milliseconds in a clock tick of `/proc/PID/stat` (`USER_HZ` is 100).
const TICK: u64 = 10;

/// What tells a process from later ones with the same id, until the host is booted again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProcessIdentity {
    /// Process id.
    pub pid: u32,
    /// Time from the boot to the start of the process, in clock ticks.
    pub start: u64,
}

impl ProcessIdentity {
    /// Returns the identity of the process that has this id now; `None` if there is none.
    #[must_use]
    pub fn of(pid: u32) -> Option<ProcessIdentity> {
        Some(ProcessIdentity { pid, start: ProcessStat::read(pid).ok()?.start })
    }

    /// Returns whether all threads of the process have exited, even if its parent has not reaped it.
    #[must_use]
    pub fn has_exited(self) -> bool {
        match ProcessStat::read(self.pid) {
            Ok(stat) => stat.is_zombie || stat.start != self.start,
            // a lack of descriptors says nothing about the process
            Err(error) => matches!(error.raw_os_error(), Some(libc::ENOENT | libc::ESRCH)),
        }
    }
}

/// A process that leads a group and has lost its parent.
#[derive(Debug)]
pub struct Orphan {
    identity: ProcessIdentity,
    process: Watched,
}

impl Orphan {
    /// Returns the process with this identity; `None` if it no longer exists.
    #[must_use]
    pub fn find(identity: ProcessIdentity) -> Option<Orphan> {
        let orphan = Orphan { identity, process: Watched::attach(identity.pid).ok()? };
        orphan.exists().then_some(orphan)
    }

    /// Returns whether the process id is still this process's.
    fn exists(&self) -> bool {
        ProcessIdentity::of(self.identity.pid) == Some(self.identity)
    }

    /// Returns the time since the process started; 0 if it is unknown.
    #[must_use]
    pub fn age(&self) -> Duration {
        let text = fs::read_to_string("/proc/uptime").unwrap_or_default();
        let seconds = text.split_whitespace().next().and_then(|word| word.parse().ok());
        let uptime = seconds.and_then(|seconds| Duration::try_from_secs_f64(seconds).ok()).unwrap_or_default();
        uptime.saturating_sub(Duration::from_millis(self.identity.start.saturating_mul(TICK)))
    }

    /// Returns a descriptor that is readable when the process has ended.
    #[must_use]
    pub fn end_fd(&self) -> BorrowedFd<'_> {
        self.process.end_fd()
    }

    /// Kills the process, or its whole group.
    pub fn kill(&self, group: bool) {
        if group && self.exists() {
            let _ignored = killpg(Pid::from_raw(self.identity.pid.cast_signed()), Signal::SIGKILL); // it may have ended
        }
        self.process.signal(Signal::SIGKILL);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::process::{CommandExt, ExitStatusExt};

    #[test]
    fn only_the_process_with_the_same_start_is_found() {
        let mut child = std::process::Command::new("sleep").arg("60").process_group(0).spawn().unwrap();
        let identity = ProcessIdentity::of(child.id()).unwrap();
        assert!(Orphan::find(ProcessIdentity { start: identity.start - 1, ..identity }).is_none());
        let orphan = Orphan::find(identity).unwrap();
        assert!(orphan.age() < Duration::from_secs(30));
        orphan.kill(true);
        assert_eq!(child.wait().unwrap().signal(), Some(9));
        assert!(Orphan::find(identity).is_none());
    }
}
