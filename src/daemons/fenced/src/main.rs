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
use nix::sys::signal::Signal::SIGTERM;
use std::{io::ErrorKind, process::ExitCode, rc::Rc};
use sys_pacemaker_daemon::{Cluster, Environment, Logger, SignalListener, exit};
use sys_process::Spawner;
use sys_qb::Server;
use tokio::task::spawn_local;

/// Name of the daemon.
const NAME: &std::ffi::CStr = c"pacemaker-fenced";

fn main() -> ExitCode {
    sys_os::abort_on_panic(NAME);
    arguments::parse(std::env::args_os().skip(1)).execute(run)
}

/// Prepares the start of agents, opens the log and runs the daemon. Returns the exit code.
fn run(options: Options) -> u8 {
    sys_os::limit_malloc_retention();
    let environment = Environment::read("pacemaker-fenced");
    // before any file is opened: agents do not inherit descriptors that are open now
    let spawner = Spawner::new(sys_pacemaker_daemon::log_variables("pacemaker-fenced", &sys_pacemaker_daemon::option));
    sys_pacemaker_daemon::run(NAME, environment, &options.log_files, options.verbose, async |environment, logger| {
        serve(&options, environment, logger.require_spawner(spawner)?, logger).await
    })
}

/// Joins the cluster unless the fencer is stand-alone, opens the socket and runs the fencer until it ends. Returns the
/// exit code, which is 0 if another instance is running.
async fn serve(options: &Options, environment: Environment, spawner: Spawner, logger: &Rc<Logger>) -> Result<u8, u8> {
    let log = |level, text: &str| logger.log(level, "main", text);
    log(Level::Notice, "Starting Pacemaker fencer");
    // before it joins the cluster, where another instance may be a member
    bind(&environment, logger)?;
    let cluster = if options.is_alone {
        log(Level::Warning, "Stand-alone mode is deprecated and will be removed in a future release");
        None
    } else {
        let cluster = Cluster::join(fencer::NAME, Kind::Fencer, logger.clone());
        if cluster.is_none() {
            log(Level::Critical, "Cannot sign in to the cluster... terminating");
            return Err(exit::FATAL);
        }
        cluster
    };
    let follows_cib = cluster.is_some() && !options.ignores_cib;
    let sockets = bind(&environment, logger)?;
    let daemon = Rc::new(Daemon::new(environment, spawner, cluster, follows_cib, logger.clone()));
    spawn_local(daemon.clone().handle_exits());
    sys_pacemaker_daemon::serve(&daemon, sockets);
    log(Level::Notice, "Pacemaker fencer successfully started and accepting connections");
    let mut terminate = SignalListener::new(SIGTERM, logger)?;
    tokio::select! {
        () = terminate.wait() => {}
        () = daemon.run_timers() => {}
        // pacemakerd starts the fencer again
        () = daemon.listen() => {}
        () = cib::follow(daemon.clone()), if follows_cib => {}
    }
    daemon.shut_down();
    Ok(exit::OK)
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
