//! The owner's half of the fencer: carries out requests to fence nodes, together with the fencers of other nodes.
//!
//! Replaces `fenced_remote.c`, `fenced_history.c` and the requests for them in `fenced_commands.c` (2.1.5). The fencer that gets a
//! client's request owns the operation: it asks all fencers for devices, orders delegates to use them, and sends the result to all.
//! Everything that follows from a result happens when this message comes back, so that all fencers agree: the history, the client's
//! reply and notifications.
//!
//! Left to others: fence devices and agents, registration of clients, and access rights. The caller must refuse requests to change
//! levels from clients other than root and hacluster.

mod choose;
mod cluster;
mod context;
mod end;
mod history;
mod merge;
mod op;
mod phase;
mod query;
mod request;
mod stall;
mod sync;
#[cfg(test)]
mod tests;
mod timeouts;
mod work;

pub(crate) use cluster::Watchdog;

use crate::levels::{Levels, NodeAttributes};
use crate::nodes::Nodes;
use crate::{Action, Now, Output};
use cluster::Cluster;
use context::Context;
use core_cib_model::values::NodeName;
use core_messages::departure::Safeguards;
use core_messages::fencer::Level;
use core_types::Release;
use history::History;
use op::Stage;
pub(crate) use op::{Operation, is_presumed, presumed_failure};
use stall::Pokes;
use std::collections::BTreeSet;
use std::time::Duration;
use work::{ActiveOperation, Conclusion};

/// The state machine of all operations that a fencer knows.
#[derive(Clone, Debug)]
pub(crate) struct Owner {
    cluster: Cluster,
    levels: Levels,
    history: History,
    /// Only meaningful while an operation is open.
    pokes: Pokes,
    output: Output,
}

impl Owner {
    /// Creates the owner's half of the fencer of a node. It is the only member until [`Owner::set_members`].
    #[must_use]
    pub(crate) fn new(node: &str, release: Release) -> Owner {
        let members = BTreeSet::from([node.into()]);
        let cluster = Cluster { node: node.into(), release, members, ..Cluster::default() };
        Owner {
            cluster,
            levels: Levels::default(),
            history: History::default(),
            pokes: Pokes::default(),
            output: Output::default(),
        }
    }

    /// Removes and returns the pending actions.
    pub(crate) fn take_actions(&mut self) -> Vec<Action> {
        self.output.take()
    }

    /// Returns the monotonic time at which [`Owner::tick`] is due.
    #[must_use]
    pub(crate) fn deadline(&self) -> Option<Duration> {
        self.history.iter().filter_map(Operation::deadline).chain(self.next_poke()).min()
    }

    /// Handles expired timers.
    pub(crate) fn tick(&mut self, now: Now) {
        self.check_for_stall(now);

        for id in self.history.ids(|operation| !operation.has_ended()) {
            self.run_step(&id, now, |work, context| {
                (work.deadline() <= context.now).then(|| work.tick(context)).flatten()
            });
            self.check_waiting(&id, now);
        }
    }

    /// Sets the names of all nodes whose fencers are in the group, this one included. Must be called for each change, in order with
    /// the group's messages.
    pub(crate) fn set_members(&mut self, members: BTreeSet<NodeName>, now: Now) {
        let old = std::mem::replace(&mut self.cluster.members, members);
        let left: Vec<NodeName> = old.difference(&self.cluster.members).cloned().collect();
        for peer in left {
            self.cluster.hung_delegates.retain(|hung| *hung != peer);
            for id in self.history.ids(|operation| matches!(operation.stage, Stage::Active(_))) {
                self.run_step(&id, now, |work, context| work.peer_left(&peer, context));
            }
            self.owner_left(&peer, now);
        }
        let joined: Vec<NodeName> = self.cluster.members.difference(&old).cloned().collect();
        for peer in joined {
            self.target_joined(&peer, now);
        }
    }

    /// Sets the ids and names of the cluster's nodes, for requests that only have the id.
    pub(crate) fn set_nodes(&mut self, nodes: Nodes) {
        self.cluster.nodes = nodes;
    }

    /// Sets the levels in the CIB. If they changed, they replace all levels, including those of clients.
    pub(crate) fn set_levels(&mut self, levels: Vec<Level>) {
        self.levels.configure(levels, &mut self.output);
    }

    /// Sets the safeguards that are on.
    pub(crate) fn set_safeguards(&mut self, safeguards: Safeguards) {
        self.cluster.safeguards = safeguards;
    }

    /// Sets the permanent attributes of nodes, by which levels can choose their targets.
    pub(crate) fn set_node_attributes(&mut self, attributes: NodeAttributes) {
        self.levels.set_attributes(attributes);
    }

    /// Sets which nodes fence themselves by their watchdog, and how long that takes.
    pub(crate) fn set_watchdog(&mut self, watchdog: Watchdog) {
        self.cluster.watchdog = watchdog;
    }

    /// Sets the ids of local devices that leave nodes off (`pcmk_reboot_action=off`).
    pub(crate) fn set_devices_staying_off(&mut self, devices: BTreeSet<String>) {
        self.cluster.devices_staying_off = devices;
    }

    /// Runs a step of an own operation. Reports a new total timeout, and ends the operation if the step decides on its result.
    fn run_step(
        &mut self,
        id: &str,
        now: Now,
        step: impl FnOnce(&mut ActiveOperation, &mut Context) -> Option<Conclusion>,
    ) {
        let Some(operation) = self.history.get_mut(id) else { return };
        let Stage::Active(work) = &mut operation.stage else { return };
        let (fencing, cluster, output) = (&operation.fencing, &self.cluster, &mut self.output);
        let end = step(work, &mut Context { fencing, cluster, output, now: now.monotonic });
        if let Some(end) = &end {
            self.cluster.record_result(end.delegate.as_deref(), &end.result);
        }
        if let Some(total) = work.take_new_total() {
            self.report_total(id, total);
        }
        if let Some(end) = end.filter(|end| !self.await_target(id, end, now)) {
            self.send_end(id, end, now);
        }
    }
}
