//! Corosync's membership and quorum.

use crate::machine::Machine;
use core_peers::Host;
use std::collections::BTreeMap;
use sys_client::{
    Dispatch,
    quorum::{Event, Model, Quorum},
};
use sys_pcmk::node_name;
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
    let Ok(readable) = Readable::of(&quorum) else { return };
    let mut names: BTreeMap<u32, String> = BTreeMap::new();
    while let Ok(mut ready) = readable.ready().await {
        let mut events = Vec::new();
        let result = quorum.dispatch(Dispatch::All, |event| {
            events.push(event);
            false
        });
        if result.is_err() {
            return;
        }
        if events.is_empty() {
            ready.clear_ready();
        }
        for event in events {
            let Event::Quorum { quorate, members, .. } = event else { continue };
            let mut host = |node: u32| {
                let name = names.entry(node).or_insert_with(|| node_name(node, machine.logger()).unwrap_or_default());
                Host { node, name: name.clone() }
            };
            let members: Vec<Host> = members.into_iter().map(&mut host).collect();
            machine.handle(|controller, now| controller.handle_quorum(&members, quorate != 0, now));
        }
    }
}
