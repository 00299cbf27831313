//! The file to which all members and the power switch append what happens, so that it has a single order.
//!
//! A line has a verb and a node: `boot`, `cut` (by the power switch), `start` and `stop` (of the service), or `wrote` with a record.

use std::{
    fs::{self, File},
    io,
};
use testkit::{cluster::Cluster, lan::host_name};

const FILE: &str = "events";

/// Seconds for the cluster to react on a busy machine.
const TIMEOUT: u64 = 400;

pub(super) fn record_power_cuts(cluster: &Cluster) -> io::Result<()> {
    cluster.power.report_to(File::options().create(true).append(true).open(cluster.folder.join(FILE))?);
    Ok(())
}

pub(super) fn read(cluster: &Cluster) -> String {
    fs::read_to_string(cluster.folder.join(FILE)).unwrap_or_default()
}

/// The events from some moment on.
pub(super) struct Events {
    skipped: usize,
}

impl Events {
    pub(super) fn from_now(cluster: &Cluster) -> Events {
        Events { skipped: read(cluster).lines().count() }
    }

    /// Counts the events that begin with a text.
    pub(super) fn count(&self, cluster: &Cluster, start: &str) -> usize {
        read(cluster).lines().skip(self.skipped).filter(|line| line.starts_with(start)).count()
    }

    /// Waits for an event that begins with a text.
    pub(super) fn wait_for(&self, cluster: &Cluster, start: &str) -> Result<(), String> {
        cluster.wait_until(TIMEOUT, &format!("the event `{start}`"), |cluster| self.count(cluster, start) > 0)
    }

    /// Fails if any member but the `lost` ones was fenced or reset, if one of those booted twice, or if the service ever ran twice.
    pub(super) fn check(&self, cluster: &Cluster, lost: &[usize]) -> Result<(), String> {
        for host in 0..cluster.size() {
            let name = host_name(host);
            let [cuts, boots] = ["cut", "boot"].map(|verb| self.count(cluster, &format!("{verb} {name}")));
            let is_right = if lost.contains(&host) { boots == 1 && cluster.has_power(host) } else { cuts + boots == 0 };
            if !is_right {
                return Err(format!("{name} was fenced {cuts} times, and has booted {boots} times"));
            }
        }
        check_single_owner(&read(cluster))
    }
}

/// Fails if the service started on a node before its last one had stopped it, was fenced or had booted again.
fn check_single_owner(events: &str) -> Result<(), String> {
    let mut owner = None;
    for (verb, node) in events.lines().filter_map(|line| line.split_once(' ')) {
        match (verb, owner) {
            ("start", Some(other)) if other != node => {
                return Err(format!("the service started on {node} while {other} could still run it"));
            }
            ("start", _) => owner = Some(node),
            ("stop" | "cut" | "boot", Some(other)) if other == node => owner = None,
            _ => {}
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::check_single_owner;

    #[test]
    fn a_start_before_the_fencing_of_the_owner_fails() {
        assert_eq!(check_single_owner("start n1\ncut n1\nstart n2\nstop n2\nstart n1\n"), Ok(()));
        assert_eq!(
            check_single_owner("start n1\ncut n3\nstart n2\ncut n1\n"),
            Err("the service started on n2 while n1 could still run it".to_owned())
        );
    }
}
