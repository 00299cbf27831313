//! Stores the ring's members, and the nodes that joined and left with the last sync.

use core_types::{NodeId, RingId};

/// The membership of the last started sync, and its difference to the last completed one before it.
#[derive(Debug, Default)]
pub(crate) struct View {
    pub(crate) ring: RingId,
    pub(crate) members: Vec<NodeId>,
    pub(crate) joined: Vec<NodeId>,
    pub(crate) left: Vec<NodeId>,
    /// The members after the last completed sync.
    last_synced: Vec<NodeId>,
}

impl View {
    /// Handles the start of a sync. A node that left and returned within one sync counts as both left and joined.
    pub(crate) fn start(&mut self, transitional: &[NodeId], members: &[NodeId], ring: RingId) {
        let stayed = |node: &NodeId| transitional.contains(node) && members.contains(node);
        self.left = self.last_synced.iter().copied().filter(|node| !stayed(node)).collect();
        let is_new = |node: &NodeId| !self.last_synced.contains(node) || self.left.contains(node);
        self.joined = members.iter().copied().filter(is_new).collect();
        self.members = members.to_vec();
        self.ring = ring;
    }

    /// Records that the sync is complete, so that the next one compares with its members.
    pub(crate) fn activate(&mut self) {
        self.last_synced.clone_from(&self.members);
    }
}

/// Maximum length of the node ids in a log line, in bytes.
const LINE_MAX: usize = 63;

/// Formats a list of nodes as log lines like `Members[3]: 1 2 3`. A line that continues on the next one ends with a
/// backslash.
pub(crate) fn format_nodes(what: &str, nodes: &[NodeId]) -> Vec<String> {
    let mut lines = Vec::new();
    let mut ids = String::new();
    for node in nodes {
        let id = format!(" {node}");
        if ids.len() + id.len() > LINE_MAX {
            lines.push(format!("{what}[{}]:{ids}\\", nodes.len()));
            ids.clear();
        }
        ids.push_str(&id);
    }
    lines.push(format!("{what}[{}]:{ids}", nodes.len()));
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    fn nodes<const N: usize>(ids: [u32; N]) -> Vec<NodeId> {
        ids.map(NodeId).to_vec()
    }

    #[test]
    fn joined_and_left_compare_with_the_last_completed_sync() {
        let mut view = View::default();
        view.start(&nodes([1]), &nodes([1, 2]), RingId::default());
        assert_eq!(view.joined, nodes([1, 2]));
        assert_eq!(view.left, nodes([]));
        view.start(&nodes([1]), &nodes([1]), RingId::default());
        assert_eq!(view.joined, nodes([1]), "the first sync was never finished");
        view.activate();
        view.start(&nodes([1]), &nodes([1, 2, 3]), RingId::default());
        assert_eq!(view.joined, nodes([2, 3]));
        assert_eq!(view.left, nodes([]));
        view.activate();
        view.start(&nodes([1, 3]), &nodes([1, 2, 3]), RingId::default());
        assert_eq!(view.joined, nodes([2]), "2 restarted");
        assert_eq!(view.left, nodes([2]), "2 restarted");
    }

    #[test]
    fn long_lists_are_split_into_several_lines() {
        assert_eq!(format_nodes("Members", &[]), ["Members[0]:"]);
        assert_eq!(format_nodes("Members", &nodes([1, 20])), ["Members[2]: 1 20"]);
        let many: Vec<NodeId> = (1..=30).map(NodeId).collect();
        let lines = format_nodes("Members", &many);
        assert_eq!(lines[0], "Members[30]: 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 24\\");
        assert_eq!(lines[1], "Members[30]: 25 26 27 28 29 30");
    }
}
