//! ccm(8): runs `core_heartbeat_engine::ccm` as a client of Heartbeat, and reports its memberships to local programs.
//!
//! Counterpart: `ccmmain.c` of Heartbeat 3.0.6.
#![forbid(unsafe_code)]
#![deny(clippy::print_stdout, clippy::print_stderr)]

mod clients;
mod daemon;
mod log;

use clap::{ArgAction, Parser};
use core_types::Level;
use daemon::Daemon;
use log::Log;
use std::process::ExitCode;

/// Agrees with the other nodes of a Heartbeat cluster on its members. Heartbeat starts it; see ccm(8).
#[derive(Parser)]
struct Options {
    /// Log each message, and copy the log to standard error
    #[arg(short, action = ArgAction::Count)]
    verbose: u8,
}

fn main() -> ExitCode {
    sys_os::abort_on_panic(c"ccm");
    let options = match Options::try_parse() {
        Ok(options) => options,
        Err(error) => {
            let _ignored = error.print(); // there is no other place to report to
            return u8::from(error.use_stderr()).into();
        }
    };
    let mut log = Log::new(options.verbose);
    match Daemon::start(&mut log).and_then(Daemon::run) {
        Ok(()) => log.write(Level::Info, "Stopped by a signal"),
        Err(error) => log.write(Level::Error, &error.to_string()),
    }
    // The reference, too, has no successful end.
    ExitCode::FAILURE
}
