//! The CIB manager's daemon: options, environment, users, sockets, files and signals for `core_cib_manager`.
//!
//! Replaces `pacemaker-based.c`, `based_io.c` (2.1.5) and `lib/common/{ipc_server,logging,mainloop}.c`. One thread serves clients
//! and peers, another writes to disk. More threads wait for PAM to check the passwords of remote clients.
#![forbid(unsafe_code)]
#![deny(clippy::print_stdout, clippy::print_stderr)]

mod arguments;
mod daemon;
mod disk;
mod files;
mod privacy;
mod remote;
mod schemas;
mod startup;

use arguments::Options;
use core_messages::cib::socket;
use core_types::Level;
use daemon::Daemon;
use nix::sys::signal::Signal::{SIGPIPE, SIGTERM};
use std::{convert::Infallible, process::ExitCode, rc::Rc};
use sys_pacemaker_daemon::{Environment, Logger, Service, SignalListener, USER, exit};
use tokio::task::spawn_local;

/// Name of the daemon.
const NAME: &std::ffi::CStr = c"pacemaker-based";
/// Names of the sockets, with whether they accept changes.
const SERVICES: [(&str, bool); 3] = [(socket::QUERIES, false), (socket::COMMANDS, true), (socket::ASYNCHRONOUS, true)];

fn main() -> ExitCode {
    sys_os::abort_on_panic(NAME);
    arguments::parse(std::env::args_os().skip(1)).execute(run)
}

/// Opens the log and runs the daemon; with `--stand-alone`, first becomes the cluster's user. Returns the exit code.
fn run(options: Options) -> u8 {
    if options.stand_alone
        && let Err((what, errno)) = sys_os::become_user(USER)
    {
        let reason = errno.desc();
        sys_os::print_error(format_args!("pacemaker-based: Could not become user {USER}: {what}: {reason}\n"));
        return exit::FATAL;
    }
    sys_os::limit_malloc_retention();
    let environment = Environment::read("pacemaker-based");
    sys_pacemaker_daemon::run(NAME, environment, &[], options.verbose, async |environment, logger| {
        serve(options, &environment, logger).await
    })
}

/// Reads the CIB, serves clients and peers until the daemon ends, and waits for the last write. Returns the exit code,
/// as an error if the start fails.
async fn serve(options: Options, environment: &Environment, logger: &Rc<Logger>) -> Result<u8, u8> {
    logger.log(Level::Notice, "main", "Starting Pacemaker CIB manager");
    let daemon = Rc::new(startup::start(options, environment, logger.clone())?);
    daemon.protect_files();
    open_sockets(&daemon)?;
    let (terminate, pipe) = (SignalListener::new(SIGTERM, logger)?, SignalListener::new(SIGPIPE, logger)?);
    daemon.start_writing();
    logger.log(Level::Notice, "main", "Pacemaker CIB manager successfully started and accepting connections");
    spawn_local(daemon.clone().listen());
    spawn_local(daemon.clone().run_timers());
    spawn_local(daemon.clone().compress_replies());
    let code = tokio::select! {
        code = daemon.wait_for_exit() => code,
        never = handle_signals(&daemon, terminate, pipe) => match never {},
    };
    daemon.leave(code);
    daemon.finish_writing().await;
    Ok(code)
}

/// Opens the sockets and starts to accept clients. Returns the exit code if this fails.
fn open_sockets(daemon: &Rc<Daemon>) -> Result<(), u8> {
    let sockets =
        sys_pacemaker_daemon::bind(&SERVICES.map(|service| service.0), daemon.environment()).map_err(|error| {
            let lines = [
                (Level::Error, format!("Could not start IPC server: {error}")),
                (Level::Error, "Failed to create the CIB manager: exiting and inhibiting respawn".to_owned()),
                (Level::Warning, "Verify pacemaker and pacemaker_remote are not both enabled".to_owned()),
            ];
            lines.iter().for_each(|(level, text)| daemon.log(*level, "pcmk__serve_based_ipc", text));
            exit::FATAL
        })?;
    sys_pacemaker_daemon::serve(daemon, sockets);
    remote::serve(daemon);
    Ok(())
}

/// Handles signals: SIGTERM begins the shutdown, SIGPIPE enables writes to disk again.
async fn handle_signals(daemon: &Rc<Daemon>, mut terminate: SignalListener, mut pipe: SignalListener) -> Infallible {
    loop {
        tokio::select! {
            () = terminate.wait() => daemon.shut_down(),
            () = pipe.wait() => {
                daemon.log(Level::Info, "cib_enable_writes", "(Re)enabling disk writes");
                daemon.enable_writes();
            }
        }
    }
}
