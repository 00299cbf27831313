//! What pacemakerd passes to the launcher, and the actions that the launcher returns.

use crate::launcher::Daemon;
use core_types::LogLine;

/// Settings from the environment.
#[derive(Clone, Copy, Debug, Default)]
pub struct Settings {
    /// Whether sbd controls the host's watchdog.
    pub has_sbd: bool,
    /// Whether start and end wait for sbd (`SBD_SYNC_RESOURCE_STARTUP`).
    pub waits_for_sbd: bool,
    /// Whether the host is reset when a daemon ends unexpectedly (`PCMK_fail_fast`).
    pub fail_fast: bool,
}

/// What clients learn about pacemakerd.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    /// Daemons from before are being looked for.
    Init,
    /// It starts after sbd's first message.
    WaitsForSbd,
    /// The daemons are started.
    Starting,
    /// All daemons were started.
    Running,
    /// The daemons are stopped.
    Stopping,
    /// All daemons have stopped.
    Stopped,
}

impl State {
    /// Returns the state's name in messages.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            State::Init => "init",
            State::WaitsForSbd => "wait_for_ping",
            State::Starting => "starting_daemons",
            State::Running => "running",
            State::Stopping => "shutting_down",
            State::Stopped => "shutdown_complete",
        }
    }
}

/// The way in which a process ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ProcessExit {
    /// It exited with this code.
    Code(i32),
    /// A signal with this number and description ended it.
    Signal(i32, String),
    /// It was not a child of this process.
    Unknown,
}

/// The result of a check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Liveness {
    /// It serves its socket.
    Serves,
    /// It does not serve its socket.
    Silent,
    /// Another of the daemon's processes serves the socket.
    Other(u32),
    /// A process that may not do so serves the socket.
    Foreign,
}

/// A signal for a daemon.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Signal {
    /// SIGTERM
    Terminate,
    /// SIGSEGV, which leaves a core dump.
    Fault,
    /// SIGKILL
    Kill,
}

/// Something that pacemakerd must do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Start a daemon. [`crate::launcher::Launcher::handle_start`] follows.
    Start(Daemon),
    /// Send a signal to a daemon.
    Signal(Daemon, Signal),
    /// Check a daemon. [`crate::launcher::Launcher::handle_check`] follows within [`crate::launcher::CHECK_TIMEOUT`].
    Check(Daemon),
    /// Watch another process instead of the daemon's last one.
    Adopt(Daemon, u32),
    /// Ask corosync to stop.
    StopCorosync,
    /// Reset the host.
    Reset(&'static str),
    /// End with this exit code.
    Exit(u8),
    /// Write a line to the log.
    Log(LogLine),
}
