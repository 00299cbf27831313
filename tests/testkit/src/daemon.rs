//! A corosync daemon, the reference's or Systole's, on its own virtual host.

use crate::{
    host::Host,
    waiting::{poll, tail},
};
use std::{
    ffi::OsStr,
    fs::{self, File},
    io,
    path::{Path, PathBuf},
    process::Child,
    time::Duration,
};

/// Time limit until a daemon serves clients and is quorate.
const START_TIMEOUT: Duration = Duration::from_secs(20);

/// Services on whose sockets a ready daemon listens.
const SERVICES: [&str; 5] = ["cfg", "cmap", "cpg", "quorum", "votequorum"];

/// Number of log lines that are shown if a daemon does not start.
const LOG_TAIL: usize = 15;

/// The network below the ring.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Transport {
    /// kronosnet.
    Knet,
    /// UDP unicast.
    Udpu,
}

impl Transport {
    /// Returns the name in corosync.conf.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Transport::Knet => "knet",
            Transport::Udpu => "udpu",
        }
    }

    /// Returns a corosync.conf for a single host with node id 1.
    #[must_use]
    pub fn configuration(self) -> String {
        format!(
            "totem {{\n\tversion: 2\n\tcluster_name: alone\n\ttransport: {}\n}}\n\
             nodelist {{\n\tnode {{\n\t\tname: alone\n\t\tnodeid: 1\n\t\tring0_addr: 127.0.0.1\n\t}}\n}}\n\
             quorum {{\n\tprovider: corosync_votequorum\n}}\n\
             logging {{\n\tto_stderr: yes\n\tto_syslog: no\n\ttimestamp: on\n}}\n\
             system {{\n\tallow_knet_handle_fallback: yes\n}}\n",
            self.name()
        )
    }
}

/// A daemon and its host. Dropping it ends both.
#[derive(Debug)]
pub struct Daemon {
    /// The host. Programs can run there, too.
    pub host: Host,
    process: Child,
    log: PathBuf,
}

impl Daemon {
    /// Starts `program -f` with `libraries` on a new host, and waits until it serves clients. Its output goes to the file
    /// `log`.
    pub fn start(program: &Path, libraries: Option<&Path>, configuration: &str, log: &Path) -> io::Result<Daemon> {
        let host = Host::start()?;
        host.write("/etc/corosync/corosync.conf", configuration)?;
        let output = File::create(log)?;
        let mut command = host.command(program);
        if let Some(folder) = libraries {
            command.env("LD_LIBRARY_PATH", folder);
        }
        let process = command.arg("-f").stdout(output.try_clone()?).stderr(output).spawn()?;
        let mut daemon = Daemon { host, process, log: log.to_owned() };
        daemon.await_service()?;
        Ok(daemon)
    }

    /// Returns whether the daemon runs.
    pub fn alive(&mut self) -> bool {
        matches!(self.process.try_wait(), Ok(None))
    }

    /// Returns the daemon's resident memory in KiB, locked and huge pages included.
    pub fn resident_kib(&self) -> io::Result<u64> {
        let children = fs::read_to_string(format!("/proc/{0}/task/{0}/children", self.process.id()))?;
        // nsenter forks to enter the process namespace; the daemon is its child.
        let pid = children.split_whitespace().next().ok_or_else(|| io::Error::other("the daemon is gone"))?;
        memory_kib(Path::new(&format!("/proc/{pid}")), "VmRSS")
    }

    /// Waits until the daemon serves clients and is quorate. Fails with the end of its log if it exits or exceeds
    /// [`START_TIMEOUT`].
    fn await_service(&mut self) -> io::Result<()> {
        let is_serving = poll(START_TIMEOUT, || {
            let is_serving = self.is_serving().unwrap_or(false);
            (is_serving || !self.alive()).then_some(is_serving)
        });
        let reason = if is_serving.is_some() { "it ended at once" } else { "it does not serve" };
        if is_serving == Some(true) { Ok(()) } else { Err(io::Error::other(format!("{reason}:\n{}", self.log_tail()))) }
    }

    /// Returns whether all sockets exist and this single host is quorate, which ends the first membership change.
    fn is_serving(&self) -> io::Result<bool> {
        let sockets = self.host.listening()?;
        if !SERVICES.iter().all(|service| sockets.iter().any(|name| name == service)) {
            return Ok(false);
        }
        let status = ["corosync-quorumtool", "-s"].map(OsStr::new);
        Ok(self.host.run(None, 5, &status)?.success())
    }

    /// Returns the last lines of the daemon's log.
    #[must_use]
    pub fn log_tail(&self) -> String {
        tail(&fs::read_to_string(&self.log).unwrap_or_default(), LOG_TAIL)
    }
}

/// Returns a size in a process's status, such as `VmRSS`, in KiB. `process` is its folder below `/proc`. Fails if it has ended.
pub fn memory_kib(process: &Path, field: &str) -> io::Result<u64> {
    let status = fs::read_to_string(process.join("status"))?;
    let line = status.lines().find_map(|line| line.strip_prefix(field)?.strip_prefix(':'));
    let value = line.and_then(|rest| rest.split_whitespace().next()?.parse().ok());
    value.ok_or_else(|| io::Error::other(format!("no {field}: the process has ended")))
}

impl Drop for Daemon {
    fn drop(&mut self) {
        // The host's end, which follows, also ends the daemon. This only waits for the process that was started here.
        let _ignored = self.process.kill(); // it may have ended
        let _ignored = self.process.wait(); // its status does not matter
    }
}
