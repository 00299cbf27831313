//! The executor's daemons, `pacemaker-execd` and `pacemaker-remoted`: options, environment, socket, signals and processes for `core_executor`.
//!
//! Replaces `pacemaker-execd.c` (2.1.5) and `lib/common/{ipc_server,logging,mainloop}.c`. A single thread is enough, because no
//! call waits for a process.
#![forbid(unsafe_code)]
#![deny(clippy::print_stdout, clippy::print_stderr)]

mod activations;
mod arguments;
mod daemon;
mod events;
mod fencer;
mod pid_file;
mod processes;
mod records;
mod remote;
mod units;
mod watches;

use arguments::Options;
use core_executor::RELAYED_SOCKETS;
use core_messages::executor;
use core_types::{
    Level,
    paths::{AGENT_STATE, OCF_AGENTS},
};
use daemon::Daemon;
use nix::sys::signal::Signal::SIGTERM;
use std::os::unix::fs::DirBuilderExt;
use std::process::ExitCode;
use std::rc::Rc;
use sys_pacemaker_daemon::{Environment, Logger, SignalListener, exit};
use sys_process::Spawner;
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
    sys_pacemaker_daemon::run(
        kind.name(),
        environment,
        &options.log_files,
        options.verbose,
        async |environment, logger| {
            serve(kind, options.port, environment, logger.require_spawner(spawner)?, logger).await
        },
    )
}

/// Returns the changes to the environment for all agents. They set the log for agents' shell functions, and remove what makes a
/// server believe that systemd started it.
fn agent_environment(name: &str, environment: &Environment) -> Vec<(String, Option<String>)> {
    let mut changed = sys_pacemaker_daemon::log_variables(name, &sys_pacemaker_daemon::option);
    let file = changed.iter().find(|(name, _)| name == "HA_LOGFILE").filter(|_| environment.debug);
    let debug_log = file.map(|(_, file)| ("HA_DEBUGLOG".to_owned(), file.clone()));
    changed.extend(debug_log);
    changed.push(("NOTIFY_SOCKET".to_owned(), None));
    if sys_pacemaker_daemon::release().has(core_types::Change::ExecutorSetsOutputFormat) {
        changed.push(("OCF_OUTPUT_FORMAT".to_owned(), Some("text".to_owned())));
    }
    changed
}

/// Creates the agents' temporary directory, opens the socket and serves clients until SIGTERM. Returns the exit code.
async fn serve(
    kind: Kind,
    port: Option<String>,
    environment: Environment,
    spawner: Spawner,
    logger: &Rc<Logger>,
) -> Result<u8, u8> {
    let word = if kind == Kind::Remote { "remote" } else { "local" };
    logger.log(Level::Notice, "main", &format!("Starting Pacemaker {word} executor"));
    if let Err(error) = std::fs::DirBuilder::new().recursive(true).mode(0o755).create(AGENT_STATE) {
        let text = format!("Could not create resource agent temporary directory {AGENT_STATE}: {error}");
        logger.log(Level::Warning, "main", &text);
    }
    let relayed = RELAYED_SOCKETS.iter().map(|(name, _)| *name).filter(|_| kind == Kind::Remote);
    let names: Vec<&str> = [executor::NAME].into_iter().chain(relayed).collect();
    let sockets = sys_pacemaker_daemon::bind(&names, &environment).map_err(|error| {
        let text = format!("Could not start {} IPC server: {error}", executor::NAME);
        logger.log(Level::Error, "mainloop_add_ipc_server_with_prio", &text);
        let code = logger.fatal("Failed to create IPC server: shutting down and inhibiting respawn");
        if kind == Kind::Remote {
            logger.log(Level::Warning, "main", "Verify pacemaker and pacemaker_remote are not both enabled");
        }
        code
    })?;
    let port = (kind == Kind::Remote).then(|| remote::Port::open(port, logger)).transpose().map_err(|reason| {
        logger.log(Level::Error, "lrmd_init_remote_tls_server", &reason);
        logger.fatal("Failed to create TLS listener: shutting down and staying down")
    })?;
    let daemon = Rc::new(Daemon::new(kind, environment, spawner, logger.clone()));
    daemon.inherit_work();
    spawn_local(daemon.clone().run_events());
    sys_pacemaker_daemon::serve(&daemon, sockets);
    if let Some(port) = port {
        spawn_local(port.serve(daemon.clone()));
    }
    let text = format!("Pacemaker {word} executor successfully started and accepting connections");
    logger.log(Level::Notice, "main", &text);
    logger.log(Level::Notice, "main", &format!("OCF resource agent search path is {OCF_AGENTS}"));
    run_until_terminated(&daemon, SignalListener::new(SIGTERM, logger)?).await;
    Ok(exit::OK)
}

/// Runs the executor's timers until SIGTERM ends the daemon: at once, or on a remote node when the relay allows it.
async fn run_until_terminated(daemon: &Rc<Daemon>, mut terminate: SignalListener) {
    loop {
        tokio::select! {
            () = daemon.exit.notified() => break,
            () = terminate.wait() => {}
            () = daemon.run_timers() => {}
        }
        daemon.with_executor(|executor, now| match executor.relay() {
            Some(relay) => relay.handle_termination(now.monotonic),
            None => daemon.exit.notify_one(),
        });
    }
    daemon.shut_down();
    daemon.wait_for_alerts().await;
}
