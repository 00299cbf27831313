//! The executor's daemons, `pacemaker-execd` and `pacemaker-remoted`: options, environment, socket, signals and processes for `core_executor`.
//!
//! Replaces `pacemaker-execd.c` (2.1.5) and `lib/common/{ipc_server,logging,mainloop}.c`. A single thread is enough, because no
//! call waits for a process.
#![forbid(unsafe_code)]
#![deny(clippy::print_stdout, clippy::print_stderr)]

mod arguments;
mod daemon;
mod events;
mod fencer;
mod processes;
mod records;
mod remote;
mod units;

use arguments::Options;
use core_executor::RELAYED_SOCKETS;
use core_messages::executor;
use core_types::{
    Level,
    paths::{AGENT_STATE, OCF_AGENTS},
};
use daemon::Daemon;
use std::os::unix::fs::DirBuilderExt;
use std::process::ExitCode;
use std::rc::Rc;
use sys_pacemaker_daemon::{Environment, Logger, Service, exit};
use sys_process::Spawner;
use tokio::signal::unix::{SignalKind, signal};
use tokio::task::spawn_local;

/// One of the two daemons.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// That of a cluster node.
    Local,
    /// That of a remote node.
    Remote,
}

impl Kind {
    fn name(self) -> &'static std::ffi::CStr {
        if self == Kind::Remote { c"pacemaker-remoted" } else { c"pacemaker-execd" }
    }
}

/// Runs a daemon with this process's command line.
#[must_use]
pub fn run(kind: Kind) -> ExitCode {
    sys_os::abort_on_panic(kind.name());
    if let Some(code) = (kind == Kind::Remote).then(remote::container::start_daemon).flatten() {
        return code.into();
    }
    arguments::parse(kind, std::env::args_os().skip(1)).execute(|options| start(kind, options))
}

/// Prepares the start of agents, opens the log and runs the daemon. Returns the exit code.
fn start(kind: Kind, options: Options) -> u8 {
    let name = kind.name().to_string_lossy();
    let environment = Environment::read(&name);
    // before any file is opened: agents do not inherit descriptors that are open now
    let spawner = Spawner::new(agent_environment(&name, &environment));
    let logger = Rc::new(Logger::open(kind.name(), &environment, &options.log_files, options.verbose));
    sys_pacemaker_daemon::enter_core_dump_dir(&logger);
    let code = match spawner {
        Ok(spawner) => serve(kind, options.port, environment, spawner, &logger),
        Err(errno) => {
            logger.log(Level::Error, "main", &format!("Could not prepare the start of agents: {}", errno.desc()));
            exit::FATAL
        }
    };
    logger.log(Level::Info, "crm_exit", &format!("Exiting {name} | with status {code}"));
    code
}

/// Returns the changes to the environment for all agents. They set the log for agents' shell functions, and remove what makes a
/// server believe that systemd started it.
fn agent_environment(name: &str, environment: &Environment) -> Vec<(String, Option<String>)> {
    let mut changed = sys_pacemaker_daemon::log_variables(name, &sys_pacemaker_daemon::option);
    let file = changed.iter().find(|(name, _)| name == "HA_LOGFILE").filter(|_| environment.debug);
    let debug_log = file.map(|(_, file)| ("HA_DEBUGLOG".to_owned(), file.clone()));
    changed.extend(debug_log);
    changed.push(("NOTIFY_SOCKET".to_owned(), None));
    changed
}

/// Creates the agents' temporary directory, opens the socket and serves clients until SIGTERM. Returns the exit code.
fn serve(kind: Kind, port: Option<String>, environment: Environment, spawner: Spawner, logger: &Rc<Logger>) -> u8 {
    let word = if kind == Kind::Remote { "remote" } else { "local" };
    logger.log(Level::Notice, "main", &format!("Starting Pacemaker {word} executor"));
    if let Err(error) = std::fs::DirBuilder::new().recursive(true).mode(0o755).create(AGENT_STATE) {
        let text = format!("Could not create resource agent temporary directory {AGENT_STATE}: {error}");
        logger.log(Level::Warning, "main", &text);
    }
    let runtime = match tokio::runtime::Builder::new_current_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => {
            logger.log(Level::Error, "main", &format!("Could not start the event loop: {error}"));
            return exit::FATAL;
        }
    };
    let relayed = RELAYED_SOCKETS.iter().map(|(name, _)| *name).filter(|_| kind == Kind::Remote);
    let names: Vec<&str> = [executor::NAME].into_iter().chain(relayed).collect();
    let code = tokio::task::LocalSet::new().block_on(&runtime, async {
        let sockets = match sys_pacemaker_daemon::bind(&names, &environment) {
            Ok(sockets) => sockets,
            Err(error) => {
                let text = format!("Could not start {} IPC server: {error}", executor::NAME);
                logger.log(Level::Error, "mainloop_add_ipc_server_with_prio", &text);
                let text = "Failed to create IPC server: shutting down and inhibiting respawn";
                logger.log(Level::Error, "main", text);
                if kind == Kind::Remote {
                    logger.log(Level::Warning, "main", "Verify pacemaker and pacemaker_remote are not both enabled");
                }
                return exit::FATAL;
            }
        };
        let port = match (kind == Kind::Remote).then(|| remote::Port::open(port, logger)).transpose() {
            Ok(port) => port,
            Err(reason) => {
                logger.log(Level::Error, "lrmd_init_remote_tls_server", &reason);
                logger.log(Level::Error, "main", "Failed to create TLS listener: shutting down and staying down");
                return exit::FATAL;
            }
        };
        let daemon = Rc::new(Daemon::new(kind, environment, spawner, logger.clone()));
        daemon.inherit_work();
        spawn_local(daemon.clone().run_events());
        sys_pacemaker_daemon::serve(&daemon, sockets);
        if let Some(port) = port {
            spawn_local(port.serve(daemon.clone()));
        }
        daemon.log(
            Level::Notice,
            "main",
            &format!("Pacemaker {word} executor successfully started and accepting connections"),
        );
        daemon.log(Level::Notice, "main", &format!("OCF resource agent search path is {OCF_AGENTS}"));
        run_until_terminated(&daemon).await
    });
    // a fetch of schemas may still wait for its reply
    runtime.shutdown_background();
    code
}

/// Runs the executor's timers until SIGTERM ends the daemon: at once, or on a remote node when the relay allows it.
async fn run_until_terminated(daemon: &Rc<Daemon>) -> u8 {
    let Ok(mut terminate) = signal(SignalKind::terminate()) else {
        daemon.log(Level::Error, "main", "Could not install signal handlers");
        return exit::FATAL;
    };
    loop {
        tokio::select! {
            () = daemon.exit.notified() => break,
            _ = terminate.recv() => {}
            () = daemon.run_timers() => {}
        }
        let number = nix::sys::signal::Signal::SIGTERM as i32;
        let text = format!("Caught 'Terminated' signal | {number} (invoking handler)");
        daemon.log(Level::Notice, "crm_signal_dispatch", &text);
        daemon.with_executor(|executor, now| match executor.relay() {
            Some(relay) => relay.handle_termination(now.monotonic),
            None => daemon.exit.notify_one(),
        });
    }
    daemon.shut_down();
    daemon.wait_for_alerts().await;
    exit::OK
}
