//! The command line.

use clap::Parser;
use std::{net::SocketAddr, path::PathBuf};

/// Shows the state of this node's cluster.
#[derive(Debug, Parser)]
#[command(name = "cluster-status", version)]
pub(crate) struct Arguments {
    /// Print events as they happen, until the program is stopped.
    #[arg(long, conflicts_with = "serve")]
    pub(crate) follow: bool,
    /// With --follow: print each event as a line of JSON.
    #[arg(long, requires = "follow")]
    pub(crate) json: bool,
    /// Serve a web page on this host, and metrics for Prometheus.
    #[arg(long)]
    pub(crate) serve: bool,
    /// Address of the web page. It must be a loopback address.
    #[arg(long, value_name = "ADDRESS:PORT", default_value = "127.0.0.1:9665", value_parser = parse_loopback)]
    pub(crate) page: SocketAddr,
    /// Serve the web page on this Unix socket instead of an address.
    #[arg(long, value_name = "PATH")]
    pub(crate) socket: Option<PathBuf>,
    /// Address of the metrics. The port is that of ha_cluster_exporter.
    #[arg(long, value_name = "ADDRESS:PORT", default_value = "127.0.0.1:9664")]
    pub(crate) metrics: SocketAddr,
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
    fn the_page_is_only_served_on_loopback() {
        let parse = |text: &str| Arguments::try_parse_from(["cluster-status", "--serve", "--page", text]);
        assert!(parse("[::1]:80").is_ok());
        assert!(parse("0.0.0.0:80").is_err_and(|error| error.to_string().contains("no login")));
    }
}
