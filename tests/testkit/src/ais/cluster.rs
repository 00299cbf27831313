//! Hosts that run corosync and aisd. They are counted from 0; host 0 is the node `n1` with id 1.

use crate::{
    cluster::{Build, Cluster, conf::NetworkSettings},
    host::Host,
    lan,
    library::{self, Folder},
    needs,
    pacemaker::shell,
    waiting::{tail, wait_until},
};
use std::{
    os::unix::net::UnixStream,
    path::{Path, PathBuf},
    thread,
};

const DEBIAN_COROSYNC: &str = "/usr/sbin/corosync";
/// aisd's socket.
const SOCKET: &str = "/run/aisd.sock";
/// Time limit of a program, in seconds.
const TIMEOUT: u32 = 120;
/// Number of lines of each log that a failed test prints.
const LOG_TAIL: usize = 25;
/// The token timeout is corosync's default.
const NETWORK: NetworkSettings = NetworkSettings { token: 3000, seed: 1, ..NetworkSettings::KNET };

/// An implementation of corosync.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Corosync {
    /// The installed one.
    Debian,
    /// The one of the test's own profile.
    Systole,
}

impl Corosync {
    /// Returns the daemon's path.
    #[must_use]
    pub fn program(self) -> PathBuf {
        match self {
            Corosync::Debian => DEBIAN_COROSYNC.into(),
            Corosync::Systole => library::program("corosync"),
        }
    }
}

/// Returns whether this machine can run [`Ais`]. Otherwise reports the test as skipped.
#[must_use]
pub fn can_run() -> bool {
    needs::has_files(
        &[DEBIAN_COROSYNC, "/usr/include/corosync/cpg.h", "/usr/sbin/pacemakerd"],
        "corosync libcpg-dev pacemaker",
    ) && lan::skip_reason().inspect(|reason| library::skipped(reason)).is_none()
}

/// A cluster with aisd on each member.
#[derive(Debug)]
pub struct Ais {
    /// The hosts, for splits and power losses.
    pub hosts: Cluster,
    aisd: String,
    /// The host of each started program, and the name of its log.
    logs: Vec<(usize, String)>,
    _folder: Folder,
}

impl Ais {
    /// Starts both daemons on all hosts, and waits until they form one quorate cluster.
    #[must_use]
    pub fn start(hosts: usize, corosync: &Path, aisd: &Path) -> Ais {
        Ais::on(NETWORK, "", hosts, corosync, aisd)
    }

    /// Like [`Ais::start`], with a token timeout that even an overloaded machine does not exceed. Only faults then break a ring.
    #[must_use]
    pub fn start_patient(hosts: usize, corosync: &Path, aisd: &Path) -> Ais {
        Ais::on(NetworkSettings { token: 12_000, ..NETWORK }, "", hosts, corosync, aisd)
    }

    /// Like [`Ais::start`], for two hosts of which each keeps its quorum alone.
    #[must_use]
    pub fn start_pair(corosync: &Path, aisd: &Path) -> Ais {
        Ais::on(NETWORK, crate::cluster::conf::TWO_NODES, 2, corosync, aisd)
    }

    /// Like [`Ais::start`], on the kernel's bridges and in real time: fast, but without network faults.
    #[must_use]
    pub fn start_bridged(hosts: usize, corosync: &Path, aisd: &Path) -> Ais {
        Ais::on(NetworkSettings { is_bridged: true, ..NETWORK }, "", hosts, corosync, aisd)
    }

    fn on(network: NetworkSettings, quorum: &str, count: usize, corosync: &Path, aisd: &Path) -> Ais {
        let (folder, build) = (Folder::new("ais-cluster"), Build { daemon: corosync.to_owned(), ..Build::debian() });
        let mut hosts = Cluster::start(&vec![build; count], network, quorum, &folder.0).expect("virtual hosts");
        // Debian's corosync can spin under load, and two of them in real time then leave other tests no processor
        if !network.is_bridged {
            hosts
                .set_configuration(format!("{}system {{\n\tsched_rr: no\n}}\n", hosts.configuration()))
                .expect("a file");
        }
        let mut ais = Ais { hosts, aisd: aisd.display().to_string(), logs: Vec::new(), _folder: folder };
        (0..count).for_each(|host| ais.hosts.start_corosync(host).expect("corosync"));
        (0..count).for_each(|host| ais.start_aisd(host));
        ais
    }

    /// Returns a host that has power.
    #[must_use]
    pub fn host(&self, host: usize) -> Host {
        self.hosts.host(host).expect("a running host")
    }

    /// Returns the file with the output of the first program on a host, which is aisd.
    #[must_use]
    pub fn log_of_aisd(&self, host: usize) -> PathBuf {
        let (_, name) = self.logs.iter().find(|(on, _)| *on == host).expect("aisd has been started");
        self.hosts.log_path(host, name)
    }

    /// Waits until a host's corosync counts the votes of all members. Then starts aisd, and waits until it accepts clients.
    /// Returns before a state transfer has ended.
    pub fn start_aisd(&mut self, host: usize) {
        let script = format!("corosync-quorumtool -s | grep -q '^Total votes: *{} *$'", self.hosts.size());
        wait_until(&format!("host {host} sees all members"), || shell(&self.host(host), &script).success());
        self.spawn_aisd(host);
    }

    /// Like [`Ais::start_aisd`], in whichever ring the host is.
    pub fn spawn_aisd(&mut self, host: usize) {
        // below a shell, because nsenter stays stopped when a test stops and continues its child
        self.spawn(host, Path::new("sh"), &["-c", r#""$0"; exit"#, &self.aisd.clone()]);
        wait_until(&format!("aisd serves on host {host}"), || {
            UnixStream::connect(self.host(host).path(SOCKET)).is_ok()
        });
    }

    /// Starts a program in the background. Returns the file with its standard output and standard error.
    pub fn spawn(&mut self, host: usize, program: &Path, arguments: &[&str]) -> PathBuf {
        let name = format!("program-{}", self.logs.len());
        self.hosts
            .spawn_background(host, &name, &[&[&*program.to_string_lossy()], arguments].concat())
            .expect("a start");
        self.logs.push((host, name.clone()));
        self.hosts.log_path(host, &name)
    }

    /// Runs a program that must succeed within two minutes. Returns its standard output.
    #[track_caller]
    pub fn run(&self, host: usize, program: &Path, arguments: &[&str]) -> String {
        let outcome = self.hosts.run_checked(host, TIMEOUT, &[&[&*program.to_string_lossy()], arguments].concat());
        outcome.unwrap_or_else(|reason| panic!("{reason}"))
    }
}

impl Drop for Ais {
    fn drop(&mut self) {
        if thread::panicking() {
            eprintln!("{}", self.hosts.log_tails());
            for (host, name) in &self.logs {
                eprintln!("  {name} on host {host}:\n{}", tail(&self.hosts.output(*host, name), LOG_TAIL));
            }
        }
    }
}
