//! Starts programs as direct children.
//!
//! execve(2) can wait for a stalled disk, and a daemon must go on meanwhile. That rules out vfork(2) and posix_spawn(3).

use crate::executable::{Executable, copy_process, pipe, with_signals_blocked};
use nix::errno::Errno;
use nix::fcntl::{FcntlArg, OFlag, fcntl};
use nix::unistd::{Pid, setpgid};
use std::os::fd::{AsRawFd, OwnedFd};

/// Starts a program as a child of this process. Returns its process id, and a pipe that gets the errno if it cannot run.
///
/// # Errors
/// No process could be created.
pub(crate) fn start(executable: &Executable) -> Result<(Pid, OwnedFd), Errno> {
    let (failure, failure_writer) = pipe()?;
    fcntl(&failure, FcntlArg::F_SETFL(OFlag::O_NONBLOCK))?;

    // SAFETY: the child only makes system calls. It is new and has one thread, and signals are blocked.
    let pid = with_signals_blocked(|| unsafe {
        match Errno::result(copy_process(libc::SIGCHLD))? {
            0 => executable.exec_or_report(failure_writer.as_raw_fd()),
            child => Ok::<_, Errno>(Pid::from_raw(child as libc::pid_t)),
        }
    })?;

    // The caller may kill the group before the child has run at all. If this fails, the child was first.
    let _ignored = setpgid(pid, pid);
    Ok((pid, failure))
}
