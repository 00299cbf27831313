//! A program with everything that it needs, and how a new process becomes it.

use crate::descriptors;
use crate::program::{Input, Program, errno, readable_text};
use nix::errno::Errno;
use nix::fcntl::{FcntlArg, OFlag, fcntl};
use nix::sys::resource::{Resource, rlim_t, setrlimit};
use nix::unistd::pipe2;
use std::collections::BTreeMap;
use std::ffi::{CString, OsStr, OsString, c_char, c_int, c_long};
use std::os::fd::{AsRawFd, FromRawFd, OwnedFd, RawFd};
use std::os::unix::ffi::OsStrExt;
use std::ptr::null;

#[cfg(target_pointer_width = "64")]
use libc::{SYS_setgid, SYS_setgroups, SYS_setuid};
#[cfg(target_pointer_width = "32")]
use libc::{SYS_setgid32 as SYS_setgid, SYS_setgroups32 as SYS_setgroups, SYS_setuid32 as SYS_setuid};

/// Environment variables by name.
pub(crate) type Variables = BTreeMap<OsString, OsString>;

/// Strings as execve(2) requires them: pointers, and a null at the end.
///
/// They share one buffer. Freeing each on its own would write all over the heap, and after a fork each page costs a fault and a copy.
struct Strings {
    pointers: Vec<*const c_char>,
    _buffer: Vec<u8>,
}

impl Strings {
    /// Joins the parts of each string, and converts it for C. `EINVAL` if one contains a NUL.
    fn new<const N: usize>(strings: &[[&[u8]; N]]) -> Result<Strings, Errno> {
        let parts = strings.as_flattened();
        if parts.iter().any(|part| part.contains(&0)) {
            return Err(Errno::EINVAL);
        }

        let text_length: usize = parts.iter().map(|part| part.len()).sum();
        let mut buffer = Vec::with_capacity(text_length + strings.len());
        let mut offsets = Vec::with_capacity(strings.len());
        for string in strings {
            offsets.push(buffer.len());
            for part in string {
                buffer.extend_from_slice(part);
            }
            buffer.push(0);
        }

        let pointers = offsets.into_iter().map(|offset| buffer[offset..].as_ptr().cast()).chain([null()]).collect();
        Ok(Strings { pointers, _buffer: buffer })
    }
}

/// A program that new processes run without allocating memory or taking locks.
pub(crate) struct Executable {
    path: CString,
    arguments: Strings,
    environment: Strings,
    user: Option<(u32, u32)>,
    /// The soft and hard limit for open files. `None` keeps the parent's.
    file_limits: Option<(rlim_t, rlim_t)>,
    /// Standard input, output and error. `None` keeps the parent's.
    streams: [Option<OwnedFd>; 3],
}

/// Returns the `inherited` variables with a program's changes, sorted by name.
fn environment(inherited: &Variables, changes: &[(&OsStr, Option<&OsStr>)]) -> Result<Strings, Errno> {
    let mut variables: BTreeMap<&OsStr, &OsStr> = inherited.iter().map(|(name, value)| (&**name, &**value)).collect();
    for &(name, value) in changes {
        match value {
            Some(value) => variables.insert(name, value),
            None => variables.remove(name),
        };
    }

    let assignments: Vec<_> = variables.iter().map(|(name, value)| [name.as_bytes(), b"=", value.as_bytes()]).collect();
    Strings::new(&assignments)
}

/// Moves a descriptor to a number above 2, because the standard streams replace the first three.
fn above_streams(fd: OwnedFd) -> Result<OwnedFd, Errno> {
    if fd.as_raw_fd() > libc::STDERR_FILENO {
        return Ok(fd);
    }
    let moved = fcntl(&fd, FcntlArg::F_DUPFD_CLOEXEC(libc::STDERR_FILENO + 1))?;
    // SAFETY: a descriptor that fcntl(2) just made, and that has no other owner
    Ok(unsafe { OwnedFd::from_raw_fd(moved) })
}

/// Creates a pipe, with its read end first. Both ends are close-on-exec and have numbers above 2.
pub(crate) fn pipe() -> Result<(OwnedFd, OwnedFd), Errno> {
    let (reader, writer) = pipe2(OFlag::O_CLOEXEC)?;
    Ok((above_streams(reader)?, above_streams(writer)?))
}

/// Reads one number from a new process. Returns `None` at the end of the pipe, and also after an error or a short read.
pub(crate) fn read_number(pipe: &OwnedFd) -> Option<i32> {
    let mut number = [0; 4];
    loop {
        match nix::unistd::read(pipe, &mut number) {
            Err(Errno::EINTR) => {}
            read => return (read == Ok(number.len())).then(|| i32::from_ne_bytes(number)),
        }
    }
}

/// Writes numbers to a pipe, which has room for them.
pub(crate) fn write_numbers<const N: usize>(pipe: RawFd, numbers: [c_int; N]) {
    // SAFETY: write(2) reads the array, which outlives the call
    let _ignored = unsafe { libc::write(pipe, numbers.as_ptr().cast(), size_of_val(&numbers)) }; // the reader may be gone
}

impl Executable {
    /// Prepares a program, whose environment changes the `inherited` one. Also returns the pipes from which its output and its
    /// errors can be read.
    ///
    /// # Errors
    /// A text contains a NUL, or there are no descriptors left.
    pub(crate) fn new(
        program: Program<'_>,
        inherited: &Variables,
        file_limits: Option<(rlim_t, rlim_t)>,
    ) -> Result<(Executable, [OwnedFd; 2]), Errno> {
        let ((out, out_writer), (err, err_writer)) = (pipe()?, pipe()?);
        let input = match program.input {
            Input::Nothing => Some(std::fs::File::open("/dev/null").map_err(|error| errno(&error))?.into()),
            Input::Inherit => None,
            Input::Text(text) => Some(readable_text(text).map_err(|error| errno(&error))?),
        };
        let path = program.path.as_os_str().as_bytes();
        let arguments = [path].into_iter().chain(program.arguments.iter().map(|argument| argument.as_bytes()));
        let arguments: Vec<_> = arguments.map(|argument| [argument]).collect();
        let executable = Executable {
            path: CString::new(path).map_err(|_| Errno::EINVAL)?,
            arguments: Strings::new(&arguments)?,
            environment: environment(inherited, program.environment)?,
            // As upstream does, stay root if that is the user. A user namespace would refuse to set the groups.
            user: program.user.filter(|ids| *ids != (0, 0)),
            file_limits,
            streams: [input.map(above_streams).transpose()?, Some(out_writer), Some(err_writer)],
        };
        Ok((executable, [out, err]))
    }

    /// Drops the inherited priority and runs the program. After an error, writes the errno to the pipe `failure` and exits.
    ///
    /// # Safety
    /// As for [`Executable::exec`].
    pub(crate) unsafe fn exec_or_report(&self, failure: RawFd) -> ! {
        // SAFETY: system calls that take plain integers or structures that outlive them, and the caller's contract
        unsafe {
            // Without permission to change these, the program keeps them, as in the reference.
            if libc::sched_getscheduler(0) != libc::SCHED_OTHER {
                let none: libc::sched_param = std::mem::zeroed();
                libc::sched_setscheduler(0, libc::SCHED_OTHER, &none);
            }
            libc::setpriority(libc::PRIO_PROCESS, 0, 0);

            write_numbers(failure, [self.exec(failure)]);
            libc::_exit(1)
        }
    }

    /// Replaces this process with the program, using its streams and user, in a new process group. Unblocks all
    /// signals; ignored ones stay ignored, except SIGPIPE. Returns an errno if that fails; of the other descriptors, only `kept` is
    /// still open then.
    ///
    /// # Safety
    /// The process is new, has one thread and a table of signal handlers of its own, and all signals are blocked.
    unsafe fn exec(&self, kept: RawFd) -> c_int {
        // SAFETY: system calls that take plain integers or structures that outlive them. Users and groups are set without the C
        // library, which would look for other threads. execvpe(3) gets strings that end with NUL and lists that end with null, and
        // uses no memory but the stack.
        unsafe {
            libc::setpgid(0, 0);
            for (stream, fd) in self.streams.iter().enumerate() {
                if let Some(fd) = fd
                    && libc::dup2(fd.as_raw_fd(), stream as c_int) < 0
                {
                    return *libc::__errno_location();
                }
            }

            // Close-on-exec is too late: a child that waits for its disk would keep the socket of a dead daemon from the next one.
            descriptors::close_from(libc::STDERR_FILENO + 1, kept);
            if let Some((soft, hard)) = self.file_limits {
                let _ignored = setrlimit(Resource::RLIMIT_NOFILE, soft, hard); // an administrator may have lowered them since
            }

            if let Some((user, group)) = self.user
                && (libc::syscall(SYS_setgroups, 0, null::<libc::gid_t>()) < 0
                    || libc::syscall(SYS_setgid, group) < 0
                    || libc::syscall(SYS_setuid, user) < 0)
            {
                return *libc::__errno_location();
            }
            // the parent's handlers would run here once signals are no longer blocked
            for signal in 1..32 {
                let mut action: libc::sigaction = std::mem::zeroed();
                libc::sigaction(signal, std::ptr::null(), &mut action);
                if action.sa_sigaction != libc::SIG_DFL && action.sa_sigaction != libc::SIG_IGN {
                    libc::signal(signal, libc::SIG_DFL);
                }
            }
            libc::signal(libc::SIGPIPE, libc::SIG_DFL);
            let mut none: libc::sigset_t = std::mem::zeroed();
            libc::sigemptyset(&mut none);
            libc::pthread_sigmask(libc::SIG_SETMASK, &none, std::ptr::null_mut());
            libc::execvpe(self.path.as_ptr(), self.arguments.pointers.as_ptr(), self.environment.pointers.as_ptr());
            *libc::__errno_location()
        }
    }
}

/// Copies this process with its calling thread only. The copy sends `exit_signal` when it ends, unless that is 0. Returns 0 in the
/// copy, the copy's id here, and -1 after an error.
///
/// Unlike fork(3), this does not prepare the C library for use in the copy, which would cost about 20 page faults.
///
/// # Safety
/// The copy only makes system calls until it exits or becomes another program.
pub(crate) unsafe fn copy_process(exit_signal: c_int) -> c_long {
    const SAME_STACK: c_long = 0;

    // The other arguments are 0, so that their order, which differs between more architectures, does not matter.
    let flags = c_long::from(exit_signal);
    let [first, second] = if cfg!(target_arch = "s390x") { [SAME_STACK, flags] } else { [flags, SAME_STACK] };

    // SAFETY: clone(2) without CLONE_VM copies the memory; the copy keeps to this function's contract
    unsafe { libc::syscall(libc::SYS_clone, first, second, 0, 0, 0) }
}

/// Calls a function while all signals are blocked in this thread. New processes inherit that, so that none of this process's handlers
/// runs in them.
pub(crate) fn with_signals_blocked<T>(call: impl FnOnce() -> T) -> T {
    // SAFETY: plain structures that the calls fill
    let (mut all, mut before): (libc::sigset_t, libc::sigset_t) = unsafe { std::mem::zeroed() };
    // SAFETY: sigfillset(3) and pthread_sigmask(3) get structures that outlive the calls
    unsafe {
        libc::sigfillset(&mut all);
        libc::pthread_sigmask(libc::SIG_SETMASK, &all, &mut before);
    }
    let result = call();
    // SAFETY: the mask that was read above
    unsafe { libc::pthread_sigmask(libc::SIG_SETMASK, &before, std::ptr::null_mut()) };
    result
}
