//! Fake links and statistics.

use core_corosync_config::map::Value;
use core_corosync_engine::service::{Link, NodeStatus, Transport};
use core_types::{CsError, NodeId};
use std::collections::BTreeMap;

/// Links, nodes and statistics that a test sets. They are empty by default.
#[derive(Debug, Default)]
pub struct FakeTransport {
    /// The links of each known node.
    pub links: BTreeMap<NodeId, Vec<Link>>,
    /// The status of each known node.
    pub nodes: BTreeMap<NodeId, NodeStatus>,
    /// The statistics, in the order of their keys in the map.
    pub stats: Vec<(String, Value)>,
}

impl FakeTransport {
    /// Changes a value of the statistics, or adds it at the end.
    pub fn set(&mut self, key: &str, value: Value) {
        match self.stats.iter_mut().find(|(known, _)| known == key) {
            Some((_, old)) => *old = value,
            None => self.stats.push((key.to_owned(), value)),
        }
    }
}

impl Transport for FakeTransport {
    fn links(&self, node: NodeId) -> Option<Vec<Link>> {
        self.links.get(&node).cloned()
    }
    fn node_status(&self, node: NodeId) -> Result<NodeStatus, CsError> {
        self.nodes.get(&node).cloned().ok_or(CsError::NotExist)
    }
    fn stats_keys(&self) -> Vec<String> {
        self.stats.iter().map(|(key, _)| key.clone()).collect()
    }
    fn stats(&self, key: &str) -> Option<Value> {
        self.stats.iter().find(|(known, _)| known == key).map(|(_, value)| value.clone())
    }
}
