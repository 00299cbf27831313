//! The command line.

use clap::{Parser, Subcommand};
use core_types::paths;
use std::{net::SocketAddr, path::PathBuf};

/// Shows the state of this node's cluster.
#[derive(Debug, Parser)]
#[command(name = "cluster-status", version, args_conflicts_with_subcommands = true)]
pub(crate) struct Arguments {
    #[command(subcommand)]
    pub(crate) question: Option<Question>,
    /// Print events as they happen, until the program is stopped.
    #[arg(long, conflicts_with = "serve")]
    pub(crate) follow: bool,
    /// Print JSON. With --follow, each event is a line.
    #[arg(long, global = true)]
    pub(crate) json: bool,
    /// Exit as a monitoring plugin does: 0 if all is well, 1 for a warning, 2 if critical, 3 if unknown.
    #[arg(long, conflicts_with_all = ["serve", "follow"])]
    pub(crate) plugin: bool,
    /// Serve a web page on this host and metrics for Prometheus, and keep the journal.
    #[arg(long, conflicts_with = "json")]
    pub(crate) serve: bool,
    /// Send the timeouts of sbd's devices to the clients of the socket on standard input. For cluster-status-sbd.service.
    #[arg(long, exclusive = true)]
    pub(crate) serve_sbd: bool,
    /// Address of the web page. It must be a loopback address.
    #[arg(long, value_name = "ADDRESS:PORT", default_value = "127.0.0.1:9665", value_parser = parse_loopback)]
    pub(crate) page: SocketAddr,
    /// Serve the web page on this Unix socket instead of an address.
    #[arg(long, value_name = "PATH")]
    pub(crate) socket: Option<PathBuf>,
    /// Address of the metrics. The port is that of ha_cluster_exporter.
    #[arg(long, value_name = "ADDRESS:PORT", default_value = "127.0.0.1:9664")]
    pub(crate) metrics: SocketAddr,
    /// The directory of the service's journal, latest check and known defects.
    #[arg(long, global = true, value_name = "DIRECTORY", default_value = paths::JOURNAL)]
    pub(crate) journal: PathBuf,
}

/// A question about the cluster.
#[derive(Debug, Subcommand)]
pub(crate) enum Question {
    /// Will it survive? Simulates each single fault, and looks for well-known mistakes.
    Check {
        /// A CIB to check instead of the running cluster.
        file: Option<PathBuf>,
    },
    /// Could this node take over? Validates resources and queries fence devices, and sends the results to all nodes.
    ///
    /// It starts, stops and fences nothing. Run it as root on each node; `check` then uses the results.
    Verify,
    /// What will this change do? Shows what a new configuration or a standby would stop, restart, move or fence.
    Preview {
        /// The new configuration: a CIB, or its element `configuration`.
        #[arg(required_unless_present = "standby")]
        file: Option<PathBuf>,
        /// Put this node in standby instead. May be repeated.
        #[arg(long, value_name = "NODE", conflicts_with = "file")]
        standby: Vec<String>,
        /// Exit with status 1 if there are more disruptions than this. If a service would stay down, it is 2 in any case.
        #[arg(long, value_name = "N")]
        max_disruptions: Option<usize>,
        /// A CIB to compare with instead of the running cluster.
        #[arg(long, value_name = "FILE")]
        current: Option<PathBuf>,
    },
    /// Why did it move? Explains a resource's last stop or move, or a node's last loss or fencing.
    Why {
        /// The id of a primitive, group, clone or bundle, or the name of a node.
        #[arg(value_name = "RESOURCE|NODE")]
        resource: String,
        /// Leave out what happened after this time, such as 03:15 or "2026-12-24 03:15:00".
        #[arg(long, value_name = "TIME", value_parser = parse_time)]
        at: Option<i64>,
        /// A directory with the scheduler's inputs to read instead of this node's journal and inputs.
        #[arg(long, value_name = "DIRECTORY")]
        inputs: Option<PathBuf>,
    },
    /// Why is it there? Shows what the scores of a resource consist of.
    Explain {
        /// The id of a primitive, group, clone or bundle.
        resource: String,
        /// A CIB or a saved input of the scheduler to read instead of the running cluster.
        file: Option<PathBuf>,
    },
    /// What has happened? Lists the incidents in the journal, with their causes and downtimes.
    Incidents {
        /// The id of an incident whose facts are shown instead.
        id: Option<i64>,
    },
    /// What would change with Systole? Examines a node that still runs upstream's Corosync and Pacemaker.
    ///
    /// It checks the configuration, replays the scheduler's saved inputs, and reads the programs that use the cluster
    /// libraries. It changes nothing. Run it as root on each node before you migrate.
    Preflight(PreflightOptions),
}

/// The options of `preflight`.
#[derive(Debug, clap::Args)]
pub(crate) struct PreflightOptions {
    /// A directory with the scheduler's inputs to replay instead of this node's.
    #[arg(long, value_name = "DIRECTORY")]
    pub(crate) inputs: Option<PathBuf>,
    /// End the replay after this time. The newest inputs come first.
    #[arg(long, value_name = "SECONDS", default_value_t = 120, value_parser = clap::value_parser!(u32).range(1..))]
    pub(crate) time_limit: u32,
    /// Also check this program, or those below this directory. May be repeated.
    #[arg(long, value_name = "PATH")]
    pub(crate) programs: Vec<PathBuf>,
}

/// Parses a local time into seconds since 1970. A time that lacks its seconds or its time of day stands for its end.
pub(crate) fn parse_time(text: &str) -> Result<i64, String> {
    let text = text.trim();
    let complete = match text.matches(':').count() {
        0 => format!("{text} 23:59:59"),
        1 => format!("{text}:59"),
        _ => text.to_owned(),
    };
    let complete = if complete.find(':') == Some(1) { format!("0{complete}") } else { complete };
    crate::text::parse_local(&complete).ok_or_else(|| "write it like 03:15 or \"2026-12-24 03:15:00\"".to_owned())
}

/// Parses a loopback address. The page has no login, so other hosts must not reach it.
fn parse_loopback(text: &str) -> Result<SocketAddr, String> {
    let address: SocketAddr = text.parse().map_err(|error| format!("{error}; write it like 127.0.0.1:9665"))?;
    if address.ip().is_loopback() {
        Ok(address)
    } else {
        Err("the page has no login and is only served on loopback addresses, such as 127.0.0.1".to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_incomplete_time_stands_for_its_end() {
        assert_eq!(parse_time("2026-12-24 03:15"), parse_time("2026-12-24 03:15:59"));
        assert_eq!(parse_time("2026-12-24"), parse_time("2026-12-24 23:59:59"));
        assert_eq!(parse_time("3:15"), parse_time("03:15:59"));
        assert!(parse_time("3:15").is_ok() && parse_time("yesterday").is_err());
    }

    #[test]
    fn the_page_is_only_served_on_loopback() {
        let parse = |text: &str| Arguments::try_parse_from(["cluster-status", "--serve", "--page", text]);
        assert!(parse("[::1]:80").is_ok());
        assert!(parse("0.0.0.0:80").is_err_and(|error| error.to_string().contains("no login")));
    }
}
