//! Waits until the cluster has noticed what was done to its nodes, and has acted on it.
//!
//! Directly after a power loss, the other nodes still look idle. But the sandbox knows which nodes run and which can reach each
//! other, so it first waits until their views agree with that.

use crate::{
    Result,
    nodes::{Nodes, TOOL_TIMEOUT},
};
use core_cib_model::status::{Join, NodeState};
use core_xml::{Document, Limits};
use std::{collections::BTreeSet, time::Duration};
use virtual_hosts::waiting::poll;

/// The default timeout.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(240);

/// The sockets that show that a node runs Corosync and Pacemaker.
const COROSYNC: &str = "quorum";
const PACEMAKER: &str = "pacemakerd";

/// The pairs of hosts between which no packet passes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Cuts(BTreeSet<(usize, usize)>);

/// The nodes that one node's view must have, and those that it may have.
#[derive(Debug, PartialEq, Eq)]
struct Expectation {
    required: BTreeSet<usize>,
    allowed: BTreeSet<usize>,
}

impl Cuts {
    pub(crate) fn set(&mut self, one: usize, other: usize, is_cut: bool) {
        for pair in [(one, other), (other, one)] {
            if is_cut {
                self.0.insert(pair);
            } else {
                self.0.remove(&pair);
            }
        }
    }

    /// Returns what a node should see of the `running` ones. If some reach each other only through a third one, Corosync may
    /// relay or split, so both are accepted.
    fn expect(&self, node: usize, running: &BTreeSet<usize>) -> Expectation {
        let mut allowed = BTreeSet::from([node]);
        let is_new_neighbour = |found: &BTreeSet<usize>, other: usize| {
            !found.contains(&other) && found.iter().any(|known| !self.0.contains(&(*known, other)))
        };
        while let Some(other) = running.iter().find(|other| is_new_neighbour(&allowed, **other)) {
            allowed.insert(*other);
        }

        let has_cut = self.0.iter().any(|(one, other)| allowed.contains(one) && allowed.contains(other));
        Expectation { required: if has_cut { BTreeSet::from([node]) } else { allowed.clone() }, allowed }
    }
}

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

#[cfg(test)]
mod tests {
    use super::*;

    fn expect(cuts: &[(usize, usize)], running: &[usize]) -> (Vec<usize>, Vec<usize>) {
        let mut all = Cuts::default();
        cuts.iter().for_each(|(one, other)| all.set(*one, *other, true));
        let Expectation { required, allowed } = all.expect(0, &running.iter().copied().collect());
        (required.into_iter().collect(), allowed.into_iter().collect())
    }

    #[test]
    fn a_node_must_see_exactly_its_partition() {
        assert_eq!(expect(&[], &[0, 2]), (vec![0, 2], vec![0, 2]));
        assert_eq!(expect(&[(2, 0), (2, 1)], &[0, 1, 2]), (vec![0, 1], vec![0, 1]));
    }

    #[test]
    fn a_node_may_see_one_that_it_reaches_through_a_running_one() {
        assert_eq!(expect(&[(0, 2)], &[0, 1, 2]), (vec![0], vec![0, 1, 2]));
        assert_eq!(expect(&[(0, 2)], &[0, 2]), (vec![0], vec![0]));
    }
}
