//! What an owner knows about its cluster.

use crate::nodes::Nodes;
use core_agents::ExecStatus;
use core_cib_model::values::{FenceAction, NodeName};
use core_messages::departure::Safeguards;
use core_messages::fencer::FenceResult;
use core_types::Release;
use std::collections::BTreeSet;
use std::time::Duration;

/// Nodes that fence themselves by their watchdog when they must, or when they lose the cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Watchdog {
    /// Time after which such a node counts as fenced (`stonith-watchdog-timeout`); `None` if no node does this.
    pub(crate) timeout: Option<Duration>,
    /// Names of these nodes. `None` means all nodes.
    pub(crate) nodes: Option<BTreeSet<NodeName>>,
}

/// This node, its peers and the configuration.
#[derive(Clone, Debug, Default)]
pub(super) struct Cluster {
    /// Name of this node.
    pub(super) node: NodeName,
    pub(super) release: Release,
    /// Names of all nodes with a fencer that this one can reach, itself included.
    pub(super) members: BTreeSet<NodeName>,
    pub(super) nodes: Nodes,
    pub(super) watchdog: Watchdog,
    /// Local devices that are configured to leave nodes off.
    pub(super) devices_staying_off: BTreeSet<String>,
    /// The delegates whose attempts have timed out since the last successful fencing, the latest one last.
    pub(super) hung_delegates: Vec<NodeName>,
    pub(super) safeguards: Safeguards,
}

impl Cluster {
    /// Returns whether `node` is the name of this node, ignoring case.
    pub(super) fn is_local(&self, node: &str) -> bool {
        self.node == node
    }

    /// Records how an operation of this owner has ended.
    pub(super) fn record_result(&mut self, delegate: Option<&str>, result: &FenceResult) {
        if result.is_success() {
            self.hung_delegates.clear();
        } else if let (Some(delegate), ExecStatus::Timeout) = (delegate, result.outcome.status) {
            self.hung_delegates.retain(|other| other != delegate);
            self.hung_delegates.push(delegate.into());
        }
    }

    /// Returns whether a node's fencer is in the group.
    pub(super) fn is_member(&self, node: &str) -> bool {
        self.members.contains(&node.into())
    }

    /// Returns the time after which a node counts as fenced by its watchdog. Returns `None` if it has none, and for `on`: only the
    /// node itself can tell that it is on.
    pub(super) fn watchdog_time(&self, node: &str, action: &FenceAction) -> Option<Duration> {
        let Watchdog { timeout, nodes } = &self.watchdog;
        let is_listed = nodes.as_ref().is_none_or(|nodes| nodes.iter().any(|name| name == node));
        if is_listed && *action != FenceAction::On { *timeout } else { None }
    }
}
