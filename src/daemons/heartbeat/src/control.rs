//! The options that act on a running daemon, which may be Debian's, or only print something.

use crate::leftovers::{ends_within, is_alive};
use crate::{arguments::Arguments, failure::Failure, files, files::Files};
use core_heartbeat_engine::config::Config;
use core_heartbeat_messages::field;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use std::{fs, path::Path, process::ExitCode};
use sys_process::Watched;

pub(crate) const PID_FILE: &str = "/run/heartbeat.pid";

/// Interval at which `-k` reports that it still waits, in milliseconds.
const PROGRESS_INTERVAL: u16 = 30_000;

/// Returns the process id of the daemon, if it runs and is not this process.
pub(crate) fn running_daemon() -> Option<u32> {
    let pid = fs::read_to_string(PID_FILE).ok()?.trim().parse().ok()?;
    let is_running = Watched::attach(pid).is_ok_and(|process| is_alive(&process));
    (is_running && pid != std::process::id() && sys_os::process_name(pid)?.starts_with("heartbeat")).then_some(pid)
}

fn signal(daemon: u32, signal: Signal) -> Result<(), Failure> {
    kill(Pid::from_raw(daemon.cast_signed()), signal).map_err(Failure::of(format!("cannot signal pid {daemon}")))
}

/// Stops the daemon and waits for its end, for which the daemon has its own time limit.
pub(crate) fn stop(daemon: Option<u32>) -> Result<(), Failure> {
    let Some(daemon) = daemon.and_then(|pid| Watched::attach(pid).ok()) else {
        sys_os::print_error("INFO: Heartbeat already stopped.\n");
        return Ok(());
    };
    signal(daemon.pid(), Signal::SIGTERM)?;
    while !ends_within(&daemon, PROGRESS_INTERVAL).map_err(Failure::of("poll"))? {
        sys_os::print_error("heartbeat: still stopping; the log shows what it waits for\n");
    }
    Ok(())
}

pub(crate) fn reload(daemon: u32, arguments: &Arguments) -> Result<(), Failure> {
    Files::read(arguments)?;
    signal(daemon, Signal::SIGHUP)
}

/// Prints whether the daemon runs, and returns the exit code of an LSB status.
pub(crate) fn print_status(daemon: Option<u32>) -> ExitCode {
    let Some(pid) = daemon else {
        sys_os::print("heartbeat is stopped. No process\n");
        return ExitCode::from(if Path::new(PID_FILE).exists() { 1 } else { 3 });
    };
    let host = sys_os::node_name().unwrap_or_default().to_lowercase();
    sys_os::print(format!("heartbeat OK [pid {pid} et al] is running on {host} [{}]...\n", files::node_name()));
    ExitCode::SUCCESS
}

/// Prints the version, or the values that the smallest ha.cf has.
pub(crate) fn print_defaults(arguments: &Arguments) -> Result<(), Failure> {
    let config = Config::parse("ha.cf", b"node node\nbcast eth0\n")?;
    if arguments.version {
        let version = config.parameter(field::VERSION).unwrap_or_default();
        sys_os::print(format!("{version} (Systole {})\n", env!("CARGO_PKG_VERSION")));
    } else {
        let defaults = config.parameters().filter(|(name, _)| config.directives().all(|given| given != *name));
        defaults.for_each(|(name, value)| sys_os::print(format!("{name}\t{value}\n")));
    }
    Ok(())
}
