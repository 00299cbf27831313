//! Which remote nodes are in maintenance mode. The CIB alone knows it, because it outlives connections and controllers.
//!
//! The scheduler orders a change of `node_in_maintenance` only if that differs from the node's mode. The owner of the connection writes
//! it, and each controller with connections follows the CIB. Upstream's only remembers its own writes.

use super::{remotes::Remotes, state::write_remote_state};
use crate::{
    cib::{Call, descendants, query},
    context::Context,
    executor::{self, Executor},
    graph::Maintenance,
};
use core_cib_model::{
    patchset::{Change, ChangeKind},
    status::names::{NODE_IN_MAINTENANCE, NODE_STATE, NODE_STATES},
};
use core_messages::{
    cib::{CallOptions, CibError, changes_in},
    executor::{Command, options},
};
use core_xml::Document;

impl Remotes {
    /// Returns whether a remote node is in maintenance mode. The cluster does not recover what fails there.
    pub(super) fn is_in_maintenance(&self, node: &str) -> bool {
        self.in_maintenance.contains(node)
    }

    /// Writes the scheduler's changes to the CIB, for the nodes that this controller is connected to.
    pub(crate) fn write_maintenance(&self, changes: &[Maintenance], context: &mut Context) {
        for Maintenance { node, is_in_maintenance } in changes.iter().filter(|change| self.is_connected(&change.node)) {
            let value = if *is_in_maintenance { "1" } else { "0" };
            write_remote_state(node, &[(NODE_IN_MAINTENANCE, value)], "remote_ra_maintenance", context);
        }
    }

    /// Reads the modes again if a notification of the CIB manager may concern them.
    pub(crate) fn follow_maintenance(&self, notification: &Document, context: &mut Context) {
        if !self.connections.is_empty() && changes_in(notification).is_none_or(|all| all.iter().any(may_change_mode)) {
            read_maintenance(context);
        }
    }

    /// Stores the answer to [`read_maintenance`].
    pub(crate) fn handle_maintenance(
        &mut self,
        answer: Result<Option<Document>, i32>,
        executor: &mut Executor,
        context: &mut Context,
    ) {
        match answer {
            Ok(Some(states)) => {
                let ids = descendants(&states, states.root(), NODE_STATE).filter_map(|state| states.id(state));
                self.in_maintenance = ids.map(str::to_owned).collect();
            }
            Err(rc) if rc == CibError::TimedOut.rc() => return read_maintenance(context),
            _ => self.in_maintenance.clear(),
        }

        for node in self.connected_nodes() {
            self.announce_maintenance(&node, executor, context);
        }
    }

    /// Tells a node's executor about a change of its mode, for sbd.
    pub(super) fn announce_maintenance(&mut self, node: &str, executor: &mut Executor, context: &mut Context) {
        let is_in_maintenance = self.is_in_maintenance(node);
        let Some(connection) = self.connections.get_mut(node) else { return };
        if connection.has_announced_maintenance == is_in_maintenance {
            return;
        }

        connection.has_announced_maintenance = is_in_maintenance;
        let mode = if is_in_maintenance { options::IN_MAINTENANCE } else { options::MANAGED };
        let poke = Command::poke().with_options(mode.cast_unsigned());
        executor.call_executor(node, executor::Call::Check, poke, context);
    }
}

/// Asks the CIB for the remote nodes in maintenance mode, unless the answer is already on its way.
pub(super) fn read_maintenance(context: &mut Context) {
    if !context.calls.has(|call| *call == Call::Maintenance) {
        let path = format!("{NODE_STATES}[@{NODE_IN_MAINTENANCE}='1']");
        context.call_cib(Call::Maintenance, query(Some(&path), CallOptions::XPATH | CallOptions::NO_CHILDREN));
    }
}

/// Returns whether a change sets `node_in_maintenance`, or may add or remove a whole `node_state`.
fn may_change_mode(change: &Change<'_>) -> bool {
    let is_shallow = change.path.matches('/').count() <= NODE_STATES.matches('/').count();
    let replaces_states = change.kind != ChangeKind::Modify && is_shallow && change.concerns(NODE_STATES);
    replaces_states || change.modifies_any(&[NODE_IN_MAINTENANCE])
}
