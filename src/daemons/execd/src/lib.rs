//! The executor's daemon: options, environment, socket, signals and processes for `core_executor`.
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
mod units;

use arguments::Options;
use core_messages::executor;
use core_types::{
    Level,
    paths::{AGENT_STATE, OCF_AGENTS},
};
use daemon::Daemon;
use std::os::unix::fs::DirBuilderExt;
use std::process::ExitCode;
use std::rc::Rc;
use sys_pcmk::{Environment, Logger, Service, exit};
use sys_process::Spawner;
use tokio::signal::unix::{SignalKind, signal};
use tokio::task::spawn_local;

/// Name of the daemon.
const NAME: &std::ffi::CStr = c"pacemaker-execd";

fn main() -> ExitCode {
    sys_os::abort_on_panic(NAME);
    arguments::parse(std::env::args_os().skip(1)).execute(run)
}

/// Prepares the start of agents, opens the log and runs the daemon. Returns the exit code.
fn run(options: Options) -> u8 {
    let environment = Environment::read("pacemaker-execd");
    // before any file is opened: agents do not inherit descriptors that are open now
    let spawner = Spawner::new(agent_environment(&environment));
    let logger = Rc::new(Logger::open(NAME, &environment, &options.log_files, options.verbose));
    sys_pcmk::enter_core_dump_dir(&logger);
    let code = match spawner {
        Ok(spawner) => serve(environment, spawner, &logger),
        Err(errno) => {
            logger.log(Level::Error, "main", &format!("Could not prepare the start of agents: {}", errno.desc()));
            exit::FATAL
        }
    };
    logger.log(Level::Info, "crm_exit", &format!("Exiting pacemaker-execd | with status {code}"));
    code
}

/// Returns the changes to the environment for all agents. They set the log for agents' shell functions, and remove what makes a
/// server believe that systemd started it.
fn agent_environment(environment: &Environment) -> Vec<(String, Option<String>)> {
    let mut changed = sys_pcmk::log_variables("pacemaker-execd", &sys_pcmk::option);
    let file = changed.iter().find(|(name, _)| name == "HA_LOGFILE").filter(|_| environment.debug);
    let debug_log = file.map(|(_, file)| ("HA_DEBUGLOG".to_owned(), file.clone()));
    changed.extend(debug_log);
    changed.push(("NOTIFY_SOCKET".to_owned(), None));
    changed
}

/// Creates the agents' temporary directory, opens the socket and serves clients until SIGTERM. Returns the exit code.
fn serve(environment: Environment, spawner: Spawner, logger: &Rc<Logger>) -> u8 {
    logger.log(Level::Notice, "main", "Starting Pacemaker local executor");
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
    tokio::task::LocalSet::new().block_on(&runtime, async {
        let sockets = match sys_pcmk::bind(&[executor::NAME], &environment) {
            Ok(sockets) => sockets,
            Err(error) => {
                let text = format!("Could not start {} IPC server: {error}", executor::NAME);
                logger.log(Level::Error, "mainloop_add_ipc_server_with_prio", &text);
                let text = "Failed to create IPC server: shutting down and inhibiting respawn";
                logger.log(Level::Error, "main", text);
                return exit::FATAL;
            }
        };
        let daemon = Rc::new(Daemon::new(environment, spawner, logger.clone()));
        daemon.inherit_work();
        spawn_local(daemon.clone().run_events());
        sys_pcmk::serve(&daemon, sockets);
        daemon.log(Level::Notice, "main", "Pacemaker local executor successfully started and accepting connections");
        daemon.log(Level::Notice, "main", &format!("OCF resource agent search path is {OCF_AGENTS}"));
        run_until_terminated(&daemon).await
    })
}

/// Runs the executor's timers until SIGTERM ends the daemon.
async fn run_until_terminated(daemon: &Rc<Daemon>) -> u8 {
    let Ok(mut terminate) = signal(SignalKind::terminate()) else {
        daemon.log(Level::Error, "main", "Could not install signal handlers");
        return exit::FATAL;
    };
    tokio::select! {
        _ = terminate.recv() => {}
        () = daemon.run_timers() => {}
    }
    let number = nix::sys::signal::Signal::SIGTERM as i32;
    let text = format!("Caught 'Terminated' signal | {number} (invoking handler)");
    daemon.log(Level::Notice, "crm_signal_dispatch", &text);
    daemon.shut_down();
    daemon.wait_for_alerts().await;
    exit::OK
}
