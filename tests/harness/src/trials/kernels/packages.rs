//! Systole's packages with Debian's other software. The members of most trials begin with upstream's packages and install
//! Systole's themselves, so each step needs those before it.

use super::{
    events::Events,
    members::{on, set_up},
};
use crate::trials::Step;
use testkit::cluster::Cluster;

pub(super) const SYSTEMD: &[Step] = &[
    Step { name: "the packages are installed on a running node", act: |cluster| set_up(cluster, "migrate_to_systole") },
    Step { name: "crmsh manages a unit", act: |cluster| on(cluster, 0, "manage_unit") },
    Step { name: "the node restarts, and returns to upstream", act: |cluster| on(cluster, 0, "migrate_back") },
];

pub(super) const DRBD: &[Step] = &[
    Step { name: "DRBD connects two nodes", act: |cluster| set_up(cluster, "start_drbd") },
    Step { name: "cluster-status shows the disk", act: |cluster| on(cluster, 0, "show_drbd") },
    Step { name: "DRBD's agent and its fencing handlers work", act: |cluster| on(cluster, 0, "use_drbd_handlers") },
];

pub(super) const HEARTBEAT: &[Step] = &[
    Step { name: "Heartbeat and AIS run from their packages", act: |cluster| set_up(cluster, "install_heartbeat") },
    Step { name: "the watchdog resets a node with a frozen daemon", act: |cluster| reset(cluster, "freeze_heartbeat") },
    Step { name: "failfast resets the node", act: |cluster| reset(cluster, "kill_failfast_client") },
    Step { name: "a failed stop resets the node", act: |cluster| reset(cluster, "fail_heartbeat_stop") },
    Step { name: "Debian's daemon takes over, and hands back", act: |cluster| on(cluster, 0, "exchange_heartbeat") },
];

pub(super) const STANDALONE: &[Step] = &[
    Step { name: "Systole's packages replace Debian's on n1", act: |cluster| set_up(cluster, "install_standalone") },
    Step { name: "a quorum device works", act: |cluster| on(cluster, 0, "use_quorum_device") },
    Step { name: "sbd, crmsh, pcs, DLM and booth work", act: |cluster| on(cluster, 0, "use_debian_software") },
    Step {
        name: "the watchdog resets the node when it is cut off, and it returns",
        act: |cluster| {
            reset(cluster, "sync; ip link set eth1 down")?;
            on(cluster, 1, "await_offline n1")?;
            on(cluster, 0, "return_after_reset")
        },
    },
    Step { name: "Debian's packages return", act: |cluster| on(cluster, 0, "remove_standalone") },
];

/// Runs a command on n1, and waits until that member is reset.
fn reset(cluster: &Cluster, command: &str) -> Result<(), String> {
    let events = Events::from_now(cluster);
    on(cluster, 0, command)?;
    events.wait_for(cluster, "boot n1")
}
