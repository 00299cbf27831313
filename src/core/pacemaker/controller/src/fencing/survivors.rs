//! Resources that may have outlived the fencing of their node. Upstream has no counterpart.
//!
//! A node that was fenced from its disks can return without a reboot. Its resources may still run, and its unfencing would give
//! them the disks back while their replacements use them. The scheduler therefore probes them first. It does not after a
//! known reboot, because an agent may need the disks to see that its resource is stopped. A remote node may also have lost its
//! network, so the scheduler can have it unfenced if it does not answer ([`core_status::IF_UNREACHABLE`]).

use super::state::Fencing;
use crate::{context::Context, report::Report};
use core_cib_model::values::NodeName;
use core_status::Doubt;

impl Fencing {
    /// Stores which of the nodes in a member's reports may have run resources since their boot.
    pub(crate) fn handle_reports(&mut self, reports: &[Report]) {
        self.is_used.extend(reports.iter().map(|report| (report.node.clone(), report.is_used)));
    }

    /// Records that a resource's failure was cleared on the `host` with this id, if it is a connection. A host that has left loses
    /// its failures without a cleanup.
    pub(crate) fn handle_cleanup(&mut self, host: &str, resource: &str, context: &Context) {
        if context.peers.name_of(host).is_some_and(|host| context.peers.is_active(host)) {
            self.cleaned_up.extend(context.remote_name(resource).map(NodeName::from));
        }
    }

    /// Forgets the last report and cleanup of a node that was fenced.
    pub(crate) fn forget_node(&mut self, node: &NodeName) {
        self.is_used.remove(node);
        self.cleaned_up.remove(node);
    }

    /// Returns a doubt for each resource that may have outlived the fencing of its node.
    ///
    /// A member reports before it can be unfenced, unless its controller is upstream's. A remote node does not: its unfencing is
    /// planned together with the start of its connection.
    pub(crate) fn survivors(&self, context: &Context) -> Vec<Doubt> {
        let is_used =
            |node: &NodeName| self.is_used.get(node).copied().unwrap_or_else(|| context.remote_name(node).is_some());

        let mut doubts = context.evidence.fenced(is_used);
        for doubt in &mut doubts {
            doubt.is_cleaned_up = self.cleaned_up.contains(&NodeName::from(&*doubt.node));
        }
        doubts
    }
}
