//! The event loop: waits for an input, passes it to the engine, and carries out the engine's actions.

use crate::children::{self, Children, NOT_STARTED};
use crate::disk::{self, Disk};
use crate::files::{self, Files, path_of};
use crate::{arguments::Arguments, clients::Connections, failure::Failure, fifo::Fifo, media::Media};
use crate::{scripts::Scripts, signals::Signals, stonith::Stonith};
use core_heartbeat_engine::config::{Config, Failback, Manager};
use core_heartbeat_engine::resources::{Holding, Pair};
use core_heartbeat_engine::{Action, Ending, Engine, Input, Setup};
use core_heartbeat_messages::{Keys, NodeName, paths};
use core_types::{Level, Now};
use nix::sys::signal::Signal;
use nix::time::{ClockId, clock_gettime};
use std::time::{SystemTime, UNIX_EPOCH};
use std::{fs, ops::ControlFlow, path::Path, rc::Rc};
use sys_os::machine::Watchdog;
use tokio::sync::mpsc::{self, Receiver};
use tokio::task::JoinSet;

/// Number of inputs that may wait. Clients can exceed the window of unacknowledged messages by as many.
const INPUTS_MAX: usize = 16;

/// Reads the clocks. A suspended machine's time counts, because its peer does not wait either.
fn now() -> Now {
    let monotonic = clock_gettime(ClockId::CLOCK_BOOTTIME).expect("Linux has this clock");
    Now::new(monotonic.into(), UNIX_EPOCH.elapsed().unwrap_or_default())
}

/// What a running daemon needs of files that were read again.
struct Reread {
    keys: Keys,
    modified: Option<SystemTime>,
}

pub(crate) struct Daemon {
    engine: Engine,
    config: Rc<Config>,
    modified: Option<SystemTime>,
    node: NodeName,
    debug: u8,
    inputs: Receiver<Input>,
    signals: Signals,
    media: Media,
    fifo: Fifo,
    connections: Connections,
    children: Children,
    scripts: Option<Scripts>,
    stonith: Option<Stonith>,
    watchdog: Option<Watchdog>,
    disk: Disk,
}

impl Daemon {
    /// Opens everything. `held` is as for [`Pair::new`].
    pub(crate) fn start(files: Files, held: Option<Holding>, debug: u8, disk: Disk) -> Result<Daemon, Failure> {
        let identity = files.next_identity()?;
        disk.log(Level::Info, format!("Heartbeat generation: {}", identity.generation));
        let Files { config, modified, node, keys, resources, rules, commands, media } = files;
        let (sender, inputs) = mpsc::channel(INPUTS_MAX);
        let children = Children::new(commands, sender.clone(), disk.clone())?;
        let pair = resources.as_ref().map(|_| Pair::new(&config, &node, files::hooks(), held));
        let setup = Setup {
            config: config.clone(),
            keys,
            identity,
            hosts: disk::load_hosts(),
            ids: (config.manager == Manager::Pacemaker).then(|| crate::node_ids::load(&node)).transpose()?,
            has_crashed: held.is_none(),
            rules,
            programs: children.programs(),
            pair,
        };
        Ok(Daemon {
            signals: Signals::catch().map_err(Failure::of("signals"))?,
            media: Media::open(media, config.timers.deadtime, &sender, &disk)?,
            fifo: Fifo::create()?,
            scripts: resources
                .map(|resources| Scripts::new(config.clone(), resources, sender.clone(), disk.clone()))
                .transpose()?,
            stonith: Stonith::of(&config, &node)?,
            connections: Connections::new(sender, disk.clone()),
            // nothing may fail after this, or the machine would be reset
            watchdog: open_watchdog(&config, &disk),
            engine: Engine::new(setup, now()),
            debug: debug.max(config.logging.debug),
            config,
            modified,
            node,
            inputs,
            children,
            disk,
        })
    }

    /// Runs until the engine ends.
    pub(crate) async fn run(mut self, arguments: &Arguments) -> Ending {
        // resolving names can take long, so that has a thread
        let mut rereads = JoinSet::new();
        let ending = loop {
            if let ControlFlow::Break(ending) = self.carry_out_all() {
                break ending;
            }
            tokio::select! {
                Some(input) = self.inputs.recv() => self.handle_input(input),
                () = self.fifo.changed() => self.read_fifo(),
                () = self.connections.accept() => {}
                Some(is_success) = async { self.stonith.as_mut()?.finish(&self.disk).await } => {
                    self.handle_input(Input::DeviceExit(is_success));
                }
                signal = self.signals.next() => match signal {
                    Signal::SIGHUP => {
                        let arguments = arguments.clone();
                        rereads.detach_all();
                        rereads.spawn_blocking(move || Files::read(&arguments).map(|Files { keys, modified, .. }| Reread { keys, modified }));
                    }
                    Signal::SIGUSR1 => self.debug = self.debug.saturating_add(1),
                    Signal::SIGUSR2 => self.debug = self.debug.saturating_sub(1),
                    _ => self.handle_input(Input::Shutdown),
                },
                Some(Ok(files)) = rereads.join_next() => self.handle_reread(files),
                () = tokio::time::sleep(self.engine.deadline().saturating_sub(now().monotonic)) => {}
            }
            if self.engine.deadline() <= now().monotonic {
                self.engine.tick(now());
            }
        };
        // After any other end, groups may still be running, and the watchdog shall reset the machine.
        if let Some(watchdog) = self.watchdog.filter(|_| matches!(ending, Ending::Exit | Ending::Restart(_)))
            && let Err(error) = watchdog.close()
        {
            self.disk.log(Level::Critical, format!("Cannot turn the watchdog off: {error}"));
        }
        self.signals.pass_on().await;
        ending
    }

    fn handle_input(&mut self, input: Input) {
        match input {
            Input::ScriptExit(_) => self.read_fifo(),
            Input::Client(id, ..) if !self.connections.is_open(id) => return,
            _ => {}
        }
        self.engine.handle(input, now());
    }

    fn read_fifo(&mut self) {
        self.fifo.read().into_iter().for_each(|text| self.engine.handle(Input::Fifo(text), now()));
    }

    fn handle_reread(&mut self, files: Result<Reread, Failure>) {
        match files {
            Err(failure) => self.disk.log(Level::Error, format!("{failure}; keeping the previous configuration")),
            Ok(files) if files.modified == self.modified => {
                self.disk.log(Level::Info, "Rereading authentication file.");
                self.handle_input(Input::Keys(files.keys));
            }
            Ok(_) => self.handle_input(Input::Reload),
        }
    }

    fn carry_out_all(&mut self) -> ControlFlow<Ending> {
        loop {
            let actions = self.engine.take_actions();
            if actions.is_empty() {
                self.connections.set_congested(self.engine.is_congested());
                return ControlFlow::Continue(());
            }
            actions.into_iter().try_for_each(|action| self.carry_out(action))?;
        }
    }

    fn carry_out(&mut self, action: Action) -> ControlFlow<Ending> {
        self.trace(&action);
        match action {
            Action::Transmit(packet) => self.media.transmit(&packet),
            Action::Ping(node, payload) => self.media.ping(&node, &payload),
            Action::Beat => self.beat(),
            Action::Listen => {
                self.connections.listen().unwrap_or_else(|failure| self.disk.log(Level::Error, failure.to_string()));
            }
            Action::Deliver(id, message, signal) => {
                if let Some(input) = self.connections.deliver(id, &message, signal) {
                    self.handle_input(input);
                }
            }
            Action::Close(id) => self.connections.close(id),
            Action::StoreHosts(text) => self.disk.store(disk::HOSTS, text),
            Action::StoreIds(ids) => {
                self.disk.store(disk::NODE_IDS, format!("{ids}\n"));
                if let Err(failure) = children::configure_corosync(&self.config, &ids) {
                    self.disk.log(Level::Error, failure.to_string());
                }
            }
            Action::ReadGroups => {
                let groups = self.scripts.as_mut().map_or_default(Scripts::groups);
                self.handle_input(Input::Groups(groups));
            }
            Action::Run(script) => {
                let environment = self.environment();
                if let Some(Err(failure)) = self.scripts.as_mut().map(|scripts| scripts.start(&script, environment)) {
                    self.disk.log(Level::Error, failure.to_string());
                    self.handle_input(Input::ScriptExit(false));
                }
            }
            Action::UseDevice(command) => {
                let environment = self.environment();
                if let Some(stonith) = &mut self.stonith {
                    stonith.start(command, environment);
                }
            }
            Action::StartChild(index) => {
                if let Err(error) = self.children.start(index, &self.environment()) {
                    self.disk.log(Level::Error, format!("Cannot start a child client: {error}"));
                    self.handle_input(Input::ChildExit(index, NOT_STARTED));
                }
            }
            Action::TerminateChild(index) => self.children.signal(index, Signal::SIGTERM),
            Action::KillChild(index) => self.children.signal(index, Signal::SIGKILL),
            Action::Log(level, text) => self.disk.log(level, text),
            Action::End(ending) => return ControlFlow::Break(ending),
        }
        ControlFlow::Continue(())
    }

    /// Logs scripts and the fence device from debug level 1, and sent messages from level 2.
    fn trace(&self, action: &Action) {
        let text = match action {
            Action::Run(script) if self.debug > 0 => format!("Running {script}"),
            Action::UseDevice(command) if self.debug > 0 => format!("Fence device: {command:?}"),
            Action::Transmit(packet) if self.debug > 1 => format!("Sending {}", packet.datagram.escape_ascii()),
            _ => return,
        };
        self.disk.log(Level::Debug, text);
    }

    fn beat(&mut self) {
        if let Some(Err(error)) = self.watchdog.as_ref().map(Watchdog::keep_alive) {
            self.disk.log(Level::Critical, format!("Cannot feed the watchdog: {error}"));
        }
        if let Ok(load) = fs::read_to_string("/proc/loadavg") {
            self.handle_input(Input::Load(load.trim_end().to_owned()));
        }
    }

    /// Returns the variables that scripts, plugins and child programs expect.
    fn environment(&self) -> Vec<(String, String)> {
        let (config, logging) = (&self.config, &self.config.logging);
        let file = |path: Option<&Path>| path.map_or_default(|path| path.display().to_string());
        let facility = logging.facility.and(config.parameter("logfacility"));
        let own = [
            ("HA_CURHOST", self.node.to_string()),
            ("HA_DIR", paths::CONFIGURATION.to_owned()),
            ("HA_FUNCS", path_of("shellfuncs")),
            ("HA_DATEFMT", "%Y/%m/%d_%T\t".to_owned()),
            ("HA_LOGFILE", file(logging.logfile.as_deref())),
            ("HA_DEBUGLOG", file(logging.debugfile.as_deref())),
            ("HA_LOGFACILITY", facility.unwrap_or_default().to_owned()),
            ("HA_LOGD", "no".to_owned()),
            ("HA_NICEFAILBACK", if config.auto_failback == Failback::Legacy { "" } else { "yes" }.to_owned()),
            ("HA_OSTATUS", self.engine.status().to_string()),
            ("HA_debug", self.debug.to_string()),
            ("OCF_ROOT", "/usr/lib/ocf".to_owned()),
        ];
        let settings = config.environment().map(|(name, value)| (name, value.to_owned()));
        settings.chain(own.map(|(name, value)| (name.to_owned(), value))).collect()
    }
}

/// Starts the watchdog with a timeout just above `deadtime`. Like the reference, the daemon also runs if that fails.
fn open_watchdog(config: &Config, disk: &Disk) -> Option<Watchdog> {
    let device = config.watchdog.as_ref()?.to_string_lossy();
    let complain = |error| disk.log(Level::Error, config.problem("watchdog", format!("{device}: {error}")).to_string());
    let watchdog = Watchdog::open(&device).map_err(complain).ok()?;
    watchdog
        .set_timeout((config.timers.deadtime.as_secs() + 1).try_into().unwrap_or(u32::MAX))
        .unwrap_or_else(complain);
    Some(watchdog)
}
