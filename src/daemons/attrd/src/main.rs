//! The attribute daemon: command line, socket, connections, timers and signals for `core_attributes`.
//!
//! Replaces `daemons/attrd` (2.1.5).
#![forbid(unsafe_code)]
#![deny(clippy::print_stdout, clippy::print_stderr)]

mod arguments;
mod backlog;
mod backup;
mod daemon;

use core_messages::attributes;
use core_types::Level;
use daemon::Daemon;
use nix::sys::signal::Signal::SIGTERM;
use std::{io::ErrorKind, process::ExitCode, rc::Rc};
use sys_pacemaker_daemon::{Environment, Logger, SignalListener, exit};

/// Name of the daemon.
const NAME: &std::ffi::CStr = c"pacemaker-attrd";

fn main() -> ExitCode {
    sys_os::abort_on_panic(NAME);
    arguments::parse(std::env::args_os().skip(1)).execute(run)
}

/// Opens the log and runs the daemon in an event loop. Returns the exit code.
fn run(options: arguments::Options) -> u8 {
    sys_os::limit_malloc_retention();
    sys_pacemaker_daemon::run(
        NAME,
        Environment::read("pacemaker-attrd"),
        &options.log_files,
        options.verbose,
        async |environment, logger| serve(options.has_cib, environment, logger).await,
    )
}

/// Opens the socket and runs the daemon until SIGTERM or a lost connection, then removes the backup. Returns the exit
/// code, which is 0 if another instance is running.
async fn serve(has_cib: bool, environment: Environment, logger: &Rc<Logger>) -> Result<u8, u8> {
    let log = |level, text: &str| logger.log(level, "main", text);
    log(Level::Notice, "Starting Pacemaker node attribute manager");
    // Debian's controller gives up if this socket is missing for a moment. Requests wait until the daemon has joined the cluster.
    let sockets = match sys_pacemaker_daemon::bind(&[attributes::NAME], &environment) {
        Ok(sockets) => sockets,
        Err(error) if error.kind() == ErrorKind::AddrInUse => {
            log(Level::Error, "pacemaker-attrd is already active, aborting startup");
            return Ok(exit::OK);
        }
        Err(error) => return Err(logger.fatal(&format!("Could not start {} IPC server: {error}", attributes::NAME))),
    };
    let mut terminate = SignalListener::new(SIGTERM, logger)?;
    let daemon = Rc::new(Daemon::new(environment, logger.clone()));
    sys_pacemaker_daemon::serve(&daemon, sockets);
    let code = tokio::select! {
        code = daemon.clone().run(has_cib) => code,
        () = terminate.wait() => exit::OK,
    };
    log(Level::Info, "Shutting down attribute manager");
    daemon.remove_backup();
    if code == exit::OK {
        daemon.leave();
    }
    Ok(code)
}
