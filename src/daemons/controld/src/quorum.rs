//! Corosync's membership and quorum.

use crate::machine::Machine;
use core_cib_model::values::NodeName;
use core_peers::Host;
use corosync_client::{
    Dispatch, EventSource,
    quorum::{Event, Model, Quorum},
};
use sys_pacemaker_daemon::configured_nodes;
use sys_poll::Readable;

/// Requests the current state and all changes (`CS_TRACK_CURRENT | CS_TRACK_CHANGES`).
const TRACK: u32 = 0x1 | 0x2;

/// Connects to the quorum service and tracks its state. Returns `None` if that fails or corosync has no quorum
/// provider.
pub(crate) fn connect() -> Option<Quorum> {
    let (quorum, kind) = Quorum::connect(Model::V0).ok()?;
    (kind == 1).then_some(())?;
    quorum.track_start(TRACK).ok()?;
    Some(quorum)
}

/// Passes changes to the controller until the connection is lost.
pub(crate) async fn follow(machine: &Machine, quorum: Quorum) {
    let Ok(readable) = Readable::of(quorum.connection()) else { return };
    let mut configured: Vec<Host> = Vec::new();
    let mut before: Vec<u32> = Vec::new();
    while let Ok(mut ready) = readable.ready().await {
        let mut events = Vec::new();
        if quorum.dispatch(Dispatch::All, |event| events.push(event)).is_err() {
            return;
        }
        if events.is_empty() {
            ready.clear_ready();
        }
        for event in events {
            let Event::Quorum { quorate, members, .. } = event else { continue };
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
            machine.handle(|controller, now| controller.handle_quorum(&members, quorate != 0, now));
        }
    }
}
