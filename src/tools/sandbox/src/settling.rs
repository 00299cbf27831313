//! Waits until the cluster has noticed what was done to its nodes, and has acted on it.
//!
//! Directly after a power loss, the other nodes still look idle. But the sandbox knows which nodes run and which can reach each
//! other, so it first waits until their views agree with that.

use crate::{
    Result,
    links::Expectation,
    nodes::{Nodes, TOOL_TIMEOUT},
};
use core_cib_model::status::{Join, NodeState};
use core_xml::{Document, Limits};
use std::{collections::BTreeSet, time::Duration};
use virtual_hosts::{parallel, waiting::poll};

/// The sockets that show that a node runs Corosync, Pacemaker, and the executor of a remote node.
const COROSYNC: &str = "quorum";
const PACEMAKER: &str = "pacemakerd";
const REMOTE: &str = "lrmd";

/// How long a complete ring may be without quorum.
const QUORUM_TIMEOUT: Duration = Duration::from_secs(15);

impl Nodes {
    /// Waits until each node's ring has the nodes that it can reach.
    pub(crate) fn await_rings(&self, timeout: Duration) -> Result<()> {
        self.retry(timeout, || self.check_rings())
    }

    /// Waits until a complete ring has quorum, which can take a quorum device's vote.
    pub(crate) fn await_quorum(&self) -> Result<()> {
        self.retry(QUORUM_TIMEOUT, || self.run(0, TOOL_TIMEOUT, "corosync-quorumtool -s").map(drop)).map_err(|reason| {
            format!("the cluster has no quorum; make corosync.conf's expected_votes fit --nodes: {reason}")
        })
    }

    /// Waits until each node's CIB shows the nodes that it can reach as joined.
    pub(crate) fn await_joins(&self, timeout: Duration) -> Result<()> {
        self.retry(timeout, || self.check_joins())
    }

    /// Waits until [`Nodes::check_idle`] passes.
    pub(crate) fn await_idle(&self, timeout: Duration) -> Result<()> {
        self.retry(timeout, || self.check_idle()).map_err(|reason| format!("the cluster is not idle: {reason}"))
    }

    /// Fails unless all views are right, and no partition has an action to run.
    pub(crate) fn check_idle(&self) -> Result<()> {
        self.check_rings()?;
        if !self.has_pacemaker() {
            return Ok(());
        }

        self.check_joins()?;
        let running = self.running(PACEMAKER);
        parallel::try_map(&running, |node| self.run(*node, TOOL_TIMEOUT, "crm_resource --wait --timeout=2s"))?;

        // One of the actions may have been a fencing.
        if running == self.running(PACEMAKER) { Ok(()) } else { Err("a node has just gone".to_owned()) }
    }

    /// Repeats a check until it passes. After the timeout, returns its last error. Fails at once if there is no cluster to wait for.
    pub(crate) fn retry(&self, timeout: Duration, check: impl Fn() -> Result<()>) -> Result<()> {
        let mut last = String::new();
        let attempt = || {
            if !(0..self.size()).any(|node| self.has_power(node)) {
                return Some(Err("all nodes are off; boot one with `on NODE`, or see `logs` for the cause".to_owned()));
            }
            check().map_err(|reason| last = reason).ok().map(Ok)
        };
        poll(timeout, attempt).unwrap_or_else(|| Err(format!("after {} s, {last}", timeout.as_secs())))
    }

    /// Returns whether a node runs all its daemons, as far as their sockets show.
    pub(crate) fn has_daemons(&self, node: usize) -> bool {
        if self.remotes().contains(&node) {
            return self.is_listening(node, REMOTE);
        }
        self.is_listening(node, COROSYNC) && (!self.has_pacemaker() || self.is_listening(node, PACEMAKER))
    }

    fn is_listening(&self, node: usize, socket: &str) -> bool {
        let sockets = self.lan().host(node).and_then(|host| host.listening()).unwrap_or_default();
        sockets.iter().any(|name| name == socket) && self.is_awake(node)
    }

    /// Returns the members on which a daemon listens on this socket.
    fn running(&self, socket: &str) -> BTreeSet<usize> {
        (0..self.size()).filter(|node| self.is_listening(*node, socket)).collect()
    }

    fn check_rings(&self) -> Result<()> {
        self.check_views(COROSYNC, "ring", |node| self.ring_of(node))
    }

    pub(crate) fn check_joins(&self) -> Result<()> {
        self.check_views(PACEMAKER, "CIB", |node| self.joined_in_cib(node))
    }

    /// Fails unless each node that runs a daemon sees the others that run it and that it can reach.
    fn check_views(
        &self,
        socket: &str,
        what: &str,
        view: impl Fn(usize) -> Result<BTreeSet<usize>> + Sync,
    ) -> Result<()> {
        let running = self.running(socket);
        if running.is_empty() {
            return Err(format!("no node has a {what}: their daemons are paused or have exited"));
        }
        let in_rings = if socket == COROSYNC { running.clone() } else { self.running(COROSYNC) };
        let names =
            |nodes: &BTreeSet<usize>| nodes.iter().map(|node| &*self.names()[*node]).collect::<Vec<_>>().join(" ");

        let check = |node: usize| {
            let Expectation { required, allowed } = self.links().expect(node, &in_rings);
            let required = &required & &running;
            let seen = view(node)?;
            if seen.is_superset(&required) && seen.is_subset(&(&allowed & &running)) {
                return Ok(());
            }
            Err(format!(
                "the {what} of {} has [{}] instead of [{}]",
                self.names()[node],
                names(&seen),
                names(&required)
            ))
        };
        parallel::try_map(running.iter().copied(), check).map(drop)
    }

    fn ring_of(&self, node: usize) -> Result<BTreeSet<usize>> {
        // A row of the table begins with a node id. Those count from 1.
        let table = self.run(node, TOOL_TIMEOUT, "corosync-quorumtool -l")?;
        let ids = table.lines().filter_map(|row| row.split_whitespace().next()?.parse::<usize>().ok());
        Ok(ids.filter_map(|id| id.checked_sub(1)).filter(|member| *member < self.size()).collect())
    }

    /// Returns the members that have joined according to a node's CIB. Fails if that still counts on a lost remote node.
    fn joined_in_cib(&self, node: usize) -> Result<BTreeSet<usize>> {
        let text = self.run(node, TOOL_TIMEOUT, "cibadmin --query --local")?;
        let cib = Document::parse(&text, Limits::default()).map_err(|error| error.to_string())?;

        // Without quorum, nothing changes for a remote node.
        let has_quorum = cib.attribute(cib.root(), "have-quorum") == Some("1");
        for remote in self.remotes().filter(|_| has_quorum) {
            let name = &self.names()[remote];
            let is_cut_off = (0..self.size()).all(|member| self.links().is_cut(member, remote));
            let is_online = NodeState::find(&cib, name).and_then(NodeState::is_member) == Some(true);
            if is_online && (is_cut_off || !self.has_daemons(remote)) {
                return Err(format!("the CIB of {} still has {name}", self.names()[node]));
            }
        }

        let has_joined = |state: &NodeState<'_>| state.is_online() == Some(true) && state.join() == Some(Join::Member);
        let names = NodeState::all_in(&cib).filter(has_joined).filter_map(NodeState::name);
        Ok(names.filter_map(|name| self.names()[..self.size()].iter().position(|known| known == name)).collect())
    }
}
