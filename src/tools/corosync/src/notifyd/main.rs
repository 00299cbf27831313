//! `corosync-notifyd`: reports changes of members, quorum, links and clients to syslog, D-Bus and SNMP.
//!
//! It is an executable of its own, so that the other tools need not load libdbus. `event` has the formats.
#![forbid(unsafe_code)]

mod event;
mod send;
mod watch;

use crate::event::snmp::Manager;
use clap::{ArgGroup, Parser};
use nix::sys::signal::{SigSet, Signal};
use send::{Log, Signals, Traps};
use std::{
    convert::Infallible,
    process::{self, ExitCode},
    thread,
};

/// Reports changes of Corosync's members, quorum, links and clients.
#[derive(Debug, Parser)]
#[command(name = "corosync-notifyd", args_override_self = true)]
#[command(group = ArgGroup::new("outputs").required(true).multiple(true))]
struct Arguments {
    /// Stay in the foreground
    #[arg(short)]
    foreground: bool,
    /// Write events to syslog
    #[arg(short, group = "outputs")]
    log: bool,
    /// Write events to syslog and to standard error; needs -f
    #[arg(short = 'o', group = "outputs", requires = "foreground")]
    print: bool,
    /// Send signals on the D-Bus system bus
    #[arg(short, group = "outputs")]
    dbus: bool,
    /// Send SNMP traps, by default to localhost
    #[arg(short, group = "outputs")]
    snmp: bool,
    /// Send SNMP traps to this manager
    #[arg(short, group = "outputs", value_name = "HOST[:PORT]", default_value_if("snmp", "true", "localhost"))]
    manager: Option<Manager>,
    /// The community of the traps
    #[arg(short, allow_hyphen_values = true)]
    community: Option<String>,
    /// Name members by their addresses, without reverse DNS lookups
    #[arg(short)]
    numeric: bool,
}

/// Makes a request to stop end the process with the status 0. Call it before there are other threads, which inherit the mask.
fn exit_on_signals() -> std::io::Result<()> {
    let signals = SigSet::from_iter([Signal::SIGINT, Signal::SIGQUIT, Signal::SIGTERM]);
    signals.thread_block()?;
    thread::Builder::new().spawn(move || process::exit(signals.wait().is_err().into())).map(drop)
}

/// Reports events until the connection to Corosync is lost.
fn run(arguments: Arguments, log: &Log) -> Result<Infallible, String> {
    if !arguments.foreground {
        let _ignored = std::env::set_current_dir("/"); // it would only keep a file system busy
        sys_os::detach().map_err(|(call, error)| format!("Cannot go to the background: {call}: {error}"))?;
    }
    exit_on_signals().map_err(|error| format!("Cannot handle signals: {error}"))?;

    let (local, events) = watch::start(!arguments.numeric)
        .map_err(|error| format!("Cannot connect to corosync: {}. Check that it is running.", error.name()))?;
    let mut signals = arguments.dbus.then(Signals::default);
    let mut traps = arguments.manager.map(|manager| Traps::new(manager, arguments.community.unwrap_or_default()));
    sys_os::notify_ready();

    // An output that fails loses this event, and is tried again with the next one.
    while let Ok(Some(event)) = events.recv() {
        if arguments.log || arguments.print {
            log.notice(&event.log_line(&local));
        }
        if let Some(Err(reason)) = traps.as_mut().map(|traps| traps.send(&event, &local)) {
            log.error(&reason);
        }
        if let Some(Err(reason)) = signals.as_mut().map(|signals| signals.send(&event, &local)) {
            log.error(&format!("Could not send a D-Bus signal: {reason}"));
        }
    }
    Err("The connection to corosync was lost.".to_owned())
}

fn main() -> ExitCode {
    let arguments = match Arguments::try_parse() {
        Ok(arguments) => arguments,
        Err(message) => {
            let _ignored = message.print(); // nowhere else to say it
            return ExitCode::from(u8::from(message.use_stderr()));
        }
    };

    let log = Log::open(arguments.print);
    let Err(reason) = run(arguments, &log);
    log.error(&reason);
    ExitCode::FAILURE
}
