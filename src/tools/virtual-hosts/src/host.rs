//! A virtual host with its own namespaces for network, mounts, processes and IPC. A daemon can run there as on a machine,
//! without changing this one. It is created with util-linux's `unshare` and `nsenter`; without root, a user namespace is added
//! if the kernel allows it.

use crate::{
    processes::{self, Process},
    waiting::poll,
};
use nix::{sys::signal::Signal, unistd::Pid};
use std::{
    ffi::OsStr,
    fs,
    io::{self, BufRead, BufReader, Read},
    os::fd::OwnedFd,
    path::{Path, PathBuf},
    process::{Child, Command, Output, Stdio},
    time::Duration,
};

/// Folders that each host has for itself. They are empty at the start.
const PRIVATE: [&str; 5] = ["/dev/shm", "/run", "/etc/corosync", "/var/lib/corosync", "/var/log/corosync"];

/// The script of the host's first process: changes to the host's system if that is not this machine's, sets the name, mounts the
/// private folders, hides the file that resets this machine, starts the loopback device, then reaps orphans. Folders on the host's disk get the owners and modes of the
/// system's.
const INIT: &str = include_str!("scripts/host-init.sh");

/// Seconds between SIGTERM and SIGKILL for a program that exceeds its time limit.
const GRACE: &str = "2";

/// The time after which a host that has not ended is suspected of having stopped processes.
const END_TIME: Duration = Duration::from_millis(100);

/// A complete Debian system in a folder, for hosts with another release than this machine's.
#[derive(Debug, Clone)]
pub struct System {
    /// The system's root folder. Hosts can read it, but not change it.
    pub root: PathBuf,
    /// A folder of this machine that the hosts have at the same path, for programs and logs. Their disks must be in it.
    pub shared: PathBuf,
}

/// Where a host's files come from.
#[derive(Debug, Clone)]
pub(crate) enum Root {
    /// This machine's, which the host can change.
    Machine,
    /// Another release's.
    System(System),
    /// A directory that the caller has prepared, and that has the host's disk at the same path. The kernel's settings are read-only.
    Confined(PathBuf),
}

impl Root {
    pub(crate) fn of(system: Option<System>) -> Root {
        system.map_or(Root::Machine, Root::System)
    }

    pub(crate) fn path(&self) -> &Path {
        match self {
            Root::Machine => Path::new("/"),
            Root::System(System { root, .. }) | Root::Confined(root) => root,
        }
    }
}

/// A running virtual host. Dropping it ends every process in it.
#[derive(Debug)]
pub struct Host {
    /// `None` in a [view](Host::view).
    init: Option<Child>,
    pid: u32,
    user_namespace: bool,
}

/// How a program ended and what it printed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Outcome {
    /// `exit 0`, `signal 9`, ...
    pub status: String,
    /// Standard output, invalid UTF-8 replaced.
    pub stdout: String,
    /// Standard error, likewise.
    pub stderr: String,
}

impl Outcome {
    /// Converts the output of a process that has ended.
    #[must_use]
    pub fn of(output: &Output) -> Outcome {
        Outcome {
            status: describe_status(output.status),
            stdout: String::from_utf8_lossy(&output.stdout).into_owned(),
            stderr: String::from_utf8_lossy(&output.stderr).into_owned(),
        }
    }

    /// Returns whether the program exited with 0.
    #[must_use]
    pub fn success(&self) -> bool {
        self.status == "exit 0"
    }
}

impl Host {
    /// Starts a host whose folders are all removed at its end. The error names what is missing.
    pub fn start() -> io::Result<Host> {
        Host::boot("alone", None, &PRIVATE, None)
    }

    /// Starts a host called `name`, with this machine's system or another one. Its `volatile` folders are empty. Those of `disk`
    /// are kept below the given path.
    pub fn boot(
        name: &str,
        system: Option<&System>,
        volatile: &[&str],
        disk: Option<(&Path, &[&str])>,
    ) -> io::Result<Host> {
        Host::boot_from(name, &Root::of(system.cloned()), volatile, disk)
    }

    pub(crate) fn boot_from(
        name: &str,
        root: &Root,
        volatile: &[&str],
        disk: Option<(&Path, &[&str])>,
    ) -> io::Result<Host> {
        let user_namespace = !is_root()?;
        let mut command = Command::new("unshare");
        command.args(["--net", "--mount", "--pid", "--ipc", "--uts", "--fork", "--kill-child", "--mount-proc"]);
        // With the default, `private`, the host would keep a file system mounted after this machine has unmounted it.
        command.args(["--propagation", "slave"]);
        if user_namespace {
            command.args(["--user", "--map-root-user"]);
        }
        command.args(["sh", "-c", INIT]).env("NAME", name).env("PRIVATE", volatile.join(" "));
        command.env_remove("SYSTEM").env_remove("CONFINED");
        match root {
            Root::Machine => &mut command,
            Root::System(System { root, shared }) => command.env("SYSTEM", root).env("SHARED", shared),
            Root::Confined(root) => command.env("CONFINED", root),
        };
        if let Some((path, folders)) = disk {
            command.env("DISK", path).env("KEPT", folders.join(" "));
        }
        let mut init = command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
        match await_ready(&mut init) {
            Ok(pid) => Ok(Host { init: Some(init), pid, user_namespace }),
            Err(error) => {
                let _ignored = init.kill(); // it may have ended
                let _ignored = init.wait(); // the first error is reported
                Err(error)
            }
        }
    }

    /// Returns another way into this host, which needs no lock on its network. Dropping it does not end the host.
    #[must_use]
    pub fn view(&self) -> Host {
        Host { init: None, pid: self.pid, user_namespace: self.user_namespace }
    }

    /// Returns the id of its first process on this machine.
    pub fn pid(&self) -> u32 {
        self.pid
    }

    /// Returns whether the host runs. It ends when one of its processes resets it.
    #[must_use]
    pub fn is_alive(&self) -> bool {
        self.path("/").exists()
    }

    /// Opens the host's network namespace, and returns its descriptor.
    pub fn network(&self) -> io::Result<OwnedFd> {
        fs::File::open(format!("/proc/{}/ns/net", self.pid)).map(OwnedFd::from)
    }

    /// Returns the path on this machine of a host's file.
    #[must_use]
    pub fn path(&self, path: &str) -> PathBuf {
        Path::new(&format!("/proc/{}/root", self.pid)).join(path.trim_start_matches('/'))
    }

    /// Writes a file into the host.
    pub fn write(&self, path: &str, text: &str) -> io::Result<()> {
        fs::write(self.path(path), text)
    }

    /// Returns a command that runs `program` on the host, with empty standard input.
    #[must_use]
    pub fn command(&self, program: impl AsRef<OsStr>) -> Command {
        let mut command = Command::new("nsenter");
        command.arg("--target").arg(self.pid.to_string());
        if self.user_namespace {
            command.args(["--user", "--preserve-credentials"]);
        }
        command.args(["--mount", "--net", "--pid", "--ipc", "--uts", "--"]).arg(program).stdin(Stdio::null());
        command
    }

    /// Runs a program for at most `seconds`, with the libraries in a folder, or with the reference's (`None`).
    pub fn run(&self, libraries: Option<&Path>, seconds: u32, program: &[&OsStr]) -> io::Result<Outcome> {
        let mut command = self.command("timeout");
        command.args(["-k", GRACE, &seconds.to_string(), "env"]);
        if let Some(folder) = libraries {
            let mut setting = std::ffi::OsString::from("LD_LIBRARY_PATH=");
            setting.push(folder);
            command.arg(setting);
        }
        Ok(Outcome::of(&command.args(program).output()?))
    }

    /// Returns the host's processes, except the first one and those that have exited.
    pub fn processes(&self) -> io::Result<Vec<Process>> {
        processes::list(self.pid)
    }

    /// Lets all stopped processes of the host run again.
    pub fn resume(&self) -> io::Result<()> {
        for process in self.processes()? {
            process.signal(Signal::SIGCONT);
        }
        processes::resume_entrances(self.pid);
        Ok(())
    }

    /// Returns the names of the abstract sockets on which processes listen.
    pub fn listening(&self) -> io::Result<Vec<String>> {
        let table = fs::read_to_string(format!("/proc/{}/net/unix", self.pid))?;
        let names = table.lines().filter_map(|line| line.split_whitespace().nth(7)?.strip_prefix('@'));
        Ok(names.map(|name| name.trim_end_matches('@').to_owned()).collect())
    }
}

impl Drop for Host {
    fn drop(&mut self) {
        let Some(init) = &mut self.init else { return };
        // The end of process 1 ends all processes in its namespace, and then unshare. It may have ended already.
        let _ignored = nix::sys::signal::kill(Pid::from_raw(self.pid.cast_signed()), Signal::SIGKILL);

        // The namespace ends only when each nsenter has reaped its child.
        while poll(END_TIME, || init.try_wait().transpose()).is_none() {
            processes::resume_entrances(self.pid);
        }
    }
}

/// Returns whether this process's effective user id is 0.
fn is_root() -> io::Result<bool> {
    let status = fs::read_to_string("/proc/self/status")?;
    Ok(status.lines().any(|line| line.starts_with("Uid:") && line.split_whitespace().nth(2) == Some("0")))
}

/// Waits until process 1 is ready. Returns its id on this machine.
fn await_ready(init: &mut Child) -> io::Result<u32> {
    let mut line = String::new();
    if let Some(stdout) = &mut init.stdout {
        BufReader::new(stdout).read_line(&mut line)?;
    }
    if line != "ready\n" {
        let mut message = String::new();
        if let Some(stderr) = &mut init.stderr {
            stderr.read_to_string(&mut message)?;
        }
        return Err(io::Error::other(format!("no virtual host: {}", message.trim())));
    }
    let children = fs::read_to_string(format!("/proc/{0}/task/{0}/children", init.id()))?;
    let first = children.split_whitespace().next().and_then(|pid| pid.parse().ok());
    first.ok_or_else(|| io::Error::other("the virtual host's first process is gone"))
}

/// Returns an exit status as text: `exit 0`, `signal 9` or `unknown`.
fn describe_status(status: std::process::ExitStatus) -> String {
    use std::os::unix::process::ExitStatusExt;
    match (status.code(), status.signal()) {
        (Some(code), _) => format!("exit {code}"),
        (None, Some(signal)) => format!("signal {signal}"),
        (None, None) => "unknown".to_owned(),
    }
}
