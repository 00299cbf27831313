//! A child process, and how it is started.

use crate::capture::{Capture, OUTPUT_MAX};
use crate::executable::{Executable, Variables, read_number};
use crate::program::{Exit, Program};
use crate::{direct, end, guest};
use core_types::text::from_vec;
use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::resource::{Resource, getrlimit, rlim_t, setrlimit};
use nix::sys::signal::{SigHandler, Signal, kill, killpg};
use nix::sys::wait::waitpid;
use nix::unistd::Pid;
use std::ffi::OsStr;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The reason why a child was not started.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SpawnError {
    /// The file can't be examined.
    StatFailed(Errno),
    /// The system has no room for another process, or no descriptors for its pipes.
    NoProcess(Errno),
    /// The file can't be run.
    NotRun(Errno),
}

/// One of a child's output streams.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stream {
    /// Standard output.
    Out,
    /// Standard error.
    Err,
}

/// Starts children that inherit neither descriptors nor priority.
#[derive(Debug)]
pub struct Spawner {
    /// The limits for open files with which a daemon was started.
    file_limits: Option<(rlim_t, rlim_t)>,
    /// The environment of a daemon's children. A library reads its process's for each child.
    environment: Variables,
    /// Whether the process belongs to a program that uses Systole's library: see [`crate::guest`].
    guest: bool,
    output_max: usize,
}

impl Spawner {
    /// Creates a daemon's spawner. All children get the current environment with these `changes` (`None` removes a variable).
    /// SIGCHLD gets its default action: if it is ignored, the kernel discards exit statuses.
    pub fn new(changes: Vec<(String, Option<String>)>) -> Result<Spawner, Errno> {
        // SAFETY: no handler is installed, and the process is this program's own
        unsafe { nix::sys::signal::signal(Signal::SIGCHLD, SigHandler::SigDfl) }?;

        // A child takes four descriptors here and two in the reference, so the usual soft limit would allow fewer agents.
        let (soft, hard) = getrlimit(Resource::RLIMIT_NOFILE)?;
        let file_limits = setrlimit(Resource::RLIMIT_NOFILE, hard, hard).ok().map(|()| (soft, hard));

        let mut environment: Variables = std::env::vars_os().collect();
        for (name, value) in changes {
            match value {
                Some(value) => environment.insert(name.into(), value.into()),
                None => environment.remove(OsStr::new(&name)),
            };
        }

        Ok(Spawner { file_limits, environment, guest: false, output_max: OUTPUT_MAX })
    }

    /// Creates a spawner for a library, which must not change its process. That may wait for any child or ignore SIGCHLD.
    /// `output_max` is the number of bytes that are kept from the end of each stream.
    #[must_use]
    pub fn for_library(output_max: usize) -> Spawner {
        Spawner { file_limits: None, environment: Variables::new(), guest: true, output_max }
    }

    /// Starts a child. A daemon does not wait for its program to load: see [`Child::start_error`].
    ///
    /// # Errors
    /// The child was not started.
    pub fn spawn(&self, program: Program<'_>) -> Result<Child, SpawnError> {
        nix::sys::stat::stat(program.path).map_err(SpawnError::StatFailed)?;
        if self.guest {
            let started = guest::start(program).map_err(to_spawn_error)?;
            return Child::from_waiter(started, self.output_max).map_err(SpawnError::NoProcess);
        }
        let (executable, streams) =
            Executable::new(program, &self.environment, self.file_limits).map_err(to_spawn_error)?;
        let (pid, failure) = direct::start(&executable).map_err(to_spawn_error)?;
        drop(executable); // the child alone keeps the other ends of its streams
        let child = end::watch_child(pid)
            .and_then(|end| Child::new(pid, end, Parent::Caller { failure }, streams, self.output_max));
        child.map_err(|error| {
            let _ignored = killpg(pid, Signal::SIGKILL); // it may have ended
            let _ignored = waitpid(pid, None); // the first error is returned
            SpawnError::NoProcess(error)
        })
    }
}

/// Converts the errno of a failed start: a lack of processes, memory or descriptors is [`SpawnError::NoProcess`].
fn to_spawn_error(errno: Errno) -> SpawnError {
    match errno {
        // errors of fork(2) and pipe(2), and rarely of execve(2)
        Errno::EAGAIN | Errno::ENOMEM | Errno::EMFILE | Errno::ENFILE => SpawnError::NoProcess(errno),
        errno => SpawnError::NotRun(errno),
    }
}

/// The process that reaps a child.
#[derive(Debug)]
enum Parent {
    /// This process. `failure` gets the errno if the program cannot run.
    Caller { failure: OwnedFd },
    /// The waiter of a library's spawner. `None` once it was reaped itself.
    Waiter(Option<Pid>),
}

/// A child process, until it was waited for.
#[derive(Debug)]
pub struct Child {
    pid: Pid,
    /// Readable when the child has ended. With a waiter, it is the pipe for its report.
    end: Arc<OwnedFd>,
    parent: Parent,
    out: Capture,
    err: Capture,
    exit: Option<Exit>,
}

impl Child {
    /// Captures the standard output and error of a child that was not waited for.
    fn new(
        pid: Pid,
        end: OwnedFd,
        parent: Parent,
        [out, err]: [OwnedFd; 2],
        output_max: usize,
    ) -> Result<Child, Errno> {
        let (out, err) = (Capture::new(out, output_max)?, Capture::new(err, output_max)?);
        Ok(Child { pid, end: Arc::new(end), parent, out, err, exit: None })
    }

    /// Creates a child for a program that a waiter has started (see [`guest`]). After an error, kills the program's
    /// group and reaps the waiter.
    fn from_waiter(started: guest::Started, output_max: usize) -> Result<Child, Errno> {
        let guest::Started { waiter, pid, report, streams } = started;
        Child::new(pid, report, Parent::Waiter(Some(waiter)), streams, output_max).inspect_err(|_| {
            let _ignored = killpg(pid, Signal::SIGKILL); // it may have ended
            guest::reap_waiter(waiter);
        })
    }

    /// Returns the process id.
    #[must_use]
    pub fn pid(&self) -> u32 {
        self.pid.as_raw().cast_unsigned()
    }

    /// Returns a descriptor that is readable when the child has ended.
    #[must_use]
    pub fn end_fd(&self) -> BorrowedFd<'_> {
        self.end.as_fd()
    }

    /// Returns the descriptors for the child's end and for its two streams, so that an event loop needs no duplicates.
    #[must_use]
    pub fn shared_fds(&self) -> (Arc<OwnedFd>, [Option<Arc<OwnedFd>>; 2]) {
        (self.end.clone(), [&self.out, &self.err].map(Capture::shared_fd))
    }

    /// Takes the reason why a daemon's child has ended without running its program.
    pub fn start_error(&mut self) -> Option<SpawnError> {
        let Parent::Caller { failure } = &self.parent else { return None };
        read_number(failure).map(|errno| to_spawn_error(Errno::from_raw(errno)))
    }

    /// Returns the pipe and the captured output of a stream.
    fn capture(&mut self, stream: Stream) -> &mut Capture {
        match stream {
            Stream::Out => &mut self.out,
            Stream::Err => &mut self.err,
        }
    }

    /// Returns a descriptor that is readable when the child has printed something. `None` once the stream is closed.
    pub fn stream(&mut self, stream: Stream) -> Option<BorrowedFd<'_>> {
        self.capture(stream).fd()
    }

    /// Reads available output. Returns whether there may be more.
    pub fn read(&mut self, stream: Stream) -> bool {
        self.capture(stream).read()
    }

    /// Closes a stream and returns its output without NULs, with stand-ins for bytes that are not UTF-8. What other
    /// processes still print there is lost.
    pub fn output(&mut self, stream: Stream) -> String {
        from_vec(self.output_bytes(stream))
    }

    /// Closes a stream and returns its output without NULs. What other processes still print there is lost.
    pub fn output_bytes(&mut self, stream: Stream) -> Vec<u8> {
        self.capture(stream).take_output()
    }

    /// Waits for the child's end and reads its output meanwhile. Returns `None` if `limit` passes first.
    pub fn wait(&mut self, limit: Option<Duration>) -> Result<Option<Exit>, Errno> {
        let until = limit.map(|limit| Instant::now() + limit);
        loop {
            let left = until.map(|until| until.saturating_duration_since(Instant::now()));
            self.wait_for_event(left)?;
            for stream in [Stream::Out, Stream::Err] {
                self.read(stream);
            }
            let exit = self.try_wait()?;
            if exit.is_some() || left.is_some_and(|left| left.is_zero()) {
                return Ok(exit);
            }
        }
    }

    /// Waits until the child has printed something or ended, or `left` has passed.
    fn wait_for_event(&self, left: Option<Duration>) -> Result<(), Errno> {
        let streams = [&self.out, &self.err].into_iter().filter_map(Capture::fd);
        let watched = streams.chain([self.end_fd()]);
        let mut watched: Vec<PollFd<'_>> = watched.map(|fd| PollFd::new(fd, PollFlags::POLLIN)).collect();
        // rounded up, so that the last fraction of a millisecond is not spent polling
        let left = left.map(|left| left.as_micros().div_ceil(1000).try_into().unwrap_or(i32::MAX));
        let left = left.map_or(PollTimeout::NONE, |left| PollTimeout::try_from(left).unwrap_or(PollTimeout::MAX));
        match poll(&mut watched, left) {
            Ok(_) | Err(Errno::EINTR) => Ok(()),
            Err(errno) => Err(errno),
        }
    }

    /// Reaps the child if it has ended and returns how; `None` while it runs. Later calls return the same end.
    pub fn try_wait(&mut self) -> Result<Option<Exit>, Errno> {
        if self.exit.is_some() {
            return Ok(self.exit);
        }
        if let Parent::Waiter(waiter) = &mut self.parent {
            let reported = guest::read_report(&self.end);
            if reported != Ok(None)
                && let Some(waiter) = waiter.take()
            {
                // the waiter exits after its report
                guest::reap_waiter(waiter);
            }
            self.exit = reported?;
        } else {
            self.exit = end::reap(self.pid)?;
        }
        Ok(self.exit)
    }

    /// Kills the child, or its whole group. Does nothing once it was waited for: another process may have its id.
    pub fn kill(&self, group: bool) {
        if self.exit.is_none() && !self.is_reported() {
            let _ignored = if group { killpg(self.pid, Signal::SIGKILL) } else { kill(self.pid, Signal::SIGKILL) };
        }
    }

    /// Returns whether a waiter has reported the end. Another process may then have the child's id.
    fn is_reported(&self) -> bool {
        matches!(self.parent, Parent::Waiter(_))
            && poll(&mut [PollFd::new(self.end.as_fd(), PollFlags::POLLIN)], PollTimeout::ZERO) != Ok(0)
    }

    /// Kills the child with its group and waits for its end.
    pub fn kill_and_reap(mut self) {
        self.kill(true);
        let _ignored = self.wait(None); // nothing can be done about it
    }
}
