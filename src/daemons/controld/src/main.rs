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
use nix::sys::signal::Signal::SIGTERM;
use std::{process::ExitCode, rc::Rc};
use sys_pacemaker_daemon::{Environment, Logger, Service, SignalListener, exit};
use sys_process::Spawner;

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
    sys_pacemaker_daemon::run(NAME, environment, &[], verbose, async |environment, logger| {
        serve(environment, logger.require_spawner(spawner)?, logger).await
    })
}

/// Connects to the other daemons, opens the socket and runs the controller until it ends. SIGTERM begins its shutdown.
/// Returns the exit code.
async fn serve(environment: Environment, spawner: Spawner, logger: &Rc<Logger>) -> Result<u8, u8> {
    logger.log(Level::Notice, "main", "Starting Pacemaker controller");
    let mut terminate = SignalListener::new(SIGTERM, logger)?;
    let daemon = tokio::select! {
        daemon = Daemon::connect(environment, spawner, logger.clone()) => Rc::new(daemon?),
        // after a crash, resources may run, and only a controller that has joined can stop them
        () = terminate.wait(), if !sys_pacemaker_daemon::is_respawned() => return Ok(exit::OK),
    };
    let sockets = sys_pacemaker_daemon::bind(&[controller::NAME], daemon.environment())
        .map_err(|error| logger.fatal(&format!("Could not start {} IPC server: {error}", controller::NAME)))?;
    sys_pacemaker_daemon::serve(&daemon, sockets);
    let ended = daemon.clone().run();
    tokio::pin!(ended);
    loop {
        tokio::select! {
            code = &mut ended => {
                daemon.leave();
                return Ok(code);
            }
            () = terminate.wait() => daemon.stop(),
        }
    }
}
