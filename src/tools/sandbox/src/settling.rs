//! Waits until the cluster has noticed what was done to its nodes, and has acted on it.
//!
//! Directly after a power loss, the other nodes still look idle. But the sandbox knows which nodes run and which can reach each
//! other, so it first waits until their views agree with that.

use crate::{
    Result,
    cuts::Expectation,
    nodes::{Nodes, TOOL_TIMEOUT},
};
use core_cib_model::status::{Join, NodeState};
use core_xml::{Document, Limits};
use std::{collections::BTreeSet, time::Duration};
use virtual_hosts::waiting::poll;

/// The sockets that show that a node runs Corosync and Pacemaker.
const COROSYNC: &str = "quorum";
const PACEMAKER: &str = "pacemakerd";

impl Nodes {
    /// Waits until each node's ring has the nodes that it can reach.
    pub(crate) fn await_rings(&self, timeout: Duration) -> Result<()> {
        retry(timeout, || self.check_views(COROSYNC, "ring", |node| self.ring_of(node)))
    }

    /// Waits until each node's CIB shows the nodes that it can reach as joined.
    pub(crate) fn await_joins(&self, timeout: Duration) -> Result<()> {
        retry(timeout, || self.check_views(PACEMAKER, "CIB", |node| self.joined_in_cib(node)))
    }

    /// Waits for both of these, and until no partition has an action to run.
    pub(crate) fn await_idle(&self, timeout: Duration) -> Result<()> {
        let check_all_views = || {
            self.check_views(COROSYNC, "ring", |node| self.ring_of(node))?;
            self.check_views(PACEMAKER, "CIB", |node| self.joined_in_cib(node))
        };
        let check = || {
            check_all_views()?;
            let running = self.running(PACEMAKER);
            for node in &running {
                self.run(*node, TOOL_TIMEOUT, "crm_resource --wait --timeout=2s")?;
            }

            // One of the actions may have been a fencing.
            if running == self.running(PACEMAKER) { Ok(()) } else { Err("a node has just gone".to_owned()) }
        };
        retry(timeout, check).map_err(|reason| format!("the cluster is not idle: {reason}"))
    }

    /// Returns the nodes on which a daemon listens on this socket.
    fn running(&self, socket: &str) -> BTreeSet<usize> {
        let lan = self.lan();
        let sockets = |node: usize| lan.host(node).and_then(|host| host.listening()).unwrap_or_default();
        (0..self.size()).filter(|node| sockets(*node).iter().any(|name| name == socket)).collect()
    }

    /// Fails unless each node that runs a daemon sees the others that run it and that it can reach.
    fn check_views(&self, socket: &str, what: &str, view: impl Fn(usize) -> Result<BTreeSet<usize>>) -> Result<()> {
        let in_rings = self.running(COROSYNC);
        let running = self.running(socket);
        let names =
            |nodes: &BTreeSet<usize>| nodes.iter().map(|node| &*self.names()[*node]).collect::<Vec<_>>().join(" ");

        for node in running.iter().copied() {
            let Expectation { required, allowed } = self.cuts().expect(node, &in_rings);
            let required = &required & &running;
            let seen = view(node)?;
            if !seen.is_superset(&required) || !seen.is_subset(&(&allowed & &running)) {
                let name = &self.names()[node];
                return Err(format!("the {what} of {name} has [{}] instead of [{}]", names(&seen), names(&required)));
            }
        }
        Ok(())
    }

    fn ring_of(&self, node: usize) -> Result<BTreeSet<usize>> {
        // A row of the table begins with a node id. Those count from 1.
        let table = self.run(node, TOOL_TIMEOUT, "corosync-quorumtool -l")?;
        let ids = table.lines().filter_map(|row| row.split_whitespace().next()?.parse::<usize>().ok());
        Ok(ids.filter_map(|id| id.checked_sub(1)).filter(|member| *member < self.size()).collect())
    }

    fn joined_in_cib(&self, node: usize) -> Result<BTreeSet<usize>> {
        let text = self.run(node, TOOL_TIMEOUT, "cibadmin --query --local")?;
        let cib = Document::parse(&text, Limits::default()).map_err(|error| error.to_string())?;

        let has_joined = |state: &NodeState<'_>| state.is_online() == Some(true) && state.join() == Some(Join::Member);
        let names = NodeState::all_in(&cib).filter(has_joined).filter_map(NodeState::name);
        Ok(names.filter_map(|name| self.names().iter().position(|known| known == name)).collect())
    }
}

/// Repeats a check until it passes. After the timeout, returns its last error.
fn retry(timeout: Duration, check: impl Fn() -> Result<()>) -> Result<()> {
    let mut last = String::new();
    poll(timeout, || check().map_err(|reason| last = reason).ok())
        .ok_or_else(|| format!("after {} s, {last}", timeout.as_secs()))
}
