//! pacemakerd: command line, processes, sockets, corosync and signals for `core_launcher`.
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
use std::{process::ExitCode, rc::Rc};
use sys_pacemaker_daemon::{Environment, Logger, exit};
use tokio::signal::unix::{SignalKind, signal};

/// Name of the program.
const NAME: &std::ffi::CStr = c"pacemakerd";

fn main() -> ExitCode {
    sys_os::abort_on_panic(NAME);
    arguments::parse(std::env::args_os().skip(1)).execute(run)
}

/// Runs pacemakerd in an event loop or, with `--shutdown`, stops the running instance. Returns the exit code.
fn run(options: Options) -> u8 {
    let served = sys_pacemaker_daemon::block_on(async {
        if options.stops {
            return other::stop().await;
        }
        let environment = Environment::read("pacemakerd");
        let logger = Rc::new(Logger::open(NAME, &environment, &[], options.verbose));
        let code = serve(environment, &logger, &options).await;
        logger.log(Level::Info, "crm_exit", &format!("Exiting pacemakerd | with status {code}"));
        code
    });
    served.unwrap_or_else(|text| {
        sys_os::print_error(format_args!("pacemakerd: {text}\n"));
        exit::FATAL
    })
}

/// Connects to corosync, adopts or starts the daemons, and supervises them until they have stopped. SIGTERM and SIGINT
/// stop them; SIGQUIT resets the host. Returns the exit code.
async fn serve(environment: Environment, logger: &Rc<Logger>, options: &Options) -> u8 {
    let log = |level, text: &str| logger.log(level, "main", text);
    if other::is_running().await {
        log(Level::Error, "Aborting start-up because active Pacemaker instance found");
        return exit::FATAL;
    }
    let Some(debug) = corosync::read_settings(logger).await else { return exit::UNAVAILABLE };
    log(Level::Notice, &format!("Starting Pacemaker {}", sys_pacemaker_daemon::release().version()));
    if let Err(error) = folders::create(logger) {
        log(Level::Error, &error);
        return exit::NO_USER;
    }
    let sockets = match sys_pacemaker_daemon::bind(&[launcher::NAME], &environment) {
        Ok(sockets) => sockets,
        Err(error) => {
            log(Level::Critical, &format!("Could not start {} IPC server: {error}", launcher::NAME));
            return exit::FATAL;
        }
    };
    let Some(cfg) = corosync::track_shutdown_requests(logger).await else { return exit::PROTOCOL };
    let signals = [SignalKind::terminate(), SignalKind::interrupt(), SignalKind::hangup(), SignalKind::quit()];
    let [Ok(mut terminate), Ok(mut interrupt), Ok(mut hangup), Ok(mut quit)] = signals.map(signal) else {
        log(Level::Error, "Could not install signal handlers");
        return exit::FATAL;
    };
    let daemon = Rc::new(Daemon::new(environment, logger.clone(), options.is_standby, debug));
    if let Err(code) = daemon.adopt_running().await {
        return code;
    }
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
            code = &mut ended => return code,
            _ = terminate.recv() => daemon.stop(),
            _ = interrupt.recv() => daemon.stop(),
            _ = hangup.recv() => log(Level::Info, "Ignoring signal Hangup (1)"),
            _ = quit.recv() => sys_pacemaker_daemon::reset_host("pcmk_sigquit", logger),
        }
    }
}
