//! One of pacemaker's daemons, the reference's or Systole's, on a virtual host with pacemaker's folders.

use crate::{
    daemon::Transport,
    host::{Host, Outcome, System},
    needs,
    waiting::poll,
};
use std::{
    io,
    path::Path,
    process::{Child, Command, Stdio},
    sync::LazyLock,
    time::Duration,
};

/// The reason for skipping TLS tests between the reference and Systole on some machines.
pub const NO_ANONYMOUS_DH: &str =
    "this system's settings for GnuTLS forbid ANON-DH, the reference's only key exchange without certificates";

/// Folders that each host has for itself.
const VOLATILE: [&str; 7] = [
    "/dev/shm",
    "/run",
    "/etc/corosync",
    "/var/lib/corosync",
    "/var/log/corosync",
    "/var/lib/pacemaker",
    "/var/log/pacemaker",
];
/// Creates the folders that packages and systemd create on a real host.
const FOLDERS: &str = include_str!("scripts/pacemaker-folders.sh");
/// Creates a CIB with ports, and a password: the hash of `secret`.
const PORTS: &str = include_str!("scripts/pacemaker-ports.sh");
/// The beginning of a command that runs as the cluster's user.
pub const AS_CLUSTER_USER: [&str; 6] = ["setpriv", "--reuid", "hacluster", "--regid", "haclient", "--init-groups"];
/// The beginning of a command that runs like one of the cluster's daemons.
pub const IN_CLUSTER: [&str; 3] = ["env", "HA_cluster_type=corosync", "PCMK_logfile=none"];
/// Time limit until a daemon serves clients.
pub const TIMEOUT: Duration = Duration::from_secs(60);
/// Interval between checks of a condition.
pub const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The variable that selects the release that Systole's programs behave as.
pub const RELEASE_VARIABLE: &str = "SYSTOLE_PACEMAKER_RELEASE";

/// Returns the value of [`RELEASE_VARIABLE`] with which Systole plans exactly as the installed pacemaker does.
///
/// # Panics
/// If pacemaker's tools are not installed.
#[must_use]
pub fn exact_release() -> &'static str {
    static VALUE: LazyLock<String> = LazyLock::new(|| {
        let output = Outcome::of(&Command::new("/usr/sbin/cibadmin").arg("--version").output().expect("cibadmin runs"));
        format!("{}-exact", output.stdout.split_whitespace().nth(1).expect("cibadmin prints its version"))
    });
    &VALUE
}

/// Starts a host with pacemaker's folders and `more` empty ones. Reports the test as skipped and returns `None` without the
/// rights or the `needed` files.
///
/// # Panics
/// The host does not start.
#[must_use]
pub fn host(test: &str, needed: &[&str], more: &[&str]) -> Option<Host> {
    let can_run = needs::has_namespaces_and(&[&VOLATILE, needed, more].concat(), "pacemaker crmsh");
    can_run.then(|| boot(more).unwrap_or_else(|error| panic!("{test}: {error}")))
}

/// Starts a host called `n1` with pacemaker's folders and `more` empty ones.
pub fn boot(more: &[&str]) -> io::Result<Host> {
    boot_system(None, more)
}

/// Does the same as [`boot`], with this machine's system or another one.
pub fn boot_system(system: Option<&System>, more: &[&str]) -> io::Result<Host> {
    let host = Host::boot("n1", system, &[&VOLATILE, more].concat(), None)?;
    prepare(&host, FOLDERS)?;
    Ok(host)
}

/// Runs a script that prepares a host. Fails if the script does.
pub fn prepare(host: &Host, script: &str) -> io::Result<()> {
    let made = shell(host, script);
    if made.success() { Ok(()) } else { Err(io::Error::other(format!("{made:?}"))) }
}

/// Allows the cluster's user to use corosync, as pacemakerd does.
pub fn allow_cluster_user(host: &Host) -> io::Result<()> {
    host.write("/etc/corosync/uidgid.d/pacemaker", "uidgid {\n\tuid: hacluster\n\tgid: haclient\n}\n")
}

/// Starts corosync on a host as a cluster of the one node `n1`, and waits until it serves CPG clients.
pub fn corosync(host: &Host, program: &str) -> io::Result<Running> {
    corosync_with(host, program, "")
}

/// Like [`corosync`], with another line in the section `system` of the configuration.
pub fn corosync_with(host: &Host, program: &str, system: &str) -> io::Result<Running> {
    let configuration = Transport::Knet.configuration().replace("name: alone", "name: n1");
    let configuration = configuration.replace("system {\n", &format!("system {{\n\t{system}\n"));
    host.write("/etc/corosync/corosync.conf", &configuration)?;
    allow_cluster_user(host)?;
    let mut corosync = Running::spawn(host, program, &["-f"], Stdio::null())?;
    corosync.try_await_socket(host, "cpg")?;
    Ok(corosync)
}

/// Starts a CIB manager in a host's cluster and waits until it serves clients. Its log goes to `output`.
pub fn cib_manager(host: &Host, program: &str, output: Stdio) -> io::Result<Running> {
    let arguments = [&AS_CLUSTER_USER[1..], &IN_CLUSTER, &[program]].concat();
    let mut manager = Running::spawn(host, AS_CLUSTER_USER[0], &arguments, output)?;
    manager.try_await_socket(host, "cib_shm")?;
    Ok(manager)
}

/// Starts an executor and waits until it serves clients.
pub fn executor(host: &Host, program: &str) -> io::Result<Running> {
    let settings = ["PCMK_stderr=no", "PCMK_logfile=/run/log", "NOTIFY_SOCKET=/run/no", program];
    let mut executor = Running::spawn(host, "env", &settings, Stdio::null())?;
    executor.try_await_socket(host, "lrmd")?;
    Ok(executor)
}

/// Starts a fencer in a host's cluster and waits until it serves clients. With the option `-c`, it needs no CIB.
pub fn fencer(host: &Host, program: &str, options: &[&str]) -> io::Result<Running> {
    let arguments = [&IN_CLUSTER[1..], &[program], options].concat();
    let mut fencer = Running::spawn(host, IN_CLUSTER[0], &arguments, Stdio::null())?;
    fencer.try_await_socket(host, "stonith-ng")?;
    Ok(fencer)
}

/// Makes the host's next CIB manager listen on port 1234, and with TLS on 1235. `hacluster` can log in with `secret`: a manager
/// that does not run as root can check only its own user's password.
pub fn enable_remote_cib_login(host: &Host) -> io::Result<()> {
    prepare(host, PORTS)
}

/// Replaces the program at the path `old` on a host with `new`, by a bind mount.
pub fn replace(host: &Host, old: &str, new: &Path) -> io::Result<()> {
    prepare(host, &format!("mount --bind '{}' {old}", new.display()))
}

/// Waits until the CIB manager accepts changes, which it does once it has joined its group.
pub fn await_changes(host: &Host) -> io::Result<()> {
    prepare(
        host,
        "for try in 1 2 3 4 5 6; do timeout 20 cibadmin --bump >/dev/null 2>&1 && exit 0; sleep 0.1; done; exit 1",
    )
}

/// Runs a script on a host.
///
/// # Panics
/// There is no shell.
#[must_use]
pub fn shell(host: &Host, script: &str) -> Outcome {
    Outcome::of(&host.command("sh").args(["-c", script]).output().expect("nsenter runs"))
}

/// A daemon on a host. It ends with the host.
#[derive(Debug)]
pub struct Running(Child);

impl Running {
    /// Starts a daemon. Its log goes to its standard error.
    ///
    /// # Panics
    /// The daemon can't be started.
    #[must_use]
    pub fn start(host: &Host, program: &str, arguments: &[&str]) -> Running {
        Running::spawn(host, program, arguments, Stdio::piped()).expect("nsenter runs")
    }

    /// Starts a daemon on a host, without waiting for it. Its log goes to `output`: a pipe fills up in a long session.
    pub fn spawn(host: &Host, program: &str, arguments: &[&str], output: Stdio) -> io::Result<Running> {
        let mut command = host.command(program);
        command.args(arguments).env("PCMK_stderr", "yes").env("PCMK_logfacility", "none");
        Ok(Running(command.stdout(Stdio::null()).stderr(output).spawn()?))
    }

    /// Waits until the daemon serves a socket.
    ///
    /// # Panics
    /// The daemon ends, or exceeds the time limit.
    pub fn await_socket(&mut self, host: &Host, name: &str) {
        self.try_await_socket(host, name).expect("it serves");
    }

    /// Waits until the daemon serves a socket. Fails if the daemon ends or exceeds the time limit.
    pub fn try_await_socket(&mut self, host: &Host, name: &str) -> io::Result<()> {
        let is_served = poll(TIMEOUT, || {
            let is_served = host.listening().is_ok_and(|sockets| sockets.iter().any(|socket| socket == name));
            (is_served || !self.is_running()).then_some(is_served)
        });
        let reason = if is_served.is_some() { "the daemon has ended" } else { "the time is up" };
        if is_served == Some(true) { Ok(()) } else { Err(io::Error::other(format!("{name} is not served: {reason}"))) }
    }

    /// Continues nsenter after a program on the host has paused the daemon. nsenter stops with its child, but does not go on
    /// with it, and the host could then never end.
    pub fn resume(&self) {
        let nsenter = nix::unistd::Pid::from_raw(self.0.id().cast_signed());
        let _ignored = nix::sys::signal::kill(nsenter, nix::sys::signal::Signal::SIGCONT); // it may have ended
    }

    /// Returns whether the daemon runs.
    #[must_use]
    pub fn is_running(&mut self) -> bool {
        matches!(self.0.try_wait(), Ok(None))
    }

    /// Sends SIGTERM to the host's processes called `name`, and waits for the daemon's end without a time limit.
    ///
    /// # Panics
    /// There is no such process.
    #[must_use]
    pub fn terminate(self, host: &Host, name: &str) -> Outcome {
        let killed = shell(host, &format!("kill $(pidof {name})"));
        assert!(killed.success(), "{killed:?}");
        self.end()
    }

    /// Waits for the daemon's end. Returns its output and how it ended.
    ///
    /// # Panics
    /// Waiting for the daemon fails.
    #[must_use]
    pub fn end(self) -> Outcome {
        Outcome::of(&self.0.wait_with_output().expect("it ends"))
    }
}
