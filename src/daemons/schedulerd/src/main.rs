//! The scheduler's daemon: options, environment, socket, signals and files for `core_scheduler`.
//!
//! Replaces `daemons/schedulerd` (2.1.5).
#![forbid(unsafe_code)]
#![deny(clippy::print_stdout, clippy::print_stderr)]

mod arguments;
mod daemon;
mod inputs;

use core_messages::scheduler;
use core_types::{Level, paths};
use daemon::Daemon;
use std::{process::ExitCode, rc::Rc};
use sys_pacemaker_daemon::{Environment, Logger, exit};
use tokio::signal::unix::{SignalKind, signal};

/// Name of the daemon.
const NAME: &std::ffi::CStr = c"pacemaker-schedulerd";

fn main() -> ExitCode {
    sys_os::abort_on_panic(NAME);
    arguments::parse(std::env::args_os().skip(1)).execute(run)
}

/// Opens the log and runs the daemon. Returns the exit code.
fn run(verbose: u8) -> u8 {
    sys_os::limit_malloc_retention();
    let environment = Environment::read("pacemaker-schedulerd");
    let logger = Rc::new(Logger::open(NAME, &environment, &[], verbose));
    sys_pacemaker_daemon::enter_core_dump_dir(&logger);
    let code = serve(environment, &logger);
    logger.log(Level::Info, "crm_exit", &format!("Exiting pacemaker-schedulerd | with status {code}"));
    code
}

/// Checks that inputs can be saved, opens the socket and serves clients until SIGTERM. Returns the exit code.
fn serve(environment: Environment, logger: &Rc<Logger>) -> u8 {
    let log = |level, text: &str| logger.log(level, "main", text);
    log(Level::Notice, "Starting Pacemaker scheduler");
    if let Err(error) = inputs::check_folder() {
        log(Level::Error, &format!("Terminating due to bad permissions on {}: {error}", paths::SCHEDULER_INPUTS));
        return exit::FATAL;
    }
    let runtime = match tokio::runtime::Builder::new_current_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => {
            log(Level::Error, &format!("Could not start the event loop: {error}"));
            return exit::FATAL;
        }
    };
    tokio::task::LocalSet::new().block_on(&runtime, async {
        let sockets = match sys_pacemaker_daemon::bind(&[scheduler::NAME], &environment) {
            Ok(sockets) => sockets,
            Err(error) => {
                log(Level::Error, &format!("Could not start {} IPC server: {error}", scheduler::NAME));
                log(Level::Error, "Failed to create pacemaker-schedulerd server: exiting and inhibiting respawn");
                return exit::FATAL;
            }
        };
        let Ok(mut terminate) = signal(SignalKind::terminate()) else {
            log(Level::Error, "Could not install signal handlers");
            return exit::FATAL;
        };
        sys_pacemaker_daemon::serve(&Rc::new(Daemon::new(environment, logger.clone())), sockets);
        log(Level::Notice, "Pacemaker scheduler successfully started and accepting connections");
        terminate.recv().await;
        let number = nix::sys::signal::Signal::SIGTERM as i32;
        let text = format!("Caught 'Terminated' signal | {number} (invoking handler)");
        logger.log(Level::Notice, "crm_signal_dispatch", &text);
        exit::OK
    })
}
