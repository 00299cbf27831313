//! Starts daemons, starts them again and stops them.

use crate::launcher::{
    Action, DAEMONS, Daemon, Liveness, Now, ProcessExit, Settings, Signal, State,
    stop::{Overdue, Stop},
};
use core_messages::exit;
use core_types::{Level, LogLine};
use std::time::Duration;

/// Time in which a daemon must accept the connection of a check.
pub const CHECK_TIMEOUT: Duration = Duration::from_secs(2);
/// Minimum time between the starts of two checks. Each check is for one daemon, in rotation. So a daemon that hangs is
/// killed after 30 to 36 s, and later if others are slow, too.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Number of failed checks after which a daemon is killed.
const MISSES_MAX: u32 = 5;
/// Number of times that a daemon is started again.
const RESTARTS_MAX: u32 = 100;
/// Number of times that the controller is started again during a shutdown.
const STOP_RESTARTS_MAX: u32 = 5;
/// Number of SIGKILL.
const KILL: i32 = 9;

/// Returns the log's text for the exit code of a daemon that is started again (`crm_exit_str()`).
fn describe_failure(code: i32) -> &'static str {
    match u8::try_from(code) {
        Ok(exit::ERROR) => "Error occurred",
        Ok(exit::UNAVAILABLE) => "Necessary service unavailable",
        Ok(exit::PROTOCOL) => "Protocol violated",
        Ok(exit::DISCONNECT) => "Not connected",
        _ => "Unknown exit status",
    }
}

/// The state of one daemon.
#[derive(Clone, Copy, Debug)]
struct Process {
    pid: Option<u32>,
    /// Whether it is started again when it ends.
    restarts: bool,
    /// How often it has ended.
    ends: u32,
    /// Number of failed checks in a row.
    misses: u32,
    /// Whether it is started once corosync is back.
    waits_for_cluster: bool,
}

/// The state machine of pacemakerd.
///
/// The calls, in order:
/// 1. [`Launcher::new`], [`Launcher::adopt`] for each daemon that already runs, and [`Launcher::start`].
/// 2. [`Launcher::take_actions`] until there are none. Answer [`Action::Start`] with [`Launcher::handle_start`], and
///    [`Action::Check`] with [`Launcher::handle_check`].
/// 3. One event: [`Launcher::handle_exit`], [`Launcher::ping`], [`Launcher::client_left`], or [`Launcher::tick`] at
///    [`Launcher::deadline`]. Continue with 2.
/// 4. At the end [`Launcher::stop`], and further rounds until [`Action::Exit`].
///
/// # Example
/// Pacemaker runs once all its daemons have a process.
/// ```
/// use core_pacemaker_daemon::launcher::{Action, Launcher, Now, Settings, State};
///
/// let now = Now::default();
/// let mut launcher = Launcher::new(Settings::default(), now);
/// launcher.start();
/// assert_eq!(launcher.ping("crmadmin", 7, now).0, State::Starting);
/// for (pid, action) in (100..).zip(launcher.take_actions()) {
///     if let Action::Start(daemon) = action {
///         launcher.handle_start(daemon, Some(pid), now);
///     }
/// }
/// assert_eq!(launcher.ping("crmadmin", 7, now).0, State::Running);
/// ```
#[derive(Clone, Debug)]
pub struct Launcher {
    settings: Settings,
    state: State,
    processes: [Process; DAEMONS.len()],
    stop: Option<Stop>,
    /// Whether daemons of an earlier pacemakerd were found. The others have ended, and resources may run.
    has_adopted: bool,
    /// How often the controller was started again during the shutdown.
    stop_restarts: u32,
    /// Whether the node must stay down.
    is_fatal: bool,
    /// Monotonic time of the last check that counts as a sign of life for sbd.
    last_success: Duration,
    last_check: Duration,
    next_check: Duration,
    /// Index of the next daemon to check.
    next_to_check: usize,
    /// Process id of the sbd that has received the state `shutdown_complete`.
    notified_sbd: Option<u32>,
    actions: Vec<Action>,
}

impl Launcher {
    /// Creates the state machine. No daemon runs yet.
    #[must_use]
    pub fn new(settings: Settings, now: Now) -> Launcher {
        let process = Process { pid: None, restarts: true, ends: 0, misses: 0, waits_for_cluster: false };
        Launcher {
            settings,
            state: State::Init,
            processes: [process; DAEMONS.len()],
            stop: None,
            has_adopted: false,
            stop_restarts: 0,
            is_fatal: false,
            last_success: now.monotonic,
            last_check: now.monotonic,
            next_check: now.monotonic + CHECK_INTERVAL,
            next_to_check: 0,
            notified_sbd: None,
            actions: Vec::new(),
        }
    }

    /// Removes and returns the actions that pacemakerd must carry out, in order.
    pub fn take_actions(&mut self) -> Vec<Action> {
        std::mem::take(&mut self.actions)
    }

    /// Adds an action for [`Launcher::take_actions`].
    fn add_action(&mut self, action: Action) {
        self.actions.push(action);
    }

    /// Adds a log line to the actions. `function` is the reference's function that logs it.
    fn log(&mut self, level: Level, function: &'static str, text: impl Into<String>) {
        self.add_action(Action::Log(LogLine::new(level, function, text)));
    }

    fn process(&mut self, daemon: Daemon) -> &mut Process {
        &mut self.processes[daemon as usize]
    }

    /// Tracks a daemon's process that was already running, so that it is not started again.
    pub fn adopt(&mut self, daemon: Daemon, pid: u32) {
        self.process(daemon).pid = Some(pid);
        self.has_adopted = true;
        let text = format!("Tracking existing {} process (pid={pid})", daemon.definition().name);
        self.log(Level::Notice, "find_and_track_existing_processes", text);
    }

    /// Starts the daemons that do not run, or waits for sbd.
    pub fn start(&mut self) {
        if self.settings.has_sbd && self.settings.waits_for_sbd {
            self.log(Level::Notice, "main", "Waiting for startup-trigger from SBD.");
            self.state = State::WaitsForSbd;
            return;
        }
        if self.settings.has_sbd {
            let text = "Enabling SBD_SYNC_RESOURCE_STARTUP would (if supported by your SBD version) improve reliability of \
                        interworking between SBD & pacemaker.";
            self.log(Level::Warning, "main", text);
        }
        self.start_all();
    }

    /// Enters the state `Starting` and starts each daemon that has no process.
    fn start_all(&mut self) {
        self.state = State::Starting;
        for daemon in DAEMONS {
            if self.process(daemon).pid.is_none() {
                self.add_action(Action::Start(daemon));
            }
        }
        self.finish_start_if_all_run();
    }

    /// Changes the state from `Starting` to `Running` once every daemon has a process.
    fn finish_start_if_all_run(&mut self) {
        if self.state == State::Starting && self.processes.iter().all(|process| process.pid.is_some()) {
            self.state = State::Running;
        }
    }

    /// Returns whether a daemon that is started now replaces one that ended.
    #[must_use]
    pub fn is_restarting(&self) -> bool {
        self.has_adopted || matches!(self.state, State::Running | State::Stopping)
    }

    /// Returns whether Pacemaker is shutting down. A controller that is started now must know that before it joins.
    #[must_use]
    pub fn is_stopping(&self) -> bool {
        self.stop.is_some()
    }

    /// Records the process of a daemon that was started. `None` means that its program cannot be run; pacemaker then
    /// shuts down for good.
    pub fn handle_start(&mut self, daemon: Daemon, pid: Option<u32>, now: Now) {
        let process = self.process(daemon);
        (process.pid, process.misses, process.waits_for_cluster) = (pid, 0, false);
        let name = daemon.definition().name;
        match pid {
            Some(pid) => self.log(Level::Info, "start_child", format!("Forked child {pid} for process {name}")),
            None => {
                self.log(Level::Critical, "start_child", format!("Shutting cluster down because {name} cannot be run"));
                return self.stop_after_fatal_error(daemon, now);
            }
        }
        self.finish_start_if_all_run();
    }

    /// Returns the state for a client, and the time of the last successful check in seconds since 1970. `from` is the client's
    /// name for itself; sbd triggers the start and learns about the end.
    pub fn ping(&mut self, from: &str, pid: u32, now: Now) -> (State, u64) {
        // sbd compares the time with its own clock, which may have been stepped since the check
        let age = now.monotonic.saturating_sub(self.last_success);
        let answer = (self.state, now.time_of_day().as_secs().saturating_sub(age.as_secs()));
        if from.contains("sbd") {
            match self.state {
                State::Stopped => self.notified_sbd = Some(pid),
                State::WaitsForSbd => {
                    self.log(Level::Notice, "handle_ping_request", "Received startup-trigger from SBD.");
                    self.start_all();
                }
                _ => {}
            }
        }
        answer
    }

    /// Logs the end of a daemon's process and restarts the daemon if appropriate. The exit codes for a fatal error and
    /// for a reset shut pacemaker down for good. `has_cluster` says whether corosync accepts connections.
    pub fn handle_exit(&mut self, daemon: Daemon, ending: &ProcessExit, has_cluster: bool, now: Now) {
        const FUNCTION: &str = "pcmk_child_exit";
        let name = daemon.definition().name;
        let pid = self.process(daemon).pid.take().unwrap_or_default();
        match ending {
            ProcessExit::Code(0) => {
                self.log(Level::Info, FUNCTION, format!("{name}[{pid}] exited with status 0 (OK)"));
            }
            ProcessExit::Code(code) if *code == i32::from(exit::FATAL) => {
                let text = format!("Shutting cluster down because {name}[{pid}] had fatal failure");
                self.log(Level::Warning, FUNCTION, text);
                self.stop_after_fatal_error(daemon, now);
            }
            ProcessExit::Code(code) if *code == i32::from(exit::RESET) => {
                self.log(Level::Emergency, FUNCTION, format!("{name}[{pid}] instructed the machine to reset"));
                self.add_action(Action::Reset(FUNCTION));
                self.stop_after_fatal_error(daemon, now);
            }
            ProcessExit::Code(code) => {
                let text = format!("{name}[{pid}] exited with status {code} ({})", describe_failure(*code));
                self.log(Level::Error, FUNCTION, text);
            }
            ProcessExit::Signal(number, text) => {
                let level = if *number == KILL { Level::Warning } else { Level::Error };
                self.log(level, FUNCTION, format!("{name}[{pid}] terminated with signal {number} ({text})"));
            }
            ProcessExit::Unknown => {
                let level = if self.process(daemon).restarts { Level::Error } else { Level::Notice };
                self.log(level, "check_next_subdaemon", format!("{name}[{pid}] terminated"));
            }
        }
        // an adopted controller's status is unknown, and it has most likely stopped as asked
        if daemon == Daemon::Controld && has_cluster && !matches!(ending, ProcessExit::Code(0) | ProcessExit::Unknown) {
            self.retry_stop_of_controller();
        }
        self.restart_or_continue_stop(daemon, has_cluster, now);
    }

    /// Allows a restart of a controller that has failed during a shutdown. Without it, resources would stay active and the
    /// node would be fenced. The next check that it passes asks it to stop.
    fn retry_stop_of_controller(&mut self) {
        let Some(stop) = self.stop.as_mut().filter(|_| !self.is_fatal) else { return };
        self.stop_restarts += 1;
        stop.forget_daemon();
        self.process(Daemon::Controld).restarts = self.stop_restarts <= STOP_RESTARTS_MAX;
        self.next_to_check = Daemon::Controld as usize;
    }

    /// Stops all daemons without restarting this one. At the end, corosync is stopped, too, and the exit code is fatal.
    fn stop_after_fatal_error(&mut self, daemon: Daemon, now: Now) {
        self.process(daemon).restarts = false;
        self.is_fatal = true;
        self.stop(now);
    }

    /// Counts the end of a daemon and starts it again, up to [`RESTARTS_MAX`] times, or once corosync is back. During a
    /// shutdown, it only does so while the controller needs the daemon to stop resources, and otherwise stops the next
    /// daemon. With `PCMK_fail_fast`, resets the host instead, except during a shutdown.
    fn restart_or_continue_stop(&mut self, daemon: Daemon, has_cluster: bool, now: Now) {
        const FUNCTION: &str = "pcmk_process_exit";
        let name = daemon.definition().name;
        let process = self.process(daemon);
        process.ends += 1;
        if process.ends > RESTARTS_MAX {
            process.restarts = false;
            self.log(Level::Error, FUNCTION, format!("Child respawn count exceeded by {name}"));
        }
        let Process { pid, restarts, .. } = *self.process(Daemon::Controld);
        if self.stop.is_some() && pid.is_none() && !(daemon == Daemon::Controld && restarts && has_cluster) {
            self.continue_stop(now);
        } else if !self.process(daemon).restarts {
            // it stays down
        } else if self.settings.fail_fast && self.stop.is_none() {
            self.log(Level::Error, FUNCTION, format!("Rebooting system because of {name}"));
            self.add_action(Action::Reset(FUNCTION));
        } else if daemon.definition().needs_cluster && !has_cluster {
            self.log(Level::Notice, FUNCTION, format!("Not respawning {name} subdaemon until cluster returns"));
            self.process(daemon).waits_for_cluster = true;
        } else {
            self.log(Level::Notice, FUNCTION, format!("Respawning {name} subdaemon after unexpected exit"));
            self.add_action(Action::Start(daemon));
        }
    }

    /// Starts the daemons that wait for corosync.
    pub fn cluster_returned(&mut self) {
        for daemon in DAEMONS {
            if self.process(daemon).waits_for_cluster && self.stop.is_none() {
                let text = format!("Respawning cluster-based subdaemon: {}", daemon.definition().name);
                self.log(Level::Notice, "restart_cluster_subdaemons", text);
                self.add_action(Action::Start(daemon));
            }
        }
    }

    /// Handles the result of a check. Kills a daemon after `MISSES_MAX` failed checks in a row, or if another of its
    /// processes serves the socket. Exits if an unauthorized process serves it.
    pub fn handle_check(&mut self, daemon: Daemon, liveness: Liveness, now: Now) {
        const FUNCTION: &str = "check_next_subdaemon";
        let name = daemon.definition().name;
        self.next_check = now.monotonic.max(self.last_check + CHECK_INTERVAL);
        let Some(pid) = self.process(daemon).pid else {
            // not a problem during the stop, or while it waits for corosync
            if self.stop.is_some() {
                self.last_success = now.monotonic;
            }
            return;
        };
        match liveness {
            Liveness::Serves => {
                self.process(daemon).misses = 0;
                self.last_success = now.monotonic;
                if daemon == Daemon::Controld && self.stop.is_some() {
                    self.continue_stop(now);
                }
            }
            Liveness::Silent => {
                let process = self.process(daemon);
                process.misses += 1;
                let (misses, restarts) = (process.misses, process.restarts);
                if misses >= MISSES_MAX {
                    process.misses = 0;
                    let text = format!(
                        "{name}[{pid}] is unresponsive to ipc after {misses} tries but we found the pid so have it killed \
                         that we can restart"
                    );
                    self.log(Level::Error, FUNCTION, text);
                    self.add_action(Action::Signal(daemon, Signal::Kill));
                } else {
                    let text = format!("{name}[{pid}] is unresponsive to ipc after {misses} tries");
                    self.log(Level::Notice, FUNCTION, text);
                    if restarts {
                        self.last_success = now.monotonic;
                    }
                }
            }
            Liveness::Other(other) => {
                // the tracked process does not serve the socket
                self.add_action(Action::Signal(daemon, Signal::Kill));
                self.process(daemon).pid = Some(other);
                self.add_action(Action::Adopt(daemon, other));
            }
            Liveness::Foreign => {
                let text = format!("The socket of {name} belongs to a process that may not serve it");
                self.log(Level::Critical, FUNCTION, text);
                self.add_action(Action::Exit(exit::FATAL));
            }
        }
    }

    /// Stops all daemons, then pacemakerd.
    pub fn stop(&mut self, now: Now) {
        if self.stop.is_none() {
            self.log(Level::Notice, "pcmk_shutdown_worker", "Shutting down Pacemaker");
            self.state = State::Stopping;
            self.stop = Some(Stop::new(now.monotonic));
        }
        self.continue_stop(now);
    }

    /// Sends SIGTERM to the last running daemon, unless it has got it already. Completes the shutdown if no daemon
    /// runs.
    fn continue_stop(&mut self, now: Now) {
        let running = DAEMONS.into_iter().rev().find(|daemon| self.process(*daemon).pid.is_some());
        let Some(daemon) = running else { return self.exit_or_wait_for_sbd() };
        if !self.stop.as_mut().is_some_and(|stop| stop.begin_stopping(daemon, now.monotonic)) {
            return;
        }
        self.process(daemon).restarts = false;
        let text = format!("Stopping {}", daemon.definition().name);
        self.log(Level::Notice, "stop_child", text);
        self.add_action(Action::Signal(daemon, Signal::Terminate));
    }

    /// Enters the state `Stopped` after the last daemon has ended, and exits. After a fatal error, also stops corosync.
    /// Otherwise, with `SBD_SYNC_RESOURCE_STARTUP`, keeps running until sbd has fetched that state and disconnected.
    fn exit_or_wait_for_sbd(&mut self) {
        const FUNCTION: &str = "pcmk_shutdown_worker";
        if self.state != State::Stopped {
            self.log(Level::Notice, FUNCTION, "Shutdown complete");
            self.state = State::Stopped;
        }
        if self.is_fatal {
            self.log(Level::Notice, FUNCTION, "Shutting down and staying down after fatal error");
            self.add_action(Action::StopCorosync);
            self.add_action(Action::Exit(exit::FATAL));
        } else if self.settings.has_sbd && self.settings.waits_for_sbd {
            self.log(Level::Notice, FUNCTION, "Waiting for SBD to pick up shutdown-complete-state.");
        } else {
            self.add_action(Action::Exit(exit::OK));
        }
    }

    /// Logs a daemon that takes long to stop. After its time limit, sends it SIGSEGV.
    fn escalate_stop(&mut self, now: Now) {
        let Some((daemon, overdue)) = self.stop.as_mut().and_then(|stop| stop.check(now.monotonic)) else { return };
        let Some(pid) = self.process(daemon).pid else { return };
        let name = daemon.definition().name;
        match overdue {
            Overdue::Kill => {
                let text = format!("Child {name} not terminating in a timely manner, forcing");
                self.log(Level::Error, "escalate_shutdown", text);
                self.add_action(Action::Signal(daemon, Signal::Fault));
            }
            Overdue::Report => {
                let text = format!("Still waiting for {name} to terminate | pid={pid}");
                self.log(Level::Notice, "pcmk_shutdown_worker", text);
            }
        }
    }

    /// Exits if the client that disconnected is the sbd that has fetched the state `Stopped`.
    pub fn client_left(&mut self, pid: u32) {
        if self.notified_sbd == Some(pid) && self.state == State::Stopped {
            self.add_action(Action::Exit(exit::OK));
        }
    }

    /// Checks the next daemon if that is due, and escalates a stop that takes too long.
    pub fn tick(&mut self, now: Now) {
        if now.monotonic >= self.next_check {
            self.last_check = now.monotonic;
            // the result sets the time again, unless it is about a process that has ended meanwhile
            self.next_check = now.monotonic + CHECK_TIMEOUT + CHECK_INTERVAL;
            self.add_action(Action::Check(DAEMONS[self.next_to_check]));
            self.next_to_check = (self.next_to_check + 1) % DAEMONS.len();
        }
        self.escalate_stop(now);
    }

    /// Returns when to call [`Launcher::tick`].
    #[must_use]
    pub fn deadline(&self) -> Duration {
        self.stop.as_ref().and_then(Stop::deadline).map_or(self.next_check, |due| due.min(self.next_check))
    }
}
