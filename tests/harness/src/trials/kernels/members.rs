//! Runs the shell functions in `scripts` on members.

use super::events;
use std::{fs, io, path::Path, thread};
use testkit::cluster::Cluster;

/// Seconds for a command. Its own waits end sooner, and say more.
const TIMEOUT: u32 = 1200;

/// Gives a new cluster its scripts and its event log, and runs a command on all members.
pub(super) fn set_up(cluster: &Cluster, command: &str) -> Result<(), String> {
    share_files(cluster).map_err(|error| format!("can't copy the scripts to {}: {error}", cluster.folder.display()))?;
    on_all(cluster, command)
}

fn share_files(cluster: &Cluster) -> io::Result<()> {
    events::record_power_cuts(cluster)?;

    let scripts = cluster.folder.join("scripts");
    fs::create_dir(&scripts)?;
    for file in fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("src/trials/kernels/scripts"))? {
        let file = file?;
        fs::copy(file.path(), scripts.join(file.file_name()))?;
    }

    let (ip, port) = (cluster.power.address.ip(), cluster.power.address.port());
    fs::write(scripts.join("cluster.sh"), format!("nodes={} power_switch='ip={ip} ipport={port}'\n", cluster.size()))
}

/// Runs a shell command on a member, as soon as that has booted.
pub(super) fn on(cluster: &Cluster, host: usize, command: &str) -> Result<(), String> {
    let script = format!("for file in /shared/scripts/*.sh; do . $file; done; {command}");
    cluster.run_checked(host, TIMEOUT, &["sh", "-ec", &script]).map(drop)
}

/// Runs a shell command on all members at the same time.
pub(super) fn on_all(cluster: &Cluster, command: &str) -> Result<(), String> {
    thread::scope(|scope| {
        let threads: Vec<_> = (0..cluster.size()).map(|host| scope.spawn(move || on(cluster, host, command))).collect();
        threads.into_iter().try_for_each(|thread| thread.join().map_err(|_| format!("`{command}` has panicked"))?)
    })
}

/// Starts the cluster on a member, after restoring its power if necessary. Waits until all are online and nothing is left to do.
pub(super) fn rejoin(cluster: &mut Cluster, host: usize) -> Result<(), String> {
    cluster.lan().heal_all();
    if !cluster.has_power(host) {
        cluster.restore_power(host)?;
    }
    on(cluster, host, "start_cluster; await_online; settle")
}
