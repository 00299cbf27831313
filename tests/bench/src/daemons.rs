//! The CPU time of a node's daemons.

use std::{
    fs,
    path::{Path, PathBuf},
};
use testkit::cluster::Cluster;
use xtask::Result;

/// The daemons as the kernel names them, and in the table.
pub(super) const DAEMONS: [(&str, &str); 7] = [
    ("corosync", "Corosync"),
    ("pacemaker-based", "CIB manager"),
    ("pacemaker-contr", "controller"),
    ("pacemaker-sched", "scheduler"),
    ("pacemaker-fence", "fencer"),
    ("pacemaker-attrd", "attribute daemon"),
    ("pacemaker-execd", "executor"),
];

/// The file `/proc/PID/stat` of each of a node's [`DAEMONS`].
pub(super) struct Daemons(Vec<PathBuf>);

impl Daemons {
    pub(super) fn on(cluster: &Cluster, host: usize) -> Result<Daemons> {
        let files = cluster.host(host).map_err(|error| error.to_string())?;
        let find = |(name, _)| {
            let pid = cluster.run_checked(host, 30, &["pgrep", "-ox", name])?;
            Ok(files.path(&format!("/proc/{}/stat", pid.trim())))
        };
        DAEMONS.into_iter().map(find).collect::<Result<_>>().map(Daemons)
    }

    /// Returns each daemon's time so far, in milliseconds.
    pub(super) fn cpu_times(&self) -> Result<Vec<f64>> {
        self.0.iter().map(|stat| cpu_time(stat)).collect()
    }
}

/// Returns the user and system time of all threads of a process, in milliseconds. Linux counts them in steps of ten.
fn cpu_time(stat: &Path) -> Result<f64> {
    let fields =
        fs::read_to_string(stat).map_err(|error| format!("a daemon has ended: {}: {error}", stat.display()))?;
    Ok(fields.split(' ').skip(13).take(2).filter_map(|ticks| ticks.parse::<f64>().ok()).sum::<f64>() * 10.0)
}
