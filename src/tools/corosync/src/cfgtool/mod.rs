//! `corosync-cfgtool`: shows the links, and has corosync reload its configuration, stop, or kill another node.

mod links;

use crate::{
    daemon::{Deadline, patiently},
    tool::{Explain, Failure, Outcome, Output, Tool},
};
use clap::{CommandFactory, Parser};
use core_corosync_config::RELOAD_ERROR;
use core_corosync_messages::cfg::shutdown;
use core_types::CsError;
use corosync_client::{cfg::Cfg, cmap::Cmap};
use links::Links;
use std::num::NonZeroU32;

/// Of these options, the last one counts.
const COMMANDS: [&str; 7] = ["status", "nodes", "reload", "reopen", "kill", "address", "shutdown"];

/// Shows corosync's links, and gives commands to the running daemon.
#[derive(Debug, Parser)]
#[command(name = "corosync-cfgtool", args_override_self = true, infer_long_args = true)]
pub(crate) struct Arguments {
    /// Show each link, and which nodes answer on it
    #[arg(short, long, overrides_with_all = COMMANDS)]
    status: bool,
    /// With --status, print one character for each node: 3 connected, 1 not connected, n this node
    #[arg(short, long)]
    brief: bool,
    /// Show each reachable node, and the links to it
    #[arg(short, long, overrides_with_all = COMMANDS)]
    nodes: bool,
    /// Print the addresses of a node
    #[arg(short, long, value_name = "NODEID", overrides_with_all = COMMANDS)]
    address: Option<NonZeroU32>,
    /// Have all nodes read their corosync.conf again
    #[arg(short = 'R', long, overrides_with_all = COMMANDS)]
    reload: bool,
    /// Have this node open its log files again
    #[arg(short = 'L', long, overrides_with_all = COMMANDS)]
    reopen: bool,
    /// End corosync on a node at once. Pacemaker then fences that node
    #[arg(short, long, value_name = "NODEID", overrides_with_all = COMMANDS)]
    kill: Option<NonZeroU32>,
    /// Stop corosync on this node, unless a client such as pacemaker objects
    #[arg(short = 'H', long, overrides_with_all = COMMANDS)]
    shutdown: bool,
    /// With --shutdown, ignore objections
    #[arg(long)]
    force: bool,
    /// Has no effect
    #[arg(short = 'i', long = "if", value_name = "LINK")]
    interface: Option<String>,
    /// Re-enabled rings in corosync 2.
    #[arg(short = 'r', hide = true)]
    enable_rings: bool,
}

const NOT_CONNECTED: &str = "Could not initialize corosync configuration API error";

/// Connects to the service `cfg`.
pub(crate) fn connect() -> Outcome<Cfg> {
    Cfg::connect().or_numbered(NOT_CONNECTED)
}

/// Returns the addresses of a node, separated by spaces.
pub(crate) fn list_addresses(cfg: &Cfg, node: u32) -> Result<String, CsError> {
    Ok(cfg.node_addresses(node)?.iter().map(ToString::to_string).collect::<Vec<_>>().join(" "))
}

/// Fails with the error's number as the exit status.
fn with_own_status(result: Result<(), CsError>, text: &str) -> Outcome {
    result.or_named(text).map_err(|failure| failure.with_status(CsError::code(result) as u8))
}

/// Reloads the configuration. Corosync 3.1.9 reports some errors only in a key.
fn reload(output: &mut Output) -> Outcome {
    output.line("Reloading corosync.conf...");
    output.flush()?;
    let result = Cfg::connect().or_named(NOT_CONNECTED)?.reload_config();
    let reason = Cmap::connect().ok().and_then(|map| map.text(RELOAD_ERROR));
    if result.is_ok() {
        output.line("Done");
    }
    if let Some(reason) = &reason {
        output.line(format_args!("ERROR from reload: {reason} - see syslog for more information"));
    }
    with_own_status(result, "Could not reload configuration. Error")?;
    reason
        .map_or(Ok(()), |_| Err(Failure::new("corosync.conf was applied only in part. Correct it, and reload again.")))
}

/// Stops corosync. Only an objection counts as a failure: the daemon may end before its answer is read.
fn shut_down(is_forced: bool, output: &mut Output) -> Outcome {
    let cfg = connect()?;
    output.line("Shutting down corosync");
    output.flush()?;
    let flags = if is_forced { shutdown::REGARDLESS } else { shutdown::REQUEST };
    let Err(error) = patiently(|| cfg.try_shutdown(flags)) else { return Ok(()) };
    let status = u8::from(error == CsError::Busy);
    Err(Failure::new(format_args!("Could not shutdown (error = {})", error as i32)).with_status(status))
}

fn kill(node: NonZeroU32, output: &mut Output) -> Outcome {
    output.line(format_args!("Killing node {node}"));
    let killed = connect()?.kill_node(node.get(), b"Killed by corosync-cfgtool");
    killed.map_err(|error| Failure::new(format_args!("Could not kill node (error = {})", error.name())))
}

impl Tool for Arguments {
    fn run(self, output: &mut Output) -> Outcome {
        let _deadline = Deadline::start();
        match self {
            Arguments { status: true, brief, .. } => Links::read()?.print_by_link(brief, output),
            Arguments { nodes: true, .. } => Links::read()?.print_by_node(output),
            Arguments { address: Some(node), .. } => {
                let missing = |_| Failure::new(format_args!("Could not get node address for nodeid {node}"));
                output.line(list_addresses(&connect()?, node.get()).map_err(missing)?);
            }
            Arguments { reload: true, .. } => reload(output)?,
            Arguments { reopen: true, .. } => {
                let result = Cfg::connect().or_named(NOT_CONNECTED)?.reopen_log_files();
                with_own_status(result, "Could not reopen corosync logging files. Error")?;
            }
            Arguments { kill: Some(node), .. } => kill(node, output)?,
            Arguments { shutdown: true, force, .. } => shut_down(force, output)?,
            _ => output.line(Arguments::command().render_help().to_string().trim_end()),
        }
        Ok(())
    }
}
