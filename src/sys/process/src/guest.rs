//! Starts programs for a library, whose process decides what happens to its children.
//!
//! Such a process may wait for any child, or ignore SIGCHLD: then the exit status of a direct child is lost. Therefore a
//! process in between, the waiter, starts the program, waits for it and reports how it ended. The waiter is a copy of the
//! library's process that sends no SIGCHLD and that waitpid(2) without `__WALL` does not see.

use crate::descriptors;
use crate::executable::{Executable, copy_process, pipe, read_number, with_signals_blocked, write_numbers};
use crate::program::{Exit, Program};
use nix::errno::Errno;
use nix::fcntl::{FcntlArg, OFlag, fcntl};
use nix::unistd::Pid;
use std::ffi::c_int;
use std::os::fd::{AsRawFd, OwnedFd, RawFd};

/// The waiter's name in the process list, with its NUL.
const NAME: &[u8; 13] = b"agent-waiter\0";

/// The exit signal of processes that end unnoticed.
const NO_SIGNAL: c_int = 0;

/// A running program with its waiter and pipes.
pub(crate) struct Started {
    /// The waiter, which is this process's child.
    pub(crate) waiter: Pid,
    /// The program. It leads a process group.
    pub(crate) pid: Pid,
    /// Readable when the program has ended: see [`read_report`].
    pub(crate) report: OwnedFd,
    /// The program's standard output and error.
    pub(crate) streams: [OwnedFd; 2],
}

/// What the two new processes use.
struct Prepared {
    executable: Executable,
    /// The pipe for the program's id, and then for how it ended.
    report: RawFd,
    /// The pipe for the error if the program can't be started. Closed on exec.
    failure: RawFd,
}

/// Starts a program through a waiter. Returns once execve(2) has succeeded.
///
/// # Errors
/// The error of a system call, execve(2) included.
pub(crate) fn start(program: Program<'_>) -> Result<Started, Errno> {
    let ((report, report_writer), (failure, failure_writer)) = (pipe()?, pipe()?);
    let (executable, streams) = Executable::new(program, &std::env::vars_os().collect(), None)?;
    let prepared = Prepared { executable, report: report_writer.as_raw_fd(), failure: failure_writer.as_raw_fd() };
    let waiter = start_waiter(&prepared)?;
    drop((prepared, report_writer, failure_writer));
    let error = read_number(&failure);
    let pid = if error.is_none() { read_number(&report) } else { None };
    let Some(pid) = pid else {
        reap_waiter(waiter);
        return Err(error.map_or(Errno::ECHILD, Errno::from_raw));
    };
    fcntl(&report, FcntlArg::F_SETFL(OFlag::O_NONBLOCK))?;
    Ok(Started { waiter, pid: Pid::from_raw(pid), report, streams })
}

/// Reads how the program ended. Returns `None` while it runs, and `ECHILD` if the waiter was killed.
pub(crate) fn read_report(report: &OwnedFd) -> Result<Option<Exit>, Errno> {
    let mut bytes = [0; 8];
    match nix::unistd::read(report, &mut bytes) {
        Ok(8) => {
            let [code, status] = [0, 4].map(|at| i32::from_ne_bytes([0, 1, 2, 3].map(|byte| bytes[at + byte])));
            Ok(Some(if code == libc::CLD_EXITED { Exit::Code(status) } else { Exit::Signal(status) }))
        }
        Err(Errno::EAGAIN | Errno::EINTR) => Ok(None),
        _ => Err(Errno::ECHILD),
    }
}

/// Waits for a waiter that is about to exit. `__WCLONE` never selects one of the program's ordinary children.
pub(crate) fn reap_waiter(waiter: Pid) {
    // SAFETY: waitpid(2) takes plain integers and, here, no place for a status
    while unsafe { libc::waitpid(waiter.as_raw(), std::ptr::null_mut(), libc::__WCLONE) } == -1
        && Errno::last() == Errno::EINTR
    {}
}

/// Forks the waiter with all signals blocked, and returns its process id. The waiter starts the program.
fn start_waiter(prepared: &Prepared) -> Result<Pid, Errno> {
    let copied = with_signals_blocked(|| {
        // SAFETY: the copy runs `wait_for_program` only, which makes system calls and exits
        let copied = unsafe { copy_process(NO_SIGNAL) };
        if copied == 0 {
            wait_for_program(prepared);
        }
        Errno::result(copied)
    });
    Ok(Pid::from_raw(copied? as i32))
}

/// Runs in the waiter: forks the program, writes its id and later how it ended to the report pipe, and exits. Only
/// makes system calls.
fn wait_for_program(prepared: &Prepared) -> ! {
    // SAFETY: system calls that take plain integers, texts that end with NUL, or structures that outlive them; the second
    // copy becomes the program or exits
    unsafe {
        // otherwise the kernel would reap the program where this process ignores SIGCHLD
        libc::signal(libc::SIGCHLD, libc::SIG_DFL);
        let program = copy_process(NO_SIGNAL);
        if program == 0 {
            prepared.executable.exec_or_report(prepared.failure);
        }
        if program < 0 {
            write_numbers(prepared.failure, [*libc::__errno_location()]);
            libc::_exit(1);
        }
        let program = program as libc::pid_t;
        // Other processes may wait until these descriptors are closed.
        descriptors::close_from(0, prepared.report);
        libc::prctl(libc::PR_SET_NAME, NAME.as_ptr());
        write_numbers(prepared.report, [program]);
        let mut ended: libc::siginfo_t = std::mem::zeroed();
        let flags = libc::WEXITED | libc::__WALL;
        while libc::waitid(libc::P_PID, program as libc::id_t, &mut ended, flags | libc::WNOWAIT) == -1
            && *libc::__errno_location() == libc::EINTR
        {}
        // Another process can get the program's id only after its end was reported.
        write_numbers(prepared.report, [ended.si_code, ended.si_status()]);
        libc::waitid(libc::P_PID, program as libc::id_t, &mut ended, flags);
        libc::_exit(0)
    }
}
