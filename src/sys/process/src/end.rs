//! Descriptors that become readable when a process exits.
//!
//! That is a pidfd if possible. pidfd_open(2) needs Linux 5.3, and the seccomp filters of containers may refuse it. The fallback is a
//! socket that a thread shuts down. Libraries never start such a thread, because their [waiter](crate::guest) reports the exit.

use crate::executable::with_signals_blocked;
use crate::program::errno;
use crate::{Exit, ProcessIdentity};
use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, poll};
use nix::unistd::Pid;
use std::ffi::c_int;
use std::net::Shutdown;
use std::os::fd::{AsFd, FromRawFd, OwnedFd};
use std::os::unix::net::UnixStream;

/// Milliseconds between the fallback's checks of a process that is not a child.
const CHECK_INTERVAL: u8 = 50;
/// Stack size of the fallback's threads, in bytes.
const STACK: usize = 128 << 10;

/// Returns the descriptor for a child that was not reaped yet.
pub(crate) fn watch_child(pid: Pid) -> Result<OwnedFd, Errno> {
    // `WNOWAIT` leaves the exit status to `reap`
    open_pidfd(pid).or_else(|_| report_after(move |_| _ = wait(pid, libc::WNOWAIT)))
}

/// Returns the descriptor for any process, or `ESRCH`. The fallback needs the process's identity.
pub(crate) fn watch_other(pid: Pid, identity: Option<ProcessIdentity>) -> Result<OwnedFd, Errno> {
    // EINVAL and ENOENT: the id is that of a thread
    if let result @ (Ok(_) | Err(Errno::ESRCH | Errno::EINVAL | Errno::ENOENT)) = open_pidfd(pid) {
        return result;
    }

    let identity = identity.ok_or(Errno::ESRCH)?;
    if identity.has_exited() {
        // callers check the descriptor at once, and a thread might be too late for that
        return Err(Errno::ESRCH);
    }
    report_after(move |socket| {
        let mut is_dropped = false;
        while !is_dropped && !identity.has_exited() {
            is_dropped = poll(&mut [PollFd::new(socket.as_fd(), PollFlags::POLLIN)], CHECK_INTERVAL) == Ok(1);
        }
    })
}

/// Reaps a child that has exited and returns how; `None` while it runs. Its process id is free afterwards.
pub(crate) fn reap(pid: Pid) -> Result<Option<Exit>, Errno> {
    wait(pid, libc::WNOHANG)
}

/// Calls waitid(2) for a child's exit. nix's wrapper loses the status if a real-time signal has killed the child.
fn wait(pid: Pid, flags: c_int) -> Result<Option<Exit>, Errno> {
    // SAFETY: a plain structure for which all zeros is a value
    let mut info: libc::siginfo_t = unsafe { std::mem::zeroed() };
    // SAFETY: waitid(2) fills the structure, which outlives the call
    while unsafe { libc::waitid(libc::P_PID, pid.as_raw().cast_unsigned(), &mut info, libc::WEXITED | flags) } < 0 {
        if Errno::last() != Errno::EINTR {
            return Err(Errno::last());
        }
    }

    // SAFETY: waitid(2) sets the fields for SIGCHLD, or leaves them 0
    let status = unsafe { info.si_status() };
    Ok(match info.si_code {
        libc::CLD_EXITED => Some(Exit::Code(status)),
        libc::CLD_KILLED | libc::CLD_DUMPED => Some(Exit::Signal(status)),
        _ => None,
    })
}

/// Returns a pidfd for the process that has this id now.
fn open_pidfd(pid: Pid) -> Result<OwnedFd, Errno> {
    // SAFETY: pidfd_open(2) takes plain integers.
    let fd = Errno::result(unsafe { libc::syscall(libc::SYS_pidfd_open, pid.as_raw(), 0) })?;
    let fd = i32::try_from(fd).map_err(|_| Errno::EBADF)?;
    // SAFETY: a descriptor that pidfd_open(2) just made, close-on-exec, and that has no other owner.
    Ok(unsafe { OwnedFd::from_raw_fd(fd) })
}

/// Runs `wait` in a new thread, and returns a socket that is readable from its return on. `wait` gets the socket's other end.
fn report_after(wait: impl FnOnce(&UnixStream) + Send + 'static) -> Result<OwnedFd, Errno> {
    let (reader, writer) = UnixStream::pair().map_err(|error| errno(&error))?;
    let report = move || {
        wait(&writer);
        // closing is not enough while a new child still has a copy
        let _ignored = writer.shutdown(Shutdown::Write);
    };

    // the thread must not take signals that the program reads from a signalfd
    let thread = std::thread::Builder::new().name("exit-watch".to_owned()).stack_size(STACK);
    with_signals_blocked(|| thread.spawn(report)).map_err(|error| errno(&error))?;
    Ok(reader.into())
}
