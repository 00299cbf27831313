//! Heartbeat's daemon. It passes media, clients, scripts and signals to `core_heartbeat_engine`, and carries out its actions.
//! Counterpart: all processes of `heartbeat` (3.0.6).
#![forbid(unsafe_code)]

mod arguments;
mod children;
mod clients;
mod control;
mod daemon;
mod disk;
mod failure;
mod fifo;
mod files;
mod leftovers;
mod media;
mod node_ids;
mod run;
mod scripts;
mod serial;
mod signals;
mod stonith;

use arguments::Arguments;
use clap::Parser;
use std::process::ExitCode;

fn main() -> ExitCode {
    sys_os::abort_on_panic(c"heartbeat");
    let arguments = Arguments::parse();
    let result = match control::running_daemon() {
        _ if arguments.version || arguments.defaults || arguments.wiki => control::print_defaults(&arguments),
        daemon if arguments.kill => control::stop(daemon),
        daemon if arguments.status => return control::print_status(daemon),
        Some(daemon) if arguments.reload => control::reload(daemon, &arguments),
        Some(daemon) => {
            sys_os::print_error(format!("heartbeat: already running [pid {daemon}].\n"));
            Ok(())
        }
        None => run::run(&arguments),
    };
    result.map_or_else(|failure| failure.report(), |()| ExitCode::SUCCESS)
}
