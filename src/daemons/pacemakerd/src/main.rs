//! pacemakerd: command line, processes, sockets, corosync and signals for `core_pacemaker_daemon::launcher`.
//!
//! Replaces `daemons/pacemakerd` (2.1.5).
#![forbid(unsafe_code)]
#![deny(clippy::print_stdout, clippy::print_stderr)]

mod arguments;
mod children;
mod corosync;
mod daemon;
mod features;
mod folders;
mod other;

use arguments::Options;
use core_messages::launcher;
use core_types::Level;
use daemon::Daemon;
use nix::sys::signal::Signal::{SIGHUP, SIGINT, SIGQUIT, SIGTERM};
use std::{process::ExitCode, rc::Rc};
use sys_pacemaker_daemon::{Environment, Logger, SignalListener, exit};

/// Name of the program.
const NAME: &std::ffi::CStr = c"pacemakerd";

fn main() -> ExitCode {
    sys_os::abort_on_panic(NAME);
    arguments::parse(std::env::args_os().skip(1)).execute(run)
}

/// Runs pacemakerd in an event loop or, with `--shutdown`, stops the running instance. Returns the exit code.
fn run(options: Options) -> u8 {
    if options.stops {
        return sys_pacemaker_daemon::block_on(other::stop()).unwrap_or_else(|text| {
            sys_os::print_error(format_args!("pacemakerd: {text}\n"));
            exit::FATAL
        });
    }

    let environment = Environment::read("pacemakerd");
    sys_pacemaker_daemon::run(NAME, environment, &[], options.verbose, async |environment, logger| {
        serve(environment, logger, &options).await
    })
}

/// Connects to corosync, adopts or starts the daemons, and supervises them until they have stopped. SIGTERM and SIGINT
/// stop them; SIGQUIT resets the host. Returns the exit code, as an error if the start fails.
async fn serve(environment: Environment, logger: &Rc<Logger>, options: &Options) -> Result<u8, u8> {
    let log = |level, text: &str| logger.log(level, "main", text);

    // As upstream's, these two do not end the process while it waits for Corosync. They are handled afterwards.
    let mut hangup = SignalListener::new(SIGHUP, logger)?;
    let mut quit = SignalListener::new(SIGQUIT, logger)?;

    if other::is_running().await {
        log(Level::Error, "Aborting start-up because active Pacemaker instance found");
        return Err(exit::FATAL);
    }
    let Some(debug) = corosync::read_settings(logger).await else { return Err(exit::UNAVAILABLE) };
    log(Level::Notice, &format!("Starting Pacemaker {}", sys_pacemaker_daemon::release().version()));
    if let Err(error) = folders::create(logger) {
        log(Level::Error, &error);
        return Err(exit::NO_USER);
    }
    let sockets = match sys_pacemaker_daemon::bind(&[launcher::NAME], &environment) {
        Ok(sockets) => sockets,
        Err(error) => {
            log(Level::Critical, &format!("Could not start {} IPC server: {error}", launcher::NAME));
            return Err(exit::FATAL);
        }
    };
    let Some(cfg) = corosync::track_shutdown_requests(logger).await else { return Err(exit::PROTOCOL) };
    let mut terminate = SignalListener::new(SIGTERM, logger)?;
    let mut interrupt = SignalListener::new(SIGINT, logger)?;
    let daemon = Rc::new(Daemon::new(environment, logger.clone(), options.is_standby, debug));
    daemon.adopt_running().await?;
    daemon.start();

    // sbd sends its startup trigger only once, so clients wait until the launcher expects it.
    sys_pacemaker_daemon::serve(&daemon, sockets);
    log(Level::Notice, "Pacemaker daemon successfully started and accepting connections");
    let returned = {
        let daemon = daemon.clone();
        move || daemon.cluster_returned()
    };
    tokio::task::spawn_local(corosync::stay_connected(cfg, logger.clone(), returned));
    let ended = daemon.clone().run();
    tokio::pin!(ended);
    loop {
        tokio::select! {
            code = &mut ended => return Ok(code),
            () = terminate.wait() => daemon.stop(),
            () = interrupt.wait() => daemon.stop(),
            () = hangup.wait() => log(Level::Info, "Ignoring signal Hangup (1)"),
            () = quit.wait() => sys_pacemaker_daemon::reset_host("pcmk_sigquit", logger),
        }
    }
}
