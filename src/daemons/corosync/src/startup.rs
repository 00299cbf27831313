//! Starts the daemon: from the command line to a running engine, in the order of the reference's `main()` in `main.c`.

use crate::buffers::SharedFiles;
use crate::logger::{self, Logger};
use crate::machine::HardwareWatchdog;
use crate::network::Network;
use crate::reload::RunningConfig;
use crate::ring_id::RingIds;
use crate::shell::DaemonShell;
use crate::state_file::{self, StateFiles};
use crate::stats::DaemonIo;
use crate::totem_config::totem_config;
use crate::{blackbox, clock, exit};
use core_corosync_config::map::Map;
use core_corosync_config::{CgroupMove, Priority, ProcessOptions, TotemConfig};
use core_corosync_engine::Engine;
use core_corosync_engine::service::Service;
use core_totem::Totem;
use core_types::{CorosyncRelease, Level, paths};
use std::path::{Path, PathBuf};
use sys_corosync_config::{Machine, read_totem};
use sys_os::{LockError, LockFile};
use sys_qb::TransportType;

/// Returns the features of this build, as the reference names them.
pub(crate) fn features(release: CorosyncRelease) -> String {
    [&["monitoring", "watchdog", "systemd"][..], release.features()].concat().join(" ")
}

/// The exit code of a failed start. The reason was logged or printed already.
pub(crate) struct Failed(pub(crate) i32);

/// A daemon that has read its configuration and opened its log, but no sockets.
pub(crate) struct Configured {
    machine: Machine,
    map: Map,
    totem: TotemConfig,
    options: ProcessOptions,
    pub(crate) logger: Logger,
    state_dir: PathBuf,
    links: Vec<(Level, String)>,
}

/// A daemon that holds the lock file and has opened its transport, but has not loaded its services.
pub(crate) struct Ready {
    pub(crate) engine: Engine,
    pub(crate) shell: DaemonShell,
    pub(crate) services: Vec<Box<dyn Service>>,
    pub(crate) running: RunningConfig,
    /// Log lines about the links, for after the services are loaded.
    pub(crate) links: Vec<(Level, String)>,
    pub(crate) lock: LockFile,
    pub(crate) files: StateFiles,
    pub(crate) written: state_file::Results,
}

/// Reads and checks the configuration, opens the log and changes to the state directory. With `test` (`-t`), logs no
/// lines about starting.
pub(crate) fn configure(file: &Path, test: bool) -> Result<Configured, Failed> {
    let release = sys_corosync_config::find_release().map_err(|reason| refuse_before_log(&reason))?;
    let machine = Machine { file: file.to_owned(), release };
    let mut map = Map::new();
    core_corosync_config::set_read_only_keys(&mut map);
    let sources = sys_corosync_config::parse(&machine, &mut map).map_err(|reason| refuse_before_log(&reason))?;
    let mut logger = Logger::new();
    if let Err(error) = logger.configure(&map) {
        // One of them may be the cause.
        sources.slips.iter().for_each(|slip| sys_os::print_error(format_args!("{slip}\n")));
        sys_os::print_error(format_args!(
            "{}
",
            sources.locate(error)
        ));
        return Err(Failed(exit::LOG_CONFIG));
    }
    if !test {
        logger.log("MAIN", Level::Notice, format_args!("Corosync Cluster Engine {} starting up", release.version()));
        logger.log("MAIN", Level::Info, format_args!("Corosync built-in features: {}", features(release)));
    }
    for slip in &sources.slips {
        logger.log("MAIN", Level::Warning, format_args!("{slip}"));
    }
    let state_dir = choose_state_dir(&map, &mut logger);
    if let Err(error) = std::env::set_current_dir(&state_dir) {
        let (directory, reason) = (state_dir.display(), sys_corosync_config::error_without_errno(&error));
        logger.log("MAIN", Level::Error, format_args!("Cannot chdir to state directory {directory}. {reason}"));
        return Err(Failed(exit::STATE_DIR));
    }
    blackbox::set_directory(&state_dir);
    sys_os::on_crash(|| {
        let _ignored = blackbox::store(); // the process is about to end
        logger::flush();
    });
    let read = read_totem(&machine, &mut map, |line| logger.log("MAIN", Level::Warning, format_args!("{line}")));
    let (totem, options) = read.map_err(|error| {
        logger.log("MAIN", Level::Error, format_args!("{}", sources.locate(error)));
        Failed(exit::CONFIG)
    })?;
    Ok(Configured { machine, map, totem, options, logger, state_dir, links: Vec::new() })
}

/// Returns `system.state_dir`, else systemd's `STATE_DIRECTORY`, else the default. Ignores the variable with a warning
/// unless it is the absolute path of one directory, because corosync 3.1.7 starts with any value.
fn choose_state_dir(map: &Map, logger: &mut Logger) -> PathBuf {
    if let Some(configured) = map.text("system.state_dir") {
        return configured.into();
    }
    if let Some(directory) = std::env::var_os("STATE_DIRECTORY").map(PathBuf::from) {
        if directory.is_absolute() && directory.is_dir() {
            return directory;
        }
        let line = format_args!("Ignoring STATE_DIRECTORY {directory:?}: not the absolute path of a directory");
        logger.log("MAIN", Level::Warning, line);
    }
    paths::COROSYNC_STATE.into()
}

/// Writes an error in the configuration to standard error and syslog, as the log is not configured yet.
fn refuse_before_log(reason: &str) -> Failed {
    sys_os::print_error(format_args!("{reason}\n"));
    sys_os::Syslog::open(c"corosync", 0).write(Level::Error as u8, reason);
    Failed(exit::CONFIG)
}

impl Configured {
    /// Sets real-time scheduling or the priority. Errors are logged and not fatal.
    pub(crate) fn set_scheduling(&mut self) {
        let options = &self.options;
        if options.move_to_root_cgroup == CgroupMove::Yes {
            self.logger.move_to_root_cgroup();
        }
        let mut priority = options.priority;
        if options.sched_rr {
            let quiet = options.move_to_root_cgroup == CgroupMove::Auto;
            let mut set = self.logger.set_realtime_scheduling(quiet);
            if !set && quiet {
                self.logger.move_to_root_cgroup();
                set = self.logger.set_realtime_scheduling(false);
            }
            priority = if set { Priority::Nice(0) } else { Priority::Max };
        }
        let nice = match priority {
            Priority::Max => i32::MIN,
            Priority::Min => i32::MAX,
            Priority::Nice(nice) => nice,
        };
        if nice != 0
            && let Err(errno) = sys_os::set_group_priority(nice)
        {
            let (text, number) = (errno.desc(), errno as i32);
            let line = format_args!("Could not set priority {nice}: {text} ({number})");
            self.logger.log("MAIN", Level::Warning, line);
        }
    }

    /// Locks memory, acquires the lock file, opens the transport and creates the engine.
    pub(crate) fn prepare(mut self, lock_file: &Path) -> Result<Ready, Box<(Failed, Logger)>> {
        if let Err(error) = sys_os::lock_memory() {
            self.logger.log("MAIN", Level::Warning, format_args!("{error}"));
        }
        let lock = match LockFile::acquire(lock_file) {
            Ok(lock) => lock,
            Err(error) => {
                self.logger.log("MAIN", Level::Error, format_args!("{error}"));
                let already = matches!(error, LockError::AlreadyRunning);
                let code = if already { exit::ALREADY_RUNNING } else { exit::LOCK };
                return Err(Box::new((Failed(code), self.logger)));
            }
        };
        let (files, written) = match StateFiles::start(self.state_dir.clone()) {
            Ok(started) => started,
            Err(error) => {
                self.logger.log(
                    "MAIN",
                    Level::Error,
                    format_args!("Can't start the thread for the state directory: {error}"),
                );
                return Err(Box::new((Failed(exit::FATAL), self.logger)));
            }
        };
        match self.open(&files) {
            Ok((engine, network, services, ring_ids)) => {
                let io = DaemonIo { clients: Default::default(), network, schedmiss: Default::default() };
                let ipc = if self.options.socket_ipc { TransportType::Socket } else { TransportType::Shm };
                let shell = DaemonShell::new(io, self.logger, ring_ids, ipc);
                let running = RunningConfig { machine: self.machine, totem: self.totem };
                Ok(Ready { engine, shell, services, running, links: self.links, lock, files, written })
            }
            Err(failed) => Err(Box::new((failed, self.logger))),
        }
    }

    /// Opens the ring id file and the transport, and creates the engine and the services. Moves the map into the
    /// engine. Logs the reason of a failure.
    #[allow(clippy::type_complexity, reason = "its only caller destructures the result")]
    fn open(&mut self, files: &StateFiles) -> Result<(Engine, Network, Vec<Box<dyn Service>>, RingIds), Failed> {
        let name = match self.totem.transport {
            core_corosync_config::TransportKind::Knet => "Kronosnet",
            core_corosync_config::TransportKind::Udpu => "UDP/IP Unicast",
            core_corosync_config::TransportKind::Udp => "UDP/IP Multicast",
            core_corosync_config::TransportKind::Heartbeat => "Heartbeat",
        };
        self.logger.log("TOTEM", Level::Notice, format_args!("Initializing transport ({name})."));
        let nodeid = self.totem.nodeid;
        let ring_ids = RingIds::open(files.clone(), nodeid).map_err(|error| {
            let (directory, reason) = (self.state_dir.display(), sys_corosync_config::error_with_errno(&error));
            let line = format_args!("Couldn't create ringid file '{directory}/ringid_{nodeid}': {reason}");
            self.logger.log("MAIN", Level::Error, line);
            Failed(exit::STORE_RING_ID)
        })?;
        let opened = Network::open(&self.totem, self.options.allow_knet_handle_fallback, &mut self.links);
        if self.totem.transport == core_corosync_config::TransportKind::Knet && opened.is_ok() {
            self.logger.log("TOTEM", Level::Info, format_args!("totemknet initialized"));
        }
        let network = opened.map_err(|reason| {
            log_links(&mut self.logger, &self.links);
            self.logger.log("TOTEM", Level::Error, format_args!("{reason}"));
            self.logger.log("MAIN", Level::Error, format_args!("Can't initialize TOTEM layer"));
            Failed(exit::FATAL)
        })?;
        let map = std::mem::take(&mut self.map);
        let services = services(&map, files, self.machine.release);
        let totem = Totem::new(totem_config(&self.totem, ring_ids.last(), clock::wall()), clock::monotonic());
        Ok((Engine::new(nodeid, map, totem), network, services, ring_ids))
    }
}

/// Writes the lines from opening the transport to the log, under the subsystem `TOTEM`.
pub(crate) fn log_links(logger: &mut Logger, lines: &[(Level, String)]) {
    for (level, line) in lines {
        logger.log("TOTEM", *level, format_args!("{line}"));
    }
}

/// Returns the configured services in their start order.
fn services(map: &Map, files: &StateFiles, release: CorosyncRelease) -> Vec<Box<dyn Service>> {
    let mut services: Vec<Box<dyn Service>> = vec![
        Box::new(core_corosync_engine::cmap::Cmap::new()),
        Box::new(core_corosync_engine::cfg::Cfg::new()),
        Box::new(core_corosync_engine::cpg::Cpg::new(SharedFiles::default())),
        Box::new(core_corosync_engine::monitor::Pload::new()),
        Box::new(core_corosync_engine::monitor::Mon::new(sys_os::machine::memory_used, sys_os::machine::load_15min)),
        Box::new(core_corosync_engine::monitor::Wd::new(HardwareWatchdog::default())),
        Box::new(core_corosync_engine::quorum::Quorum::new()),
    ];
    if map.text("quorum.provider") == Some("corosync_votequorum") {
        services.push(Box::new(core_corosync_engine::votequorum::Votequorum::new(files.clone()).for_release(release)));
    }
    services
}

impl Logger {
    /// Moves this process to the root cgroup, where real-time scheduling is allowed. A failure is only logged.
    fn move_to_root_cgroup(&mut self) {
        match sys_os::move_to_root_cgroup() {
            Ok(Some(version)) => {
                self.log("MAIN", Level::Debug, format_args!("Moving main pid to cgroup v{version} root cgroup"));
            }
            Ok(None) => self.log("MAIN", Level::Debug, format_args!("system without cgroup")),
            Err(_) => {
                self.log("MAIN", Level::Warning, format_args!("Can't write corosync pid into cgroups tasks file"));
            }
        }
    }

    /// Sets `SCHED_RR` at the highest priority for the daemon. Returns whether that worked. Logs a refusal unless
    /// `quiet` is set.
    fn set_realtime_scheduling(&mut self, quiet: bool) -> bool {
        let set = sys_os::highest_rr_priority().and_then(|priority| {
            sys_os::round_robin(priority).inspect_err(|errno| {
                if !quiet {
                    let (text, number) = (errno.desc(), *errno as i32);
                    let line = format_args!("Could not set SCHED_RR at priority {priority}: {text} ({number})");
                    self.log("MAIN", Level::Warning, line);
                }
            })
        });
        set.is_ok()
    }
}
