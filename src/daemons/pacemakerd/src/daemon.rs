//! The daemon: carries out what the launcher decides, and answers clients.

use crate::{children, corosync};
use core_cib_model::values::{parse_boolean, parse_millis};
use core_ipc::ClientId;
use core_messages::{
    cib::Acknowledgement,
    launcher::{ACK, ACK_INVALID, ACK_PENDING, NACK, Request, pong, stopping},
};
use core_pacemaker_daemon::launcher::{Action, DAEMONS, Daemon as Child, Launcher, Liveness, Now, Settings};
use core_types::{Level, Release};
use std::{
    cell::{Cell, RefCell},
    collections::BTreeMap,
    rc::Rc,
    time::Duration,
};
use sys_pacemaker_daemon::{Clock, Connections, Delivery, Environment, Logger, Peer, Service, exit, option, sbd_pid};
use sys_poll::Readable;
use sys_process::Watched;
use tokio::{sync::Notify, task::spawn_local};

/// The launcher's state machine, with its child daemons and its clients.
pub(crate) struct Daemon {
    connections: Connections,
    logger: Rc<Logger>,
    launcher: RefCell<Launcher>,
    clock: Clock,
    processes: RefCell<BTreeMap<Child, Rc<Watched>>>,
    /// Variables of the daemons.
    variables: Vec<(String, String)>,
    exit_code: Cell<Option<u8>>,
    /// Whether corosync stops, too.
    stops_corosync: Cell<bool>,
    /// Wakes the timer after each change.
    wake: Notify,
}

/// Returns the environment variables that are added for all daemons. Most settings are set with the prefix `PCMK_` and
/// the older `HA_`.
fn child_environment(is_standby: bool, debug: bool, has_sbd: bool, release: Release) -> Vec<(String, String)> {
    let flag = |flag| if flag { "1" } else { "0" };
    let mut settings = vec![("cluster_type", "corosync")];
    if !release.has(core_types::Change::NoOldAgentVariables) {
        settings.extend([("mcp", "true"), ("quorum_type", "corosync")]);
    }
    if option("debug").is_none() {
        settings.push(("debug", flag(debug)));
    }
    if is_standby {
        settings.push(("node_start_state", "standby"));
    }
    let both =
        |(name, value): (&str, &str)| ["PCMK_", "HA_"].map(|prefix| (format!("{prefix}{name}"), value.to_owned()));
    let mut variables: Vec<(String, String)> = settings.into_iter().flat_map(both).collect();
    variables.push(("OCF_OUTPUT_FORMAT".to_owned(), "text".to_owned()));
    variables.push(("LC_ALL".to_owned(), "C".to_owned()));
    variables.push(("PCMK_watchdog".to_owned(), has_sbd.to_string()));
    if let Some(facility) = option("logfacility").filter(|facility| !facility.eq_ignore_ascii_case("none")) {
        variables.push(("HA_LOGFACILITY".to_owned(), facility));
    }
    variables
}

/// Returns the launcher's settings. `variable` returns the value of an environment variable.
fn read_settings(has_sbd: bool, release: Release, variable: impl Fn(&str) -> Option<String>) -> Settings {
    let flag = |name| variable(name).and_then(|text| parse_boolean(&text));
    let waits_for_sbd = flag("SBD_SYNC_RESOURCE_STARTUP").unwrap_or(release.waits_for_sbd());
    Settings { has_sbd, waits_for_sbd, fail_fast: flag("PCMK_fail_fast").unwrap_or(false) }
}

impl Daemon {
    pub(crate) fn new(environment: Environment, logger: Rc<Logger>, is_standby: bool, debug: bool) -> Daemon {
        let release = sys_pacemaker_daemon::release();
        let settings = read_settings(sbd_pid().is_some(), release, |name| std::env::var(name).ok());
        let clock = Clock::start();
        Daemon {
            connections: Connections::new(environment, logger.clone()),
            logger,
            launcher: RefCell::new(Launcher::new(settings, clock.now())),
            clock,
            processes: RefCell::default(),
            variables: child_environment(is_standby, debug, settings.has_sbd, release),
            exit_code: Cell::new(None),
            stops_corosync: Cell::new(false),
            wake: Notify::new(),
        }
    }

    /// Calls a function of the launcher, carries out actions until there are none left, and wakes the timer.
    fn with_launcher(self: &Rc<Daemon>, call: impl FnOnce(&mut Launcher, Now)) {
        call(&mut self.launcher.borrow_mut(), self.clock.now());
        loop {
            let actions = self.launcher.borrow_mut().take_actions();
            if actions.is_empty() {
                break;
            }
            actions.into_iter().for_each(|action| self.carry_out(action));
        }
        self.wake.notify_one();
    }

    /// Carries out one action of the launcher. Exiting and stopping corosync are only recorded, for [`Daemon::run`].
    fn carry_out(self: &Rc<Daemon>, action: Action) {
        match action {
            Action::Start(child) => {
                let mut variables = self.variables.clone();
                // a daemon that restarts after an upgrade of the packages must agree with the others
                variables.push((
                    sys_pacemaker_daemon::RELEASE_VARIABLE.to_owned(),
                    sys_pacemaker_daemon::release().to_string(),
                ));
                if self.launcher.borrow().is_restarting() {
                    variables.push(("PCMK_respawned".to_owned(), "true".to_owned()));
                }
                if self.launcher.borrow().is_stopping() {
                    variables.push((sys_pacemaker_daemon::STOPPING_VARIABLE.to_owned(), "true".to_owned()));
                }
                let started = children::start(child, &variables);
                if let Err(error) = &started {
                    let text = format!("Could not execute {}: {error}", child.definition().name);
                    self.log(Level::Critical, "start_child", &text);
                }
                let pid = started.ok().map(|process| self.watch(child, process));
                self.launcher.borrow_mut().handle_start(child, pid, self.clock.now());
            }
            Action::Signal(child, signal) => {
                if let Some(process) = self.processes.borrow().get(&child) {
                    children::send_signal(process, signal);
                }
            }
            Action::Check(child) => self.check(child),
            Action::Adopt(child, pid) => drop(self.adopt(child, pid)),
            Action::StopCorosync => self.stops_corosync.set(true),
            Action::Reset(origin) => sys_pacemaker_daemon::reset_host(origin, &self.logger),
            Action::Exit(code) => self.exit_code.set(self.exit_code.get().or(Some(code))),
            Action::Log(line) => self.log(line.level, line.function, &line.text),
        }
    }

    /// Records a daemon's process, and starts a task that reports its end to the launcher unless it was replaced.
    /// Returns the process id.
    fn watch(self: &Rc<Daemon>, child: Child, process: Watched) -> u32 {
        let (pid, process) = (process.pid(), Rc::new(process));
        self.processes.borrow_mut().insert(child, process.clone());
        let daemon = self.clone();
        spawn_local(async move {
            if let Ok(ended) = Readable::of(process.end_fd()) {
                let _ignored = ended.ready().await; // readable or broken: it has ended
            }
            let ending = children::exit_status(&process);
            children::remove_ipc_files(pid);
            let is_current = daemon.processes.borrow().get(&child).is_some_and(|current| current.pid() == pid);
            if is_current {
                daemon.processes.borrow_mut().remove(&child);
                let has_cluster = !child.definition().needs_cluster || corosync::is_running().await;
                daemon.with_launcher(|launcher, now| launcher.handle_exit(child, &ending, has_cluster, now));
                if !has_cluster {
                    // corosync may only be busy: no reconnection would then report its return
                    corosync::wait_until_usable(&daemon.logger).await;
                    daemon.cluster_returned();
                }
            }
        });
        pid
    }

    /// Watches a process that was not started here. Returns whether it still runs.
    fn adopt(self: &Rc<Daemon>, child: Child, pid: u32) -> bool {
        Watched::attach(pid).map(|process| self.watch(child, process)).is_ok()
    }

    /// Starts a task that checks whether a daemon handles its clients, and reports the result to the launcher.
    fn check(self: &Rc<Daemon>, child: Child) {
        let daemon = self.clone();
        spawn_local(async move {
            let pid = daemon.processes.borrow().get(&child).map(|process| process.pid());
            let (liveness, _) = children::check_liveness(child, pid).await;
            // the result is about a process that may have ended meanwhile
            if daemon.processes.borrow().get(&child).map(|process| process.pid()) == pid {
                daemon.with_launcher(|launcher, now| launcher.handle_check(child, liveness, now));
            }
        });
    }

    /// Adopts the daemons that an earlier pacemakerd has left, even those that have no socket yet. Returns an exit code
    /// if a daemon's socket is served by the wrong user.
    pub(crate) async fn adopt_running(self: &Rc<Daemon>) -> Result<(), u8> {
        for child in DAEMONS {
            let (liveness, server) = children::check_liveness(child, None).await;
            match (liveness, server.or_else(|| children::find_starting(child))) {
                (Liveness::Foreign, _) => {
                    let text = format!("The socket of {} belongs to another program", child.definition().name);
                    self.log(Level::Critical, "find_and_track_existing_processes", &text);
                    return Err(exit::CANNOT_CREATE);
                }
                (_, Some(pid)) if self.adopt(child, pid) => {
                    self.with_launcher(|launcher, _| launcher.adopt(child, pid));
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// Starts the daemons that do not run.
    pub(crate) fn start(self: &Rc<Daemon>) {
        self.with_launcher(|launcher, _| launcher.start());
    }

    /// Begins to stop the daemons. [`Daemon::run`] returns once they have ended.
    pub(crate) fn stop(self: &Rc<Daemon>) {
        self.with_launcher(Launcher::stop);
    }

    /// Starts the daemons that wait for corosync.
    pub(crate) fn cluster_returned(self: &Rc<Daemon>) {
        self.with_launcher(|launcher, _| launcher.cluster_returned());
    }

    /// Runs the launcher's timer. Returns the exit code once everything has stopped.
    pub(crate) async fn run(self: Rc<Daemon>) -> u8 {
        loop {
            if let Some(code) = self.exit_code.get() {
                self.delay_exit().await;
                if self.stops_corosync.get() {
                    corosync::stop(&self.logger).await;
                }
                return code;
            }
            let deadline = self.launcher.borrow().deadline();
            tokio::select! {
                () = self.clock.sleep_until(Some(deadline)) => self.with_launcher(Launcher::tick),
                () = self.wake.notified() => {}
            }
        }
    }

    /// Syncs the file systems and waits for `PCMK_shutdown_delay`. Does nothing if that is not set, and only warns if
    /// it is invalid.
    async fn delay_exit(&self) {
        let Some(text) = option("shutdown_delay") else { return };
        let Some(delay) = parse_millis(&text).and_then(|delay| u64::try_from(delay).ok()) else {
            self.log(Level::Warning, "run", &format!("PCMK_shutdown_delay={text} is not a time, such as 5s"));
            return;
        };
        self.log(Level::Notice, "run", &format!("Exiting after {delay} ms (PCMK_shutdown_delay)"));
        drop(tokio::task::spawn_blocking(nix::unistd::sync).await); // it only ends early if it panicked
        tokio::time::sleep(Duration::from_millis(delay)).await;
    }

    /// Sends an acknowledgement or refusal as the reply to a client's message with this id.
    fn acknowledge(&self, to: ClientId, id: i32, ack: &Acknowledgement) {
        self.connections.send(to, Delivery::Reply(id), &ack.document());
    }
}

impl Service for Daemon {
    const ACCEPT_FUNCTION: &'static str = "pcmk_ipc_accept";

    fn connections(&self) -> &Connections {
        &self.connections
    }

    fn handle_disconnect(self: &Rc<Daemon>, _id: ClientId, peer: &Peer) {
        self.with_launcher(|launcher, _| launcher.client_left(peer.pid));
    }

    fn handle_request(self: &Rc<Daemon>, request: sys_pacemaker_daemon::Request) {
        const FUNCTION: &str = "pcmk_ipc_dispatch";
        let from = request.client;
        let Some(client) = self.connections.peer(from) else { return };
        let id = request.header.map_or(0, |(id, _)| id);
        let Ok(message) = request.message else {
            self.log(Level::Error, FUNCTION, &format!("Invalid message from process {}", client.pid));
            self.acknowledge(from, id, &NACK);
            return;
        };
        match Request::of(&message) {
            Request::Ping(name) => {
                self.acknowledge(from, id, &ACK_PENDING);
                let mut answer = None;
                self.with_launcher(|launcher, now| answer = Some(launcher.ping(name, client.pid, now)));
                if let Some((state, last_success)) = answer {
                    self.connections.send(
                        from,
                        Delivery::Event,
                        &pong(&message, state.name(), last_success, sys_pacemaker_daemon::release()),
                    );
                }
            }
            Request::Stop => {
                self.acknowledge(from, id, &ACK_PENDING);
                self.connections.send(
                    from,
                    Delivery::Event,
                    &stopping(&message, client.is_privileged, sys_pacemaker_daemon::release()),
                );
                let text = format!("Shutting down in response to IPC request from process {}", client.pid);
                if client.is_privileged {
                    self.log(Level::Notice, "handle_shutdown_request", &text);
                    self.stop();
                } else {
                    let text = format!("Ignoring shutdown request from unprivileged client {}", client.pid);
                    self.log(Level::Warning, "handle_shutdown_request", &text);
                }
            }
            Request::ForgetNode => self.acknowledge(from, id, &ACK),
            Request::Unknown(task) => {
                self.log(Level::Warning, FUNCTION, &format!("Unknown IPC request type '{task}'"));
                self.acknowledge(from, id, &ACK_INVALID);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_distribution_decides_about_sbd_unless_the_variable_is_valid() {
        let release = "Pacemaker 2.1.9 Supporting v3.19.6: default-sbd-sync".parse().unwrap();
        let waits = |value: Option<&str>| read_settings(true, release, |_| value.map(str::to_owned)).waits_for_sbd;
        assert_eq!([None, Some("maybe"), Some("no")].map(waits), [true, true, false]);
    }

    #[test]
    fn the_environment_is_read_and_passed_on() {
        let read = |set: &str| {
            read_settings(true, Release::OLDEST, |name| Some(if name == set { "Yes" } else { "maybe" }.to_owned()))
        };
        let flags =
            ["SBD_SYNC_RESOURCE_STARTUP", "PCMK_fail_fast"].map(read).map(|read| (read.waits_for_sbd, read.fail_fast));
        assert_eq!(flags, [(true, false), (false, true)]);
        let variables: Vec<String> = child_environment(true, false, true, Release::OLDEST)
            .iter()
            .map(|(name, value)| format!("{name}={value}"))
            .collect();
        let expected = "HA_mcp=true PCMK_cluster_type=corosync PCMK_quorum_type=corosync PCMK_node_start_state=standby \
                        PCMK_watchdog=true LC_ALL=C OCF_OUTPUT_FORMAT=text";
        assert!(expected.split(' ').all(|variable| variables.iter().any(|set| set == variable)), "{variables:?}");
    }
}
