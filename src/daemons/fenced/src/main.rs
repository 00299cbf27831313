//! The fencer's daemon: options, environment, socket, signals and agents for `core_fencer`.
//!
//! Replaces `pacemaker-fenced.c` (2.1.5). A single thread is enough, because no call waits for an agent.
#![forbid(unsafe_code)]
#![deny(clippy::print_stdout, clippy::print_stderr)]

mod arguments;
mod cib;
mod daemon;

use arguments::Options;
use core_messages::fencer;
use core_peers::Kind;
use core_types::Level;
use daemon::Daemon;
use std::{io::ErrorKind, process::ExitCode, rc::Rc};
use sys_pacemaker_daemon::{Cluster, Environment, Logger, Service, exit};
use sys_process::Spawner;
use sys_qb::Server;
use tokio::signal::unix::{SignalKind, signal};
use tokio::task::spawn_local;

/// Name of the daemon.
const NAME: &std::ffi::CStr = c"pacemaker-fenced";

fn main() -> ExitCode {
    sys_os::abort_on_panic(NAME);
    arguments::parse(std::env::args_os().skip(1)).execute(run)
}

/// Prepares the start of agents, opens the log and runs the daemon. Returns the exit code.
fn run(options: Options) -> u8 {
    let environment = Environment::read("pacemaker-fenced");
    // before any file is opened: agents do not inherit descriptors that are open now
    let spawner = Spawner::new(sys_pacemaker_daemon::log_variables("pacemaker-fenced", &sys_pacemaker_daemon::option));
    let logger = Rc::new(Logger::open(NAME, &environment, &options.log_files, options.verbose));
    sys_pacemaker_daemon::enter_core_dump_dir(&logger);
    let code = match spawner {
        Ok(spawner) => serve(&options, environment, spawner, &logger),
        Err(errno) => {
            logger.log(Level::Error, "main", &format!("Could not prepare the start of agents: {}", errno.desc()));
            exit::FATAL
        }
    };
    logger.log(Level::Info, "crm_exit", &format!("Exiting pacemaker-fenced | with status {code}"));
    code
}

/// Joins the cluster unless the fencer is stand-alone, opens the socket and runs the fencer until it ends. Returns the
/// exit code, which is 0 if another instance is running.
fn serve(options: &Options, environment: Environment, spawner: Spawner, logger: &Rc<Logger>) -> u8 {
    let log = |level, text: &str| logger.log(level, "main", text);
    log(Level::Notice, "Starting Pacemaker fencer");
    // before it joins the cluster, where another instance may be a member
    if let Err(code) = bind(&environment, logger) {
        return code;
    }
    let cluster = if options.is_alone {
        log(Level::Warning, "Stand-alone mode is deprecated and will be removed in a future release");
        None
    } else {
        let cluster = Cluster::join(fencer::NAME, Kind::Fencer, logger.clone());
        if cluster.is_none() {
            log(Level::Critical, "Cannot sign in to the cluster... terminating");
            return exit::FATAL;
        }
        cluster
    };
    let runtime = match tokio::runtime::Builder::new_current_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => {
            log(Level::Error, &format!("Could not start the event loop: {error}"));
            return exit::FATAL;
        }
    };
    let follows_cib = cluster.is_some() && !options.ignores_cib;
    let code = tokio::task::LocalSet::new().block_on(&runtime, async {
        let sockets = match bind(&environment, logger) {
            Ok(sockets) => sockets,
            Err(code) => return code,
        };
        let daemon = Rc::new(Daemon::new(environment, spawner, cluster, follows_cib, logger.clone()));
        spawn_local(daemon.clone().handle_exits());
        sys_pacemaker_daemon::serve(&daemon, sockets);
        log(Level::Notice, "Pacemaker fencer successfully started and accepting connections");
        run_until_terminated(&daemon, follows_cib).await
    });
    // a call of the CIB manager is abandoned
    runtime.shutdown_background();
    code
}

/// Opens the socket. Returns the exit code if this fails.
fn bind(environment: &Environment, logger: &Logger) -> Result<Vec<Server>, u8> {
    sys_pacemaker_daemon::bind(&[fencer::NAME], environment).map_err(|error| {
        if error.kind() == ErrorKind::AddrInUse {
            logger.log(Level::Error, "main", "pacemaker-fenced is already active, aborting startup");
            return exit::OK;
        }
        let text = format!("Could not start {} IPC server: {error}", fencer::NAME);
        logger.log(Level::Error, "mainloop_add_ipc_server_with_prio", &text);
        exit::FATAL
    })
}

/// Runs the fencer until SIGTERM or the loss of the cluster or the CIB manager ends it.
async fn run_until_terminated(daemon: &Rc<Daemon>, follows_cib: bool) -> u8 {
    let Ok(mut terminate) = signal(SignalKind::terminate()) else {
        daemon.log(Level::Error, "main", "Could not install signal handlers");
        return exit::FATAL;
    };
    tokio::select! {
        _ = terminate.recv() => {
            let number = nix::sys::signal::Signal::SIGTERM as i32;
            let text = format!("Caught 'Terminated' signal | {number} (invoking handler)");
            daemon.log(Level::Notice, "crm_signal_dispatch", &text);
        }
        () = daemon.run_timers() => {}
        // pacemakerd starts the fencer again
        () = daemon.listen() => {}
        () = cib::follow(daemon.clone()), if follows_cib => {}
    }
    daemon.shut_down();
    exit::OK
}
