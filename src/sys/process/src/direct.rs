//! Starts programs as direct children.
//!
//! A child uses this process's memory until it runs its program, as with vfork(2), so that nothing is copied. posix_spawn(3) does the
//! same, but Debian 12's makes two system calls for each signal.

use crate::executable::{Executable, with_signals_blocked};
use nix::errno::Errno;
use nix::sys::wait::waitpid;
use nix::unistd::Pid;
use std::ffi::{c_int, c_void};
use std::sync::atomic::{AtomicI32, Ordering};

/// Size of the child's stack in 16-byte units. execvpe(3) also keeps a list of the arguments there if the file is a script without a
/// first line.
const STACK: usize = 4096;

/// What the child uses.
struct Launch<'a> {
    executable: &'a Executable,
    /// The child's error, or 0.
    error: AtomicI32,
}

/// Starts a program as a child of this process. Returns its process id once execve(2) has succeeded.
///
/// # Errors
/// The error of a system call, execve(2) included.
pub(crate) fn start(executable: &Executable) -> Result<Pid, Errno> {
    let launch = Launch { executable, error: AtomicI32::new(0) };
    let mut stack = Box::<[u128]>::new_uninit_slice(STACK + executable.argv_len());
    let flags = libc::CLONE_VM | libc::CLONE_VFORK | libc::SIGCHLD;
    let pid = with_signals_blocked(|| {
        let launch = std::ptr::from_ref(&launch).cast_mut().cast::<c_void>();
        // SAFETY: clone(2) with a stack of the child's own, whose end is aligned. This thread waits until the child has exited or run
        // its program, so that the stack and `launch` outlive its use of them.
        Errno::result(unsafe { libc::clone(exec_in_child, stack.as_mut_ptr_range().end.cast(), flags, launch) })
    })?;
    let pid = Pid::from_raw(pid);
    match launch.error.load(Ordering::Relaxed) {
        0 => Ok(pid),
        error => {
            let _ignored = waitpid(pid, None); // it has exited
            Err(Errno::from_raw(error))
        }
    }
}

/// Runs in the child: executes the program. If that fails, stores the errno in the [`Launch`] and exits with 1.
/// Only makes system calls.
extern "C" fn exec_in_child(launch: *mut c_void) -> c_int {
    // SAFETY: `start` passes a launch that outlives the child's use of it
    let launch = unsafe { &*launch.cast::<Launch<'_>>() };
    // SAFETY: the child is new and has one thread, and signals are blocked
    launch.error.store(unsafe { launch.executable.exec() }, Ordering::Relaxed);
    1
}
