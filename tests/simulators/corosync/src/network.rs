//! The simulated network's connections.

use virtual_hosts::network_conditions::PathConditions;

/// Which nodes reach which others: a directed graph.
#[derive(Clone, Debug)]
pub(super) struct Links {
    nodes: usize,
    paths: Vec<PathConditions>,
}

impl Links {
    pub(super) fn new(nodes: usize) -> Self {
        Links { nodes, paths: vec![PathConditions::OPEN; nodes * nodes] }
    }

    /// Returns the conditions in one direction. Nodes are given by index.
    pub(super) fn path(&self, from: usize, to: usize) -> PathConditions {
        self.paths[from * self.nodes + to]
    }

    /// Sets the conditions in one direction.
    pub(super) fn set_path(&mut self, from: usize, to: usize, conditions: PathConditions) {
        self.paths[from * self.nodes + to] = conditions;
    }

    /// Restores all paths in both directions.
    pub(super) fn heal(&mut self) {
        self.paths.fill(PathConditions::OPEN);
    }

    /// Cuts one direction between two nodes.
    pub(super) fn cut(&mut self, from: usize, to: usize) {
        self.set_path(from, to, PathConditions::CUT);
    }

    /// Cuts all paths between the nodes whose bit is set in `side` and the others. Earlier cuts stay.
    pub(super) fn split(&mut self, side: u64) {
        for from in 0..self.nodes {
            for to in 0..self.nodes {
                if (side >> from) & 1 != (side >> to) & 1 {
                    self.cut(from, to);
                }
            }
        }
    }
}
