//! Hosts that run corosync and aisd. They are counted from 0; host 0 is the node `n1` with id 1.

use std::{
    ffi::OsStr,
    fs::{self, File},
    os::unix::net::UnixStream,
    path::{Path, PathBuf},
    process::Child,
    thread,
};
use testkit::{
    cluster::conf::NetworkSettings,
    host::Host,
    lan::{self, Disk, Lan},
    library::{self, Folder},
    needs,
    pacemaker::shell,
    waiting::wait_until,
};

const DEBIAN_COROSYNC: &str = "/usr/sbin/corosync";
/// aisd's socket. Importing it would add the protocol to the build of xtask, and so to that of `make demo`.
const SOCKET: &str = "/run/aisd.sock";
/// Time limit of a program, in seconds.
const TIMEOUT: u32 = 120;
/// Number of lines of each log that a failed test prints.
const LOG_TAIL: usize = 25;
/// The token timeout is corosync's default.
const NETWORK: NetworkSettings = NetworkSettings { token: 3000, ..NetworkSettings::KNET };

/// An implementation of corosync.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Corosync {
    /// The installed one.
    Debian,
    /// The one of the test's own profile.
    Systole,
}

impl Corosync {
    /// Returns the daemon's path. Builds Systole's, unless `make check` has done so.
    #[must_use]
    pub fn program(self) -> PathBuf {
        match self {
            Corosync::Debian => DEBIAN_COROSYNC.into(),
            Corosync::Systole => library::daemon("corosync"),
        }
    }
}

/// Returns whether this machine can run a [`Cluster`]. Otherwise reports the test as skipped.
#[must_use]
pub fn can_run() -> bool {
    needs::has_files(&[DEBIAN_COROSYNC, "/usr/include/corosync/cpg.h"], "corosync libcpg-dev")
        && lan::skip_reason().inspect(|reason| library::skipped(reason)).is_none()
}

/// Virtual hosts on one network. Dropping it ends all their processes.
#[derive(Debug)]
pub struct Cluster {
    /// The hosts and their network, for splits and power losses.
    pub lan: Lan,
    corosync: PathBuf,
    aisd: PathBuf,
    /// Only for benchmarks. Debian's corosync can spin under load, and two of them then leave other tests no processor.
    is_real_time: bool,
    network: NetworkSettings,
    /// The started programs and their logs.
    processes: Vec<(Child, PathBuf)>,
    folder: Folder,
}

impl Cluster {
    /// Starts both daemons on all hosts, and waits until they form one quorate cluster.
    #[must_use]
    pub fn start(hosts: usize, corosync: &Path, aisd: &Path) -> Cluster {
        Cluster::boot(hosts, corosync, aisd).start_all()
    }

    /// Like [`Cluster::start`], with a token timeout that even an overloaded machine does not exceed. Only faults then break a ring.
    #[must_use]
    pub fn start_patient(hosts: usize, corosync: &Path, aisd: &Path) -> Cluster {
        let mut cluster = Cluster::boot(hosts, corosync, aisd);
        cluster.network.token = 12_000;
        cluster.start_all()
    }

    /// Like [`Cluster::start`], on the kernel's bridges and in real time: fast, but without network faults.
    #[must_use]
    pub fn start_bridged(hosts: usize, corosync: &Path, aisd: &Path) -> Cluster {
        let mut cluster = Cluster::on(|disks| Lan::bridged(hosts, 1, disks), corosync, aisd);
        cluster.is_real_time = true;
        cluster.start_all()
    }

    fn start_all(mut self) -> Cluster {
        let hosts = self.lan.hosts();
        (0..hosts).for_each(|host| self.start_corosync(host));
        (0..hosts).for_each(|host| self.await_members(host, hosts));
        (0..hosts).for_each(|host| self.start_aisd(host));
        self
    }

    /// Boots the hosts without starting a daemon.
    #[must_use]
    pub fn boot(hosts: usize, corosync: &Path, aisd: &Path) -> Cluster {
        Cluster::on(|disks| Lan::start(hosts, 1, 1, disks), corosync, aisd)
    }

    fn on(start_lan: impl FnOnce(&Path) -> std::io::Result<Lan>, corosync: &Path, aisd: &Path) -> Cluster {
        let folder = Folder::new("ais-cluster");
        let lan = start_lan(&folder.0.join("disks")).expect("virtual hosts");
        Cluster {
            lan,
            corosync: corosync.to_owned(),
            aisd: aisd.to_owned(),
            is_real_time: false,
            network: NETWORK,
            processes: Vec::new(),
            folder,
        }
    }

    /// Returns a host that has power.
    #[must_use]
    pub fn host(&self, host: usize) -> &Host {
        self.lan.host(host).expect("a running host")
    }

    /// Configures and starts corosync on a host, and waits until it serves clients.
    pub fn start_corosync(&mut self, host: usize) {
        let scheduling = if self.is_real_time { "" } else { "system {\n\tsched_rr: no\n}\n" };
        let configuration = self.network.configuration_with(self.lan.hosts(), "") + scheduling;
        self.network.install(self.host(host), &configuration).expect("a configuration");
        self.spawn(host, &self.corosync.clone(), &["-f"]);
        self.await_daemon(host, |host| host.listening().expect("sockets").iter().any(|name| name == "votequorum"));
    }

    /// Starts aisd on a host, and waits until it accepts clients. Returns before a state transfer has ended.
    pub fn start_aisd(&mut self, host: usize) {
        // below a shell, because nsenter stays stopped when a test stops and continues its child
        let aisd = self.aisd.to_string_lossy().into_owned();
        self.spawn(host, Path::new("sh"), &["-c", r#""$0"; exit"#, &aisd]);
        self.await_daemon(host, |host| UnixStream::connect(host.path(SOCKET)).is_ok());
    }

    /// Boots a host again and starts both daemons.
    pub fn restart(&mut self, host: usize) {
        self.lan.power_on(host, Disk::Kept).expect("a virtual host");
        self.start_corosync(host);
        self.start_aisd(host);
    }

    /// Waits until the program that was started last is ready.
    fn await_daemon(&mut self, host: usize, is_ready: fn(&Host) -> bool) {
        wait_until(&format!("the daemon on host {host} is ready"), || {
            let (process, log) = self.processes.last_mut().expect("a daemon");
            assert!(matches!(process.try_wait(), Ok(None)), "the daemon of {} has ended", log.display());
            is_ready(self.host(host))
        });
    }

    /// Waits until a host's corosync counts the votes of this many nodes.
    pub fn await_members(&self, host: usize, count: usize) {
        let script = format!("corosync-quorumtool -s | grep -q '^Total votes: *{count} *$'");
        wait_until(&format!("host {host} sees {count} members"), || shell(self.host(host), &script).success());
    }

    /// Starts a program in the background. Returns the file with its standard output and standard error.
    pub fn spawn(&mut self, host: usize, program: &Path, arguments: &[&str]) -> PathBuf {
        let name = program.file_name().unwrap_or_default().display();
        let log = self.folder.0.join(format!("{}-{name}-{}.log", lan::host_name(host), self.processes.len()));
        let output = File::create(&log).expect("a temporary file");
        let mut command = self.host(host).command(program);
        command.args(arguments).stdout(output.try_clone().expect("a descriptor")).stderr(output);
        self.processes.push((command.spawn().expect("nsenter runs"), log.clone()));
        log
    }

    /// Runs a program that must succeed within two minutes. Returns its standard output.
    #[track_caller]
    pub fn run(&self, host: usize, program: &Path, arguments: &[&str]) -> String {
        let command: Vec<&OsStr> =
            std::iter::once(program.as_os_str()).chain(arguments.iter().map(OsStr::new)).collect();
        let outcome = self.host(host).run(None, TIMEOUT, &command).expect("nsenter runs");
        assert!(outcome.success(), "{command:?}: {}\n{}{}", outcome.status, outcome.stdout, outcome.stderr);
        outcome.stdout
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        (0..self.lan.hosts()).for_each(|host| self.lan.power_off(host));
        for (process, log) in &mut self.processes {
            let _ignored = process.wait(); // it has ended with its host
            if thread::panicking() {
                let text = fs::read_to_string(&log).unwrap_or_default();
                let lines: Vec<&str> = text.lines().collect();
                eprintln!("--- {}\n{}", log.display(), lines[lines.len().saturating_sub(LOG_TAIL)..].join("\n"));
            }
        }
    }
}
