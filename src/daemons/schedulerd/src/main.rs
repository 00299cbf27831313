//! The scheduler's daemon: options, environment, socket, signals and files for `core_scheduler`.
//!
//! Replaces `daemons/schedulerd` (2.1.5).
#![forbid(unsafe_code)]
#![deny(clippy::print_stdout, clippy::print_stderr)]

mod arguments;
mod daemon;
mod inputs;
mod saver;

use core_messages::scheduler;
use core_types::{Level, paths};
use daemon::Daemon;
use nix::sys::signal::Signal::SIGTERM;
use saver::Saver;
use std::{process::ExitCode, rc::Rc};
use sys_pacemaker_daemon::{Environment, Logger, SignalListener, exit};

/// Name of the daemon.
const NAME: &std::ffi::CStr = c"pacemaker-schedulerd";

fn main() -> ExitCode {
    sys_os::abort_on_panic(NAME);
    arguments::parse(std::env::args_os().skip(1)).execute(run)
}

/// Opens the log and runs the daemon. Returns the exit code.
fn run(verbose: u8) -> u8 {
    sys_os::limit_malloc_retention();
    sys_pacemaker_daemon::run(NAME, Environment::read("pacemaker-schedulerd"), &[], verbose, serve)
}

/// Checks that inputs can be saved, opens the socket and serves clients until SIGTERM. Returns the exit code.
async fn serve(environment: Environment, logger: &Rc<Logger>) -> Result<u8, u8> {
    let log = |level, text: &str| logger.log(level, "main", text);
    log(Level::Notice, "Starting Pacemaker scheduler");

    let mut reasons = Vec::new();
    if !sys_pacemaker_daemon::can_write(paths::SCHEDULER_INPUTS.as_ref(), None, &mut reasons) {
        logger.log_all(&reasons);
        return Err(logger.fatal(&format!("Terminating due to bad permissions on {}", paths::SCHEDULER_INPUTS)));
    }

    let sockets = sys_pacemaker_daemon::bind(&[scheduler::NAME], &environment).map_err(|error| {
        log(Level::Error, &format!("Could not start {} IPC server: {error}", scheduler::NAME));
        logger.fatal("Failed to create pacemaker-schedulerd server: exiting and inhibiting respawn")
    })?;
    let mut terminate = SignalListener::new(SIGTERM, logger)?;
    let (report, mut reports) = tokio::sync::mpsc::unbounded_channel();
    let saver = Saver::start(move |line| drop(report.send(line)))
        .map_err(|error| logger.fatal(&format!("Could not start the thread that saves inputs: {error}")))?;
    let daemon = Rc::new(Daemon::new(environment, logger.clone(), saver));
    sys_pacemaker_daemon::serve(&daemon, sockets);
    log(Level::Notice, "Pacemaker scheduler successfully started and accepting connections");

    loop {
        tokio::select! {
            Some(line) = reports.recv() => logger.log_all(&[line]),
            () = terminate.wait() => break,
        }
    }

    daemon.flush_inputs();
    while let Ok(line) = reports.try_recv() {
        logger.log_all(&[line]);
    }
    Ok(exit::OK)
}
