//! The simulated network's connections.

/// Which nodes reach which others: a directed graph.
#[derive(Clone, Debug)]
pub(super) struct Links {
    nodes: usize,
    cut: Vec<bool>,
}

impl Links {
    pub(super) fn new(nodes: usize) -> Self {
        Links { nodes, cut: vec![false; nodes * nodes] }
    }

    /// Returns whether frames pass in this direction. Nodes are given by index.
    pub(super) fn is_open(&self, from: usize, to: usize) -> bool {
        !self.cut[from * self.nodes + to]
    }

    /// Restores all paths in both directions.
    pub(super) fn heal(&mut self) {
        self.cut.fill(false);
    }

    /// Cuts one direction between two nodes.
    pub(super) fn cut(&mut self, from: usize, to: usize) {
        self.cut[from * self.nodes + to] = true;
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
