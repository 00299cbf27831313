//! Virtual hosts that run Debian's or Systole's Heartbeat.
//!
//! Hosts are counted from 0 and called `n1`, `n2` and so on; [`crate::lan`] has their devices and addresses. Each has its own
//! `/etc/ha.d`, `/etc/init.d`, `/var/lib/heartbeat` and `/usr`, which survive a power loss. Systole's programs and libraries are
//! installed at the paths of Debian's, so that `respawn` lines and set-group-id programs find them. A reboot only ends the host.
//!
//! These are helpers for tests: they panic if something fails, and the hosts' logs are then printed.

use crate::{
    host::{Host, Outcome},
    lan::{Disk, Lan, host_name},
    library::{self, Folder},
    needs,
    network_conditions::NetworkConditions,
    waiting::wait_until,
};
use std::{
    fs,
    path::{Path, PathBuf},
    thread,
};

/// Heartbeat's daemon on a host.
pub const HEARTBEAT: &str = "/usr/libexec/heartbeat/heartbeat";

/// CCM's daemon on a host.
pub const CCM: &str = "/usr/libexec/heartbeat/ccm";

/// A host's log. Every user may append to it.
pub const LOG: &str = "/var/lib/heartbeat/log";

/// The keys that [`HeartbeatHosts::configure`] writes.
pub const AUTHKEYS: &str = "auth 1\n1 sha1 key-of-the-tests\n";

/// Time limit for a command, in seconds.
const TIMEOUT: u32 = 120;

/// Number of lines of each log that a failed test shows.
const SHOWN_LINES: usize = 80;

/// Folders that a host has on its disk, beside those of every [`Lan`].
const KEPT: [&str; 3] = ["/etc/ha.d", "/etc/init.d", "/var/lib/heartbeat"];

/// The origin of a program or library.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Origin {
    /// Debian's package.
    Debian,
    /// This workspace.
    Systole,
}

/// Returns the start of an `ha.cf` for the first `nodes` hosts: their names, the log, and no real-time priority. The test adds
/// media and times.
#[must_use]
pub fn ha_cf(nodes: usize) -> String {
    let names: Vec<String> = (0..nodes).map(host_name).collect();
    format!("logfile {LOG}\nlogfacility none\nrealtime off\nnode {}\n", names.join(" "))
}

/// Hosts for Heartbeat. Dropping it ends all of their processes.
#[derive(Debug)]
pub struct HeartbeatHosts {
    lan: Lan,
    folder: Folder,
}

impl HeartbeatHosts {
    /// Boots hosts on `networks` networks. Returns `None`, and reports the test as skipped, if rights or packages are missing.
    #[must_use]
    pub fn boot(hosts: usize, networks: usize) -> Option<HeartbeatHosts> {
        if !needs::has_files(&[HEARTBEAT, "/etc/corosync"], "heartbeat corosync") {
            return None;
        }
        if let Some(reason) = crate::lan::skip_reason() {
            library::skipped(&reason);
            return None;
        }
        let folder = Folder::new("heartbeat");
        let lan = Lan::start(hosts, networks, 1, &folder.0.join("disks")).expect("the virtual hosts start");
        let cluster = HeartbeatHosts { lan, folder };
        (0..hosts).for_each(|host| cluster.mount_folders(host));
        Some(cluster)
    }

    /// Gives a host that has just booted its own folders.
    fn mount_folders(&self, host: usize) {
        let machine = fs::read_link("/proc/self/ns/pid").expect("a namespace of processes");
        let mut command = self.host(host).command("sh");
        command.args(["-c", include_str!("boot.sh"), "boot"]).arg(self.lan.disk(host, "/")).arg(machine).args(KEPT);
        let outcome = Outcome::of(&command.output().expect("nsenter runs"));
        assert!(outcome.success(), "{} does not boot: {}", host_name(host), outcome.stderr);
    }

    /// Returns the networks, for cuts and other faults.
    #[must_use]
    pub fn lan(&self) -> &Lan {
        &self.lan
    }

    /// Returns a host that has power.
    #[must_use]
    pub fn host(&self, host: usize) -> &Host {
        self.lan.host(host).expect("the host has power")
    }

    /// Returns a temporary folder that this machine and all hosts have at the same path.
    #[must_use]
    pub fn shared(&self) -> &Path {
        &self.folder.0
    }

    /// Writes `ha.cf`, `haresources` and [`AUTHKEYS`] on all hosts.
    pub fn configure(&self, ha_cf: &str, haresources: &str) {
        for host in 0..self.lan.hosts() {
            self.write(host, "/etc/ha.d/ha.cf", ha_cf, 0o644);
            self.write(host, "/etc/ha.d/haresources", haresources, 0o644);
            self.write(host, "/etc/ha.d/authkeys", AUTHKEYS, 0o600);
        }
    }

    /// Writes a file into one of the host's own folders.
    pub fn write(&self, host: usize, path: &str, text: &str, mode: u32) {
        let folder = Folder::new("text");
        let source = folder.0.join("text");
        fs::write(&source, text).expect("a temporary file");
        self.install(host, &source, path, mode);
    }

    /// Copies a file of this machine into one of the host's own folders. It replaces a link, and does not follow it.
    pub fn install(&self, host: usize, source: &Path, path: &str, mode: u32) {
        let is_below = |folder: &&str| Path::new(path).starts_with(folder);
        let others = ["/usr", "/run", "/etc/corosync"];
        assert!(KEPT.iter().chain(&others).any(is_below), "{path} is a file of this machine");
        let for_next_boot = is_below(&"/usr").then(|| self.lan.disk(host, path));
        for target in for_next_boot.into_iter().chain([PathBuf::from(path)]) {
            let content = fs::File::open(source).unwrap_or_else(|error| panic!("{}: {error}", source.display()));
            let mut command = self.host(host).command("sh");
            let script = r#"mkdir -p "${0%/*}" && rm -f "$0" && cat > "$0" && chmod "$1" "$0""#;
            command.args(["-c", script]).arg(target).arg(format!("{mode:o}")).stdin(content);
            assert!(command.status().expect("nsenter runs").success(), "{path} can't be written");
        }
    }

    /// Selects the host's [`HEARTBEAT`] or [`CCM`]. A host begins with Debian's.
    pub fn select_program(&self, host: usize, path: &str, origin: Origin) {
        let source = match origin {
            Origin::Debian => PathBuf::from(path),
            Origin::Systole => library::program(path.rsplit('/').next().unwrap_or(path)),
        };
        self.install(host, &source, path, 0o755);
        if path == HEARTBEAT {
            self.select_fifo_writer(host, origin);
        }
    }

    /// Makes scripts write each message in one piece and on a new line for Debian's daemon, which can otherwise lose it.
    /// Systole's daemon gets the scripts as they are.
    fn select_fifo_writer(&self, host: usize, daemon: Origin) {
        let writer = if daemon == Origin::Debian { "(echo; cat) | dd obs=4096 status=none" } else { "cat -" };
        self.output(host, &format!("sed -i 's/| .* >> $HA_FIFO/| {writer} >> $HA_FIFO/' /etc/ha.d/shellfuncs"));
    }

    /// Selects the host's library `hbclient`, `ccmclient` or `clm`. A host begins with Debian's.
    pub fn select_library(&self, host: usize, name: &str, origin: Origin) {
        let file = format!("lib{name}.so.1");
        let built = (origin == Origin::Systole).then(|| library::folder_with_library(name, 1));
        let folder = built.as_ref().map_or(Path::new("/usr/lib"), |folder| &folder.0);
        self.install(host, &folder.join(&file), &format!("/usr/lib/{file}"), 0o644);
    }

    /// Starts Heartbeat as its systemd unit does. Does not wait for it.
    pub fn start(&self, host: usize, origin: Origin) {
        self.select_program(host, HEARTBEAT, origin);
        self.spawn(host, &format!("exec {HEARTBEAT} -f"));
    }

    /// Starts CCM as `hacluster`, once Heartbeat serves clients. Unlike with a `respawn` line, nothing restarts it.
    pub fn start_ccm(&self, host: usize, origin: Origin) {
        self.select_program(host, CCM, origin);
        self.await_status(host, host, "active");
        let user = "setpriv --reuid hacluster --regid haclient --init-groups";
        self.spawn(host, &format!("HA_logfile={LOG} exec {user} {CCM}"));
    }

    /// Stops Heartbeat as its systemd unit does, and waits for its end.
    #[track_caller]
    pub fn stop(&self, host: usize) {
        self.output(host, &format!("{HEARTBEAT} -k"));
    }

    /// Starts a shell script in the background, in its own session. Its output goes to the host's log.
    pub fn spawn(&self, host: usize, script: &str) {
        let mut command = self.host(host).command("sh");
        command.args(["-c", r#"setsid --fork sh -c "$0" >> "$1" 2>&1"#, script, LOG]).env_remove("LD_LIBRARY_PATH");
        assert!(command.status().expect("nsenter runs").success(), "`{script}` does not start");
    }

    /// Runs a shell script, for at most two minutes.
    #[must_use]
    pub fn run(&self, host: usize, script: &str) -> Outcome {
        let command = ["-u", "LD_LIBRARY_PATH", "sh", "-c", script].map(AsRef::as_ref);
        self.host(host).run(None, TIMEOUT, &command).expect("nsenter runs")
    }

    /// Runs a shell script that must succeed. Returns its standard output.
    #[track_caller]
    pub fn output(&self, host: usize, script: &str) -> String {
        let outcome = self.run(host, script);
        let Outcome { status, stdout, stderr } = &outcome;
        assert!(outcome.success(), "`{script}` on {}: {status}\n{stdout}{stderr}", host_name(host));
        outcome.stdout
    }

    /// Returns a file on the host's disk, or an empty text if it is missing. The host need not have power.
    #[must_use]
    pub fn read(&self, host: usize, path: &str) -> String {
        String::from_utf8_lossy(&fs::read(self.lan.disk(host, path)).unwrap_or_default()).into_owned()
    }

    /// Returns the host's log, of all boots.
    #[must_use]
    pub fn log(&self, host: usize) -> String {
        self.read(host, LOG)
    }

    /// Waits until the host's log contains a text.
    #[track_caller]
    pub fn await_log(&self, host: usize, text: &str) {
        wait_until(&format!("{} logs \"{text}\"", host_name(host)), || self.log(host).contains(text));
    }

    /// Waits until a shell script succeeds.
    #[track_caller]
    pub fn await_success(&self, host: usize, script: &str) {
        wait_until(&format!("`{script}` succeeds on {}", host_name(host)), || self.run(host, script).success());
    }

    /// Waits until `cl_status` on a host reports a node as `active` or `dead`.
    #[track_caller]
    pub fn await_status(&self, host: usize, node: usize, status: &str) {
        self.await_success(host, &format!("cl_status nodestatus {} | grep -qx {status}", host_name(node)));
    }

    /// Ends all processes of a host at once.
    pub fn power_off(&mut self, host: usize) {
        self.lan.power_off(host);
    }

    /// Boots a host from its disk. The test must start its programs.
    pub fn power_on(&mut self, host: usize) {
        self.lan.power_on(host, Disk::Kept).expect("the virtual host starts");
        self.mount_folders(host);
    }

    /// Lets every network lose a share of its frames.
    pub fn set_loss(&self, percent: u32) {
        let conditions = NetworkConditions { loss: percent * 10, ..NetworkConditions::default() };
        (0..self.lan.networks()).for_each(|network| self.lan.set_conditions(network, conditions));
    }
}

impl Drop for HeartbeatHosts {
    fn drop(&mut self) {
        if !thread::panicking() {
            return;
        }
        for host in 0..self.lan.hosts() {
            let log = self.log(host);
            // on a busy machine, Debian's daemon writes several of these each second
            let lines: Vec<&str> = log.lines().filter(|line| !line.contains("Gmain_timeout_dispatch")).collect();
            let last = &lines[lines.len().saturating_sub(SHOWN_LINES)..];
            eprintln!("---- log of {} ----\n{}", host_name(host), last.join("\n"));
        }
    }
}
