//! The parent, which supervises the child.

use crate::keys::{Keys, ProcessState};
use crate::pipes::{self, Child, Command};
use crate::quorum::Quorum;
use crate::state::{Policy, Recovery, Status, check_live, lock_data, state, take_quorum, take_turn};
use core_types::CsError;
use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::wait::{WaitStatus, waitpid};
use nix::unistd::{ForkResult, Pid};
use std::ffi::c_int;
use std::mem::ManuallyDrop;
use std::os::fd::AsFd;
use std::sync::Arc;

/// The reason for the end of a child's supervision.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum End {
    /// The child failed while the supervision was started.
    Failure,
    /// The child ended while the supervision was stopped.
    Quit,
    /// The child can't be supervised any more.
    Error,
}

/// Forks. The child returns with its instance number, and after a recovery each new child does. The parent stays, and returns
/// only after an error.
pub(crate) fn register() -> Result<u32, CsError> {
    let policy = {
        let state = state();
        if state.status != Status::Initialized {
            return Err(CsError::BadHandle);
        }
        state.policy
    };
    let interval = state().interval;
    let keys = if policy.cmap { Some(Keys::register(policy.recovery, interval)?) } else { None };
    // A child must not close what it shares with its parent, so its copies of the connections are never dropped.
    let connections = ManuallyDrop::new(Connections { keys, quorum: take_quorum() });
    match supervise_children(&connections, policy) {
        Ok(instance) => Ok(instance),
        Err(error) => {
            drop(ManuallyDrop::into_inner(connections));
            Err(error)
        }
    }
}

/// The parent's connections to the daemon. The policy determines which ones exist.
struct Connections {
    keys: Option<Keys>,
    quorum: Option<Quorum>,
}

/// Forks a child, supervises it until it ends, and repeats this as the recovery policy demands. Returns the instance
/// number in each child. The parent exits with the last child's exit code, or returns an error.
fn supervise_children(connections: &Connections, policy: Policy) -> Result<u32, CsError> {
    loop {
        let (parent, child) = pipes::create_pipes()?;
        connections.set_state(ProcessState::Stopped)?;
        let forked = fork(parent)?;
        let pid = match forked {
            Forked::Child(instance) => return Ok(instance),
            Forked::Parent(pid) => pid,
        };
        let mut supervisor =
            Supervisor { child, pid, connections, is_started: false, is_warned: false, recovery: policy.recovery };
        let end = supervisor.supervise();
        let recovery = supervisor.recovery;
        drop(supervisor);
        if end == End::Error {
            return Err(CsError::Library);
        }
        let code = wait_for_exit(pid);
        if end == End::Quit || recovery == Recovery::Quit {
            connections.publish_end(end);
            std::process::exit(code);
        }
    }
}

impl Connections {
    /// Writes the process's state to the map. Does nothing without the cmap policy.
    fn set_state(&self, state: ProcessState) -> Result<(), CsError> {
        self.keys.as_ref().map_or(Ok(()), |keys| keys.set_state(state))
    }

    /// Updates the map before the parent exits: sets the state `failed` after a failure, and otherwise removes the
    /// keys.
    fn publish_end(&self, end: End) {
        if let Some(keys) = &self.keys {
            match end {
                End::Failure => {
                    let _ignored = keys.set_state(ProcessState::Failed); // the parent is about to exit
                }
                End::Quit | End::Error => keys.remove(),
            }
        }
    }
}

/// The result of [`fork`]: the instance number in the child, or the child's process id in the parent.
enum Forked {
    Child(u32),
    Parent(Pid),
}

/// Forks while this thread holds all of the library's locks, so that the child can use them.
fn fork(parent: pipes::Parent) -> Result<Forked, CsError> {
    let _turn = take_turn();
    let _lock = lock_data();
    let mut state = state();
    // SAFETY: the caller of sam_register requested a fork; the child continues this thread. Of what other threads may have locked
    // it only uses this library's locks, which this thread holds
    match unsafe { nix::unistd::fork() }.map_err(|_| CsError::Library)? {
        ForkResult::Parent { child } => {
            state.instance += 1;
            Ok(Forked::Parent(child))
        }
        ForkResult::Child => {
            state.instance += 1;
            state.parent = Some(Arc::new(parent));
            state.status = Status::Registered;
            Ok(Forked::Child(state.instance))
        }
    }
}

/// Waits for a child and returns its exit code, or 0 if a signal ended it, as in the reference.
fn wait_for_exit(pid: Pid) -> c_int {
    loop {
        match waitpid(pid, None) {
            Ok(WaitStatus::Exited(_, code)) => return code,
            Err(Errno::EINTR) => {}
            _ => return 0,
        }
    }
}

/// The supervision of one child.
struct Supervisor<'a> {
    child: Child,
    pid: Pid,
    connections: &'a Connections,
    is_started: bool,
    /// Whether the child got the warning signal.
    is_warned: bool,
    recovery: Recovery,
}

impl Supervisor<'_> {
    /// Handles commands, quorum events and missed health checks until the child ends or the supervision fails.
    fn supervise(&mut self) -> End {
        loop {
            let events = match self.wait_for_events() {
                Ok(events) => events,
                Err(Errno::EINTR) => continue,
                Err(_) => return End::Error,
            };
            let end = match events {
                Events { child: false, quorum: false } => self.warn_or_kill(),
                Events { child: true, .. } => self.handle_command(),
                _ => None,
            };
            let end = end.or_else(|| if events.quorum { self.handle_quorum_event() } else { None });
            if let Some(end) = end {
                return end;
            }
        }
    }

    /// Waits for a command of the child or a quorum event. While the supervision is started, times out after the health
    /// check interval, if there is one.
    fn wait_for_events(&self) -> Result<Events, Errno> {
        let interval = state().interval;
        let timeout = match interval {
            1.. if self.is_started => PollTimeout::try_from(interval).unwrap_or(PollTimeout::MAX),
            _ => PollTimeout::NONE,
        };
        let mut fds = vec![PollFd::new(self.child.commands.as_fd(), PollFlags::POLLIN)];
        if let Some(quorum) = &self.connections.quorum {
            fds.push(PollFd::new(quorum.fd(), PollFlags::POLLIN));
        }
        poll(&mut fds, timeout)?;
        let ready = |at: usize| fds.get(at).and_then(PollFd::any).unwrap_or(false);
        Ok(Events { child: ready(0), quorum: ready(1) })
    }

    /// Reads and carries out one command of the child. Returns the reason if the supervision ends, as it does when the
    /// child has exited.
    fn handle_command(&mut self) -> Option<End> {
        let byte = match self.child.read_command() {
            Ok(Some(byte)) => byte,
            Ok(None) if self.is_started => return Some(End::Failure),
            Ok(None) => return Some(End::Quit),
            Err(_) => return Some(End::Error),
        };
        if let Some(keys) = &self.connections.keys {
            let _ignored = keys.update_time(); // the next command tries again
        }
        match Command::from_byte(byte)? {
            Command::Start if !self.is_started => self.start(),
            Command::Stop if self.is_started => self.stop(),
            // the child waits for a reply only if the state changes
            Command::Start | Command::Stop | Command::HealthCheck => {}
            Command::DataStore => self.child.reply(self.receive_data()),
            Command::WarnSignal => self.child.reply(self.receive_warn_signal()),
            Command::MarkFailed => {
                self.is_started = true;
                self.is_warned = true;
                self.recovery = Recovery::Quit;
                return self.warn_or_kill();
            }
        }
        None
    }

    /// Starts the supervision. With a quorum policy, waits for quorum first.
    fn start(&mut self) {
        let Connections { keys, quorum } = self.connections;
        let waited = quorum.as_ref().map_or(Ok(()), |quorum| self.wait_for_quorum(quorum));
        let result = waited.and_then(|()| self.connections.set_state(ProcessState::Running));
        self.is_started = result.is_ok();
        if keys.is_some() || quorum.is_some() {
            self.child.reply(result);
        }
    }

    /// Stops the supervision, unless the map cannot be updated. Replies to the child only with the cmap policy.
    fn stop(&mut self) {
        let result = self.connections.set_state(ProcessState::Stopped);
        self.is_started = result.is_err();
        if self.connections.keys.is_some() {
            self.child.reply(result);
        }
    }

    /// Waits until there is quorum or the child has ended. Meanwhile the map shows `waiting for quorum`; after an error
    /// it shows `stopped`.
    fn wait_for_quorum(&self, quorum: &Quorum) -> Result<(), CsError> {
        self.connections.set_state(ProcessState::WaitingForQuorum)?;
        let result = self.poll_until_quorate(quorum);
        if result.is_err() {
            let _ignored = self.connections.set_state(ProcessState::Stopped); // `result` reports the error
        }
        result
    }

    /// Reads quorum events until there is quorum. Also returns `Ok` if the child ends first.
    fn poll_until_quorate(&self, quorum: &Quorum) -> Result<(), CsError> {
        quorum.dispatch_all()?;
        while !quorum.is_quorate() {
            let gone = PollFd::new(self.child.commands.as_fd(), PollFlags::empty());
            let mut fds = [gone, PollFd::new(quorum.fd(), PollFlags::POLLIN)];
            match poll(&mut fds, PollTimeout::NONE) {
                Err(Errno::EINTR) => {}
                Err(_) => return Err(CsError::Library),
                Ok(_) if fds[0].any() == Some(true) => return Ok(()),
                Ok(_) => quorum.dispatch_all()?,
            }
        }
        Ok(())
    }

    /// Reads waiting quorum events. If quorum or its service is lost while the supervision is started, calls
    /// [`Supervisor::warn_or_kill`] and returns its result.
    fn handle_quorum_event(&mut self) -> Option<End> {
        let quorum = self.connections.quorum.as_ref()?;
        let received = quorum.dispatch_all();
        let lost = received.is_err() || !quorum.is_quorate();
        if self.is_started && lost { self.warn_or_kill() } else { None }
    }

    /// Sends the warning signal the first time, and SIGKILL the second time. Returns the child's end after SIGKILL.
    fn warn_or_kill(&mut self) -> Option<End> {
        let signal = if self.is_warned { libc::SIGKILL } else { state().warn_signal };
        // SAFETY: kill(2) takes numbers; the child was not waited for yet, so that its process id is still valid
        unsafe { libc::kill(self.pid.as_raw(), signal) };
        let end = self.is_warned.then_some(End::Failure);
        self.is_warned = true;
        end
    }

    /// Reads the length and the bytes of [`Command::DataStore`] from the child, and replaces the stored data with them.
    fn receive_data(&self) -> Result<(), CsError> {
        let mut length = [0; size_of::<usize>()];
        pipes::read(&self.child.commands, &mut length)?;
        let length = usize::from_ne_bytes(length);
        let mut bytes = Vec::new();
        bytes.try_reserve_exact(length).map_err(|_| CsError::NoMemory)?;
        bytes.resize(length, 0);
        pipes::read(&self.child.commands, &mut bytes)?;
        check_live()?;
        *lock_data() = bytes;
        Ok(())
    }

    /// Reads the argument of [`Command::WarnSignal`] from the child and uses it as the warning signal from now on.
    fn receive_warn_signal(&self) -> Result<(), CsError> {
        let mut signal = [0; size_of::<c_int>()];
        pipes::read(&self.child.commands, &mut signal)?;
        check_live()?;
        state().warn_signal = c_int::from_ne_bytes(signal);
        Ok(())
    }
}

/// The events that [`Supervisor::wait_for_events`] returns. There are none after a timeout.
#[derive(Clone, Copy)]
struct Events {
    child: bool,
    quorum: bool,
}
