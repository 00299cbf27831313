//! Corosync's membership and quorum.

use crate::machine::Machine;
use core_cib_model::values::NodeName;
use core_peers::Host;
use corosync_client::quorum::{Membership, Model, Quorum};
use corosync_client::tokio::Client;
use sys_pacemaker_daemon::configured_nodes;

/// Connects to the quorum service and tracks its state. Returns `None` if that fails or corosync has no quorum
/// provider.
pub(crate) fn connect() -> Option<Quorum> {
    let quorum = Quorum::connect_with_model(Model::V0).ok().filter(Quorum::has_provider)?;
    quorum.track().ok()?;
    Some(quorum)
}

/// Passes changes to the controller until the connection is lost.
pub(crate) async fn follow(machine: &Machine, quorum: Quorum) {
    let Ok(quorum) = Client::<Quorum>::new(quorum) else { return };
    let mut configured: Vec<Host> = Vec::new();
    let mut before: Vec<u32> = Vec::new();
    while let Ok(Membership { is_quorate, members, .. }) = quorum.next_membership().await {
        // a node that joins may have been added or rebuilt
        if members.iter().any(|node| !before.contains(node)) {
            configured = configured_nodes(machine.logger());
            machine.handle(|controller, now| controller.handle_node_list(&configured, now));
        }
        before = members;
        let host = |node: &u32| {
            let listed = configured.iter().find(|host| host.node == *node).cloned();
            listed.unwrap_or(Host { node: *node, name: NodeName::default() })
        };
        let members: Vec<Host> = before.iter().map(host).collect();
        machine.handle(|controller, now| controller.handle_quorum(&members, is_quorate, now));
    }
}
