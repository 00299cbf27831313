//! The CIB manager's daemon: options, environment, users, sockets, files and signals for `core_cib::manager`.
//!
//! Replaces `pacemaker-based.c`, `based_io.c` (2.1.5) and `lib/common/{ipc_server,logging,mainloop}.c`. One thread serves clients
//! and peers, another writes to disk. More threads wait for PAM to check the passwords of remote clients.
#![forbid(unsafe_code)]
#![deny(clippy::print_stdout, clippy::print_stderr)]

mod arguments;
mod daemon;
mod disk;
mod files;
mod remote;
mod schemas;
mod startup;

use arguments::Options;
use core_messages::cib::socket;
use core_types::Level;
use daemon::Daemon;
use nix::sys::signal::Signal;
use std::process::ExitCode;
use std::rc::Rc;
use sys_pacemaker_daemon::{Environment, Logger, Service, USER, exit};
use tokio::signal::unix::{SignalKind, signal};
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
    let logger = Rc::new(Logger::open(NAME, &environment, &[], options.verbose));
    sys_pacemaker_daemon::enter_core_dump_dir(&logger);
    let code = serve(options, &environment, &logger).unwrap_or_else(|code| code);
    logger.log(Level::Info, "crm_exit", &format!("Exiting pacemaker-based | with status {code}"));
    code
}

/// Reads the CIB, serves clients and peers until the daemon ends, and waits for the last write. Returns the exit code,
/// as an error if the start fails.
fn serve(options: Options, environment: &Environment, logger: &Rc<Logger>) -> Result<u8, u8> {
    logger.log(Level::Notice, "main", "Starting Pacemaker CIB manager");
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(|error| {
        logger.log(Level::Error, "main", &format!("Could not start the event loop: {error}"));
        exit::FATAL
    })?;
    let daemon = Rc::new(startup::start(options, environment, logger.clone())?);
    let code = tokio::task::LocalSet::new().block_on(&runtime, async {
        open_sockets(&daemon)?;
        daemon.start_writing();
        logger.log(Level::Notice, "main", "Pacemaker CIB manager successfully started and accepting connections");
        spawn_local(daemon.clone().listen());
        spawn_local(daemon.clone().run_timers());
        spawn_local(daemon.clone().compress_replies());
        let code = tokio::select! {
            code = daemon.wait_for_exit() => code,
            code = catch_signals(&daemon) => code,
        };
        daemon.leave(code);
        daemon.finish_writing().await;
        Ok(code)
    });
    // running password checks are abandoned
    runtime.shutdown_background();
    code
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

/// Handles signals: SIGTERM begins the shutdown, SIGPIPE enables writes to disk again. Returns an exit code only if the
/// handlers cannot be installed.
async fn catch_signals(daemon: &Rc<Daemon>) -> u8 {
    let (Ok(mut terminate), Ok(mut pipe)) = (signal(SignalKind::terminate()), signal(SignalKind::pipe())) else {
        daemon.log(Level::Error, "main", "Could not install signal handlers");
        return exit::FATAL;
    };
    loop {
        let caught = tokio::select! {
            _ = terminate.recv() => Signal::SIGTERM,
            _ = pipe.recv() => Signal::SIGPIPE,
        };
        let name = if caught == Signal::SIGTERM { "Terminated" } else { "Broken pipe" };
        let text = format!("Caught '{name}' signal | {} (invoking handler)", caught as i32);
        daemon.log(Level::Notice, "crm_signal_dispatch", &text);
        if caught == Signal::SIGTERM {
            daemon.shut_down();
        } else {
            daemon.log(Level::Info, "cib_enable_writes", "(Re)enabling disk writes");
            daemon.enable_writes();
        }
    }
}
