//! The controller: command line, connections to corosync, to the other daemons and to remote nodes, clients, timers and signals
//! for `core_controller`.
//!
//! Replaces `daemons/controld` (2.1.5). It never blocks: calls to other daemons run on separate threads.
#![forbid(unsafe_code)]
#![deny(clippy::print_stdout, clippy::print_stderr)]

mod agents;
mod arguments;
mod attributes;
mod daemon;
mod executor;
mod fencer;
mod load;
mod machine;
mod queues;
mod quorum;
mod remote;
mod scheduler;
mod sessions;

use core_messages::controller;
use core_types::Level;
use daemon::Daemon;
use std::{process::ExitCode, rc::Rc};
use sys_pacemaker_daemon::{Environment, Logger, Service, exit};
use sys_process::Spawner;
use tokio::signal::unix::{SignalKind, signal};

/// Name of the daemon.
const NAME: &std::ffi::CStr = c"pacemaker-controld";

fn main() -> ExitCode {
    sys_os::abort_on_panic(NAME);
    arguments::parse(std::env::args_os().skip(1)).execute(run)
}

/// Opens the log and runs the daemon in an event loop. Returns the exit code.
fn run(verbose: u8) -> u8 {
    sys_os::limit_malloc_retention();
    let environment = Environment::read("pacemaker-controld");
    // before any file is opened: agents do not inherit descriptors that are open now
    let spawner = Spawner::new(Vec::new());
    let logger = Rc::new(Logger::open(NAME, &environment, &[], verbose));
    sys_pacemaker_daemon::enter_core_dump_dir(&logger);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let code = match (runtime, spawner) {
        (Ok(runtime), Ok(spawner)) => {
            let code = tokio::task::LocalSet::new().block_on(&runtime, serve(environment, spawner, &logger));
            // calls that still wait for a reply are abandoned
            runtime.shutdown_background();
            code
        }
        (Err(error), _) => {
            logger.log(Level::Error, "main", &format!("Could not start the event loop: {error}"));
            exit::FATAL
        }
        (_, Err(errno)) => {
            logger.log(Level::Error, "main", &format!("Could not prepare the start of agents: {}", errno.desc()));
            exit::FATAL
        }
    };
    logger.log(Level::Info, "crm_exit", &format!("Exiting pacemaker-controld | with status {code}"));
    code
}

/// Connects to the other daemons, opens the socket and runs the controller until it ends. SIGTERM begins its shutdown.
/// Returns the exit code.
async fn serve(environment: Environment, spawner: Spawner, logger: &Rc<Logger>) -> u8 {
    let log = |level, text: &str| logger.log(level, "main", text);
    log(Level::Notice, "Starting Pacemaker controller");
    let Ok(mut terminate) = signal(SignalKind::terminate()) else {
        log(Level::Error, "Could not install signal handlers");
        return exit::FATAL;
    };
    let daemon = tokio::select! {
        daemon = Daemon::connect(environment, spawner, logger.clone()) => daemon,
        // after a crash, resources may run, and only a controller that has joined can stop them
        _ = terminate.recv(), if !sys_pacemaker_daemon::is_respawned() => return exit::OK,
    };
    let daemon = match daemon {
        Ok(daemon) => Rc::new(daemon),
        Err(code) => return code,
    };
    let sockets = match sys_pacemaker_daemon::bind(&[controller::NAME], daemon.environment()) {
        Ok(sockets) => sockets,
        Err(error) => {
            log(Level::Error, &format!("Could not start {} IPC server: {error}", controller::NAME));
            return exit::FATAL;
        }
    };
    sys_pacemaker_daemon::serve(&daemon, sockets);
    let ended = daemon.clone().run();
    tokio::pin!(ended);
    loop {
        tokio::select! {
            code = &mut ended => {
                daemon.leave();
                return code;
            }
            _ = terminate.recv() => {
                let number = nix::sys::signal::Signal::SIGTERM as i32;
                let text = format!("Caught 'Terminated' signal | {number} (invoking handler)");
                logger.log(Level::Notice, "crm_signal_dispatch", &text);
                daemon.stop();
            }
        }
    }
}
