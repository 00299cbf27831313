//! The corosync daemon. Handles flags, signals, exit codes, files and sockets; `core-corosync-engine` makes the decisions.
//!
//! Counterpart: `exec/main.c` (3.1.7). One thread runs everything but slow writes. [`daemon`] describes how the parts work together.
#![forbid(unsafe_code)]
#![deny(clippy::print_stdout, clippy::print_stderr)]

mod arguments;
mod backlog;
mod blackbox;
mod buffers;
mod client_gate;
mod clients;
mod clock;
mod daemon;
mod exit;
mod ipc;
mod logger;
mod machine;
mod network;
mod pauses;
mod reload;
mod ring_id;
mod run;
mod shell;
mod startup;
mod state_file;
mod stats;
mod totem_config;

use arguments::Arguments;
use clap::Parser;
use core_types::Level;
use daemon::Daemon;
use logger::Logger;
use run::Signals;
use startup::{Failed, Ready};
use std::process::ExitCode;
use std::rc::Rc;
use tokio::runtime::{Builder, LocalOptions, LocalRuntime};

fn main() -> ExitCode {
    // Peers notice a node that is gone. They would not notice a daemon that continues with a half-done change.
    sys_os::abort_on_panic(c"corosync");
    sys_os::raise_malloc_retention();
    let code = match Arguments::try_parse_from(std::env::args_os().skip(1)) {
        Ok(arguments) if arguments.version => {
            sys_os::print(arguments::version());
            0
        }
        Ok(arguments) => run(&arguments),
        Err(text) => {
            let _ignored = text.print(); // the output may be closed
            i32::from(text.use_stderr())
        }
    };
    // exit(3) keeps the low byte only: -1 becomes 255
    ExitCode::from(code as u8)
}

/// Reads the configuration and, unless it is only tested (`-t`), starts and runs the daemon. Detaches from the terminal
/// without `-f`. Returns the exit code.
fn run(arguments: &Arguments) -> i32 {
    let mut configured = match startup::configure(&arguments.file, arguments.test) {
        Ok(configured) => configured,
        Err(Failed(code)) => return code,
    };
    if arguments.test {
        return log_exit(&mut configured.logger, 0);
    }
    configured.set_scheduling();
    if !arguments.foreground
        && let Err((what, errno)) = sys_os::detach()
    {
        configured.logger.log("MAIN", Level::Error, format_args!("{what}: {}", errno.desc()));
        return log_exit(&mut configured.logger, exit::FORK);
    }
    let (runtime, signals) = match configured.logger.start_threads().and_then(|()| create_event_loop()) {
        Ok(made) => made,
        Err(error) => {
            configured.logger.log("MAIN", Level::Error, format_args!("Can't start the event loop: {error}"));
            return log_exit(&mut configured.logger, exit::FATAL);
        }
    };
    match configured.prepare(&arguments.lock_file) {
        Ok(ready) => serve(ready, runtime, signals),
        Err(failed) => {
            let (Failed(code), mut logger) = *failed;
            log_exit(&mut logger, code)
        }
    }
}

/// Creates the event loop. Catches signals from now on, as any process notified of the start may end the daemon.
fn create_event_loop() -> std::io::Result<(LocalRuntime, Signals)> {
    // A `LocalSet` would poll the main loop, with its timer and its signals, for each request and each frame.
    let runtime = Builder::new_current_thread().enable_all().build_local(LocalOptions::default())?;
    let signals = {
        let _inside = runtime.enter();
        Signals::new()?
    };
    Ok((runtime, signals))
}

/// Loads the services and runs the main loop until the daemon ends. Then stores the last ring id and releases the lock
/// file. Returns the exit code.
fn serve(ready: Ready, runtime: LocalRuntime, signals: Signals) -> i32 {
    let Ready { mut engine, mut shell, services, running, links, lock, files, written } = ready;
    if let Err(reason) = engine.load(&mut shell, services) {
        shell.log("SERV", Level::Error, format_args!("{reason}"));
        return log_exit(&mut shell.logger, exit::SERVICE);
    }
    startup::log_links(&mut shell.logger, &links);
    engine.start(&mut shell);
    let daemon = Rc::new(Daemon::new(engine, shell));
    let code = runtime.block_on(run::run(daemon.clone(), running, signals, written));
    drop(runtime);

    // Clients must learn of the end before the daemon waits for its disk and its log.
    let mut logger = daemon.with(|_, shell| {
        shell.ring_ids.close();
        std::mem::replace(&mut shell.logger, Logger::new())
    });
    drop(daemon);

    files.flush();
    drop(lock);
    log_exit(&mut logger, code)
}

/// Logs the end of the daemon with its exit code, and returns that code.
fn log_exit(logger: &mut Logger, code: i32) -> i32 {
    if code == 0 {
        logger.log("MAIN", Level::Notice, format_args!("Corosync Cluster Engine exiting normally"));
    } else {
        logger.log("MAIN", Level::Error, format_args!("Corosync Cluster Engine exiting with status {code}."));
    }
    logger::flush();
    code
}
