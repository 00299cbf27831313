//! The hosts of a drill: their power, clocks, network and daemons. Leaves decisions and verdicts to `run`.

use super::{
    agents::{index_of, write_settings},
    script::Script,
};
use scenario::Host;
use std::{
    collections::BTreeMap,
    fs, io,
    path::{Path, PathBuf},
    process::{Child, Command},
};
use testkit::{
    cluster::Cluster,
    cluster::conf::NetworkSettings,
    lan::{self, Disk},
};

/// The network. Its token lasts long enough for a loaded machine.
pub(super) const NETWORK: NetworkSettings = NetworkSettings { crypto: true, token: 4000, ..NetworkSettings::KNET };
/// The file on a host with the offset of its clock.
const CLOCK: &str = "/run/drill/clock";
/// Makes a program's time of day follow [`CLOCK`]. The loader replaces `$LIB`.
const FAKE_TIME: [(&str, &str); 5] = [
    ("LD_PRELOAD", "/usr/$LIB/faketime/libfaketimeMT.so.1"),
    ("FAKETIME_TIMESTAMP_FILE", CLOCK),
    ("FAKETIME_NO_CACHE", "1"),
    ("FAKETIME_DONT_FAKE_MONOTONIC", "1"),
    ("NO_FAKE_STAT", "1"),
];

/// The programs that hosts start.
pub(super) struct Programs {
    /// Each member's corosync.
    pub(super) corosync: Vec<PathBuf>,
    pub(super) remoted: PathBuf,
}

/// The hosts. Dropping them ends all of their processes.
pub(super) struct Hosts {
    cluster: Cluster,
    programs: Programs,
    folder: PathBuf,
    /// Offsets in seconds, for the hosts whose clock the script moves.
    clocks: BTreeMap<Host, i32>,
    /// The nodes of corosync.conf, with their ids.
    node_ids: BTreeMap<Host, u32>,
    /// The shells that run daemons.
    services: Vec<Child>,
}

impl Hosts {
    /// Takes the hosts of a cluster with logs in `folder`. Each one must be booted before it is used.
    pub(super) fn new(cluster: Cluster, programs: Programs, folder: &Path, script: &Script) -> Hosts {
        Hosts {
            cluster,
            programs,
            folder: folder.to_owned(),
            clocks: Host::ALL.into_iter().filter(|host| script.steps_clock(*host)).map(|host| (host, 0)).collect(),
            node_ids: Host::MEMBERS.into_iter().zip(1..).collect(),
            services: Vec::new(),
        }
    }

    /// Returns whether a host has power, and has not reset itself.
    pub(super) fn is_alive(&self, host: Host) -> bool {
        self.cluster.lan().host(index_of(host)).is_ok_and(testkit::host::Host::is_alive)
    }

    /// Cuts a host's power. Returns when its processes have ended.
    pub(super) fn power_off(&mut self, host: Host) {
        self.cluster.power_off(index_of(host));
        self.services.retain_mut(|service| matches!(service.try_wait(), Ok(None)));
    }

    /// Boots a host. No daemon runs yet.
    pub(super) fn boot(&mut self, host: Host, disk: Disk) -> io::Result<()> {
        if disk == Disk::Wiped {
            self.save_disk(host)?;
        }
        self.cluster.boot(index_of(host), disk)?;
        self.write(host, "/run/drill/settings", &write_settings(host, &self.folder, self.cluster.power.address))?;
        self.step_clock(host, 0)?;
        self.set_up(host, "prepare")
    }

    /// Replaces a file on a host at once, and creates its folder.
    fn write(&self, host: Host, path: &str, text: &str) -> io::Result<()> {
        let path = self.cluster.lan().host(index_of(host))?.path(path);
        path.parent().map_or(Ok(()), fs::create_dir_all)?;
        fs::write(path.with_extension("new"), text)?;
        fs::rename(path.with_extension("new"), path)
    }

    /// Runs a part of `drill-service` that ends at once.
    pub(super) fn set_up(&self, host: Host, part: &str) -> io::Result<()> {
        self.cluster.run_checked(index_of(host), 60, &["drill-service", part]).map(drop).map_err(io::Error::other)
    }

    /// Moves a host's time of day. The change outlasts a reboot.
    pub(super) fn step_clock(&mut self, host: Host, seconds: i32) -> io::Result<()> {
        let Some(offset) = self.clocks.get_mut(&host) else {
            let reason = format!("the script must name {host:?} in the step that moves its clock");
            return if seconds == 0 { Ok(()) } else { Err(io::Error::other(reason)) };
        };
        *offset += seconds;
        let text = format!("{offset:+}\n");
        self.write(host, CLOCK, &text)
    }

    /// Returns a shell on a host that runs `text`, with the host's clock. Its output goes to the log `name`.
    pub(super) fn shell(&self, host: Host, name: &str, text: &str) -> io::Result<Command> {
        // nsenter runs outside of the host, so only `env` may load libfaketime
        let mut command = self.cluster.command(index_of(host), "env")?;
        if self.clocks.contains_key(&host) {
            command.args(FAKE_TIME.map(|(name, value)| format!("{name}={value}")));
        }
        let log = self.cluster.open_log(index_of(host), name)?;
        command.args(["sh", "-c", text]).env("SHARED", &self.folder).stdout(log.try_clone()?).stderr(log);
        Ok(command)
    }

    /// Starts a part of `drill-service` that runs a daemon.
    fn start_service(&mut self, host: Host, part: &str, program: &Path) -> io::Result<()> {
        let mut shell = self.shell(host, part, "exec drill-service \"$0\" \"$1\"")?;
        self.services.push(shell.arg(part).arg(program).spawn()?);
        Ok(())
    }

    /// Starts corosync, if the host is a member.
    pub(super) fn start_corosync(&mut self, host: Host) -> io::Result<()> {
        let program = self.programs.corosync.get(host.0).cloned();
        program.map_or(Ok(()), |program| self.start_service(host, "corosync", &program))
    }

    /// Starts `pacemakerd` as soon as corosync answers, or `pacemaker-remoted`.
    pub(super) fn start_pacemaker(&mut self, host: Host) -> io::Result<()> {
        let part = if host == Host::REMOTE { "remote" } else { "pacemaker" };
        self.start_service(host, part, &self.programs.remoted.clone())
    }

    /// Waits until all members are in one ring.
    pub(super) fn await_ring(&self) -> xtask::Result<()> {
        self.cluster.await_ring(&Host::MEMBERS.map(index_of))
    }

    /// Gives a member a node id in the corosync.conf of all hosts, or removes it there.
    pub(super) fn set_node_id(&mut self, host: Host, id: Option<u32>) -> io::Result<()> {
        self.node_ids.remove(&host);
        self.node_ids.extend(id.map(|id| (host, id)));
        let nodes = self.node_ids.iter().map(|(host, id)| (index_of(*host), *id));
        self.cluster.set_configuration(NETWORK.configuration_of(nodes, ""))
    }

    /// Cuts a host off from all others, but not from the power switch.
    pub(super) fn split(&self, host: Host) {
        let lan = self.cluster.lan();
        for other in Host::ALL.into_iter().filter(|other| *other != host) {
            lan.cut_direction(0, index_of(host), index_of(other));
            lan.cut_direction(0, index_of(other), index_of(host));
        }
    }

    /// Ends all splits.
    pub(super) fn heal(&self) {
        self.cluster.lan().heal_all();
    }

    /// Copies a host's logs, CIB and inputs of the scheduler to a new folder, such as `n1.disk0`.
    pub(super) fn save_disk(&self, host: Host) -> io::Result<()> {
        let name = lan::host_name(index_of(host));
        let mut copies = (0..u8::MAX).map(|number| self.folder.join(format!("{name}.disk{number}")));
        let copy = copies.find(|copy| !copy.exists()).ok_or_else(|| io::Error::other("too many disks"))?;
        let disk = self.cluster.lan().disk(index_of(host), "/var");
        Command::new("cp").arg("-r").arg(disk).arg(copy).output().map(drop)
    }
}

impl Drop for Hosts {
    fn drop(&mut self) {
        Host::ALL.into_iter().for_each(|host| self.power_off(host));
        for service in &mut self.services {
            let _ignored = service.wait(); // it has ended with its host
        }
    }
}
