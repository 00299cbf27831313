//! Complete cluster hosts: corosync of either build, and on top of it Debian's unmodified pacemaker and tools. Two more hosts are a
//! client of the cluster and a remote node. A power switch serves for fencing.

pub mod power;
pub mod soak;
pub mod trials;

use crate::{
    cluster::{
        conf::NetworkSettings,
        ring::{self, Build, Program},
    },
    host::Outcome,
    lan::{self, Disk, Lan},
    library,
};
use nix::sys::signal::Signal;
use power::PowerSwitch;
use std::{
    fs::{self, File},
    io,
    path::{Path, PathBuf},
    process::{Command, Stdio},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    thread,
    time::{Duration, Instant},
};

/// Time between two checks of a condition.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Lines of each log that an error message shows.
const TAIL_LINES: usize = 8;

/// Prepares a host for pacemaker: makes the folders that systemd-tmpfiles makes on a real host, and adds the test's fence agent and
/// its stand-in for podman to Debian's programs.
const PREPARE: &str = include_str!("scripts/prepare.sh");

/// Locks a mutex, even if a thread panicked while it held the lock, so that tests can go on and report.
fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Hosts with corosync and pacemaker. Dropping it ends all of their processes.
#[derive(Debug)]
pub struct Stack {
    /// The switch for the members' power.
    pub power: PowerSwitch,
    lan: Arc<Mutex<Lan>>,
    builds: Vec<Build>,
    settings: NetworkSettings,
    configuration: String,
    corosync: Vec<Option<Program>>,
    pacemaker: Vec<Option<Program>>,
    /// Programs that run as long as the cluster.
    others: Vec<Program>,
    /// Replaced daemons of Debian's: the host, the new program, and the path of the old one.
    replaced: Vec<(usize, PathBuf, &'static str)>,
    /// The same for all replaced programs, daemons and tools.
    mounted: Vec<(usize, PathBuf, String)>,
    folder: PathBuf,
}

impl Stack {
    /// Starts a member for each build, and two more hosts. `quorum` is added to the quorum section of corosync.conf. Logs go to
    /// `folder`. The remote node has the system of the first member. No daemon runs yet.
    pub fn start(builds: &[Build], settings: NetworkSettings, quorum: &str, folder: &Path) -> io::Result<Stack> {
        if folder.exists() {
            fs::remove_dir_all(folder)?;
        }
        fs::create_dir_all(folder)?;
        PowerSwitch::install_agent(&folder.join("agents"))?;
        power::install_script(&folder.join("agents"), "podman", include_str!("podman"))?;
        let mut systems = ring::systems(builds);
        systems.extend([None, systems.first().cloned().flatten()]);
        let hosts = systems.len();
        let lan = Lan::start_systems(systems, settings.links, 0, &folder.join("disks"))?;
        let lan = Arc::new(Mutex::new(lan));
        let power = PowerSwitch::start(&lan, hosts, builds.len())?;
        let stack = Stack {
            power,
            lan,
            builds: builds.to_vec(),
            settings,
            configuration: settings.configuration_with(builds.len(), quorum),
            corosync: builds.iter().map(|_| None).collect(),
            pacemaker: builds.iter().map(|_| None).collect(),
            others: Vec::new(),
            replaced: Vec::new(),
            mounted: Vec::new(),
            folder: folder.to_owned(),
        };
        (0..hosts).try_for_each(|host| stack.prepare(host))?;
        Ok(stack)
    }

    /// Returns the number of members.
    #[must_use]
    pub fn size(&self) -> usize {
        self.builds.len()
    }

    /// Returns the host of a client, which is not a member.
    #[must_use]
    pub fn client(&self) -> usize {
        self.builds.len()
    }

    /// Returns the host that can be a remote node, which is not a member.
    #[must_use]
    pub fn remote(&self) -> usize {
        self.builds.len() + 1
    }

    /// Returns the path of `pacemaker-remoted` on the host that can be a remote node.
    pub fn remote_daemon(&self) -> Result<PathBuf, String> {
        match self.builds.first().and_then(|build| build.system.as_ref()) {
            Some(_) => Ok("/usr/sbin/pacemaker-remoted".into()),
            None => library::unpacked("pacemaker-remoted"),
        }
    }

    /// Returns the members' corosync.conf.
    #[must_use]
    pub fn configuration(&self) -> &str {
        &self.configuration
    }

    /// Replaces corosync.conf on all hosts with power, and on those that boot later. Daemons do not reload it.
    pub fn set_configuration(&mut self, configuration: String) -> io::Result<()> {
        self.configuration = configuration;
        let lan = self.lan();
        let mut hosts = (0..lan.hosts()).filter_map(|host| lan.host(host).ok());
        hosts.try_for_each(|host| self.settings.install(host, &self.configuration))
    }

    /// Locks the hosts and their networks. The power switch waits until the lock is released.
    pub fn lan(&self) -> MutexGuard<'_, Lan> {
        locked(&self.lan)
    }

    /// Prepares a host after its boot: installs corosync's configuration, runs [`PREPARE`] and mounts replaced programs
    /// again.
    fn prepare(&self, host: usize) -> io::Result<()> {
        let lan = self.lan();
        self.settings.install(lan.host(host)?, &self.configuration)?;
        let output = lan.host(host)?.command("sh").args(["-c", PREPARE]).arg(&self.folder).output()?;
        let reason = String::from_utf8_lossy(&output.stderr).trim().to_owned();
        if !output.status.success() {
            return Err(io::Error::other(reason));
        }
        drop(lan);
        let mut replaced = self.mounted.iter().filter(|(on, ..)| *on == host);
        replaced.try_for_each(|(_, new, old)| self.mount_over(host, new, old))
    }

    /// Bind-mounts the file `new` over the path `old` on a host.
    fn mount_over(&self, host: usize, new: &Path, old: &str) -> io::Result<()> {
        let new = new.to_string_lossy();
        let outcome = self.run(host, 10, &["mount", "--bind", &new, old])?;
        if outcome.success() { Ok(()) } else { Err(io::Error::other(outcome.stderr)) }
    }

    /// Adds a script to `/usr/sbin` of the hosts that boot from now on.
    pub fn add_script(&self, name: &str, script: &str) -> io::Result<()> {
        power::install_script(&self.folder.join("agents"), name, script)
    }

    /// Replaces one of Debian's tools on a host.
    pub fn replace_tool(&mut self, host: usize, new: &Path, old: &str) -> io::Result<()> {
        self.mount_over(host, new, old)?;
        self.mounted.push((host, new.to_owned(), old.to_owned()));
        Ok(())
    }

    /// Replaces one of Debian's daemons on a host. A running one stays until its next start.
    pub fn replace(&mut self, host: usize, new: &Path, old: &'static str) -> io::Result<()> {
        self.replace_tool(host, new, old)?;
        self.replaced.push((host, new.to_owned(), old));
        Ok(())
    }

    /// Returns the replaced daemons of Debian's: the host, the new program, and the path of the old one.
    #[must_use]
    pub fn replacements(&self) -> &[(usize, PathBuf, &'static str)] {
        &self.replaced
    }

    /// Returns a command that runs on a host, with the libraries of the host's build.
    pub fn command(&self, host: usize, program: &str) -> io::Result<Command> {
        let mut command = self.lan().host(host)?.command(program);
        // Tests compare times and search for English text. A virtual host has its own home folder.
        command.env("TZ", "UTC").env("LC_ALL", "C").env("HOME", "/run/home").current_dir("/");
        if let Some(folder) = self.builds.get(host).and_then(|build| build.libraries.as_ref()) {
            command.env("LD_LIBRARY_PATH", folder);
        }
        Ok(command)
    }

    /// Runs a program on a host until it ends, for `seconds` at most.
    pub fn run(&self, host: usize, seconds: u32, arguments: &[&str]) -> io::Result<Outcome> {
        let mut command = self.command(host, "timeout")?;
        command.args(["-k", "2", &seconds.to_string()]).args(arguments);
        Ok(Outcome::of(&command.output()?))
    }

    /// Runs a program and returns its output. Fails with the output unless the program succeeds.
    pub fn run_checked(&self, host: usize, seconds: u32, arguments: &[&str]) -> Result<String, String> {
        let outcome =
            self.run(host, seconds, arguments).map_err(|error| format!("{}: {error}", arguments.join(" ")))?;
        if outcome.success() {
            return Ok(outcome.stdout);
        }
        let output = format!("{}{}", outcome.stdout, outcome.stderr);
        Err(format!("`{}` on {}: {}\n{}", arguments.join(" "), lan::host_name(host), outcome.status, output.trim_end()))
    }

    /// Opens the log for the output of a host's program.
    pub fn open_log(&self, host: usize, program: &str) -> io::Result<File> {
        File::options().create(true).append(true).open(self.log_path(host, program))
    }

    /// Returns the path of the log for a host's program, such as `n1.corosync.log` in the stack's folder.
    fn log_path(&self, host: usize, program: &str) -> PathBuf {
        self.folder.join(format!("{}.{program}.log", lan::host_name(host)))
    }

    /// Returns the output of a host's `corosync`, or of another program that was started here.
    #[must_use]
    pub fn output(&self, host: usize, program: &str) -> String {
        fs::read_to_string(self.log_path(host, program)).unwrap_or_default()
    }

    /// Returns a host's pacemaker.log.
    #[must_use]
    pub fn pacemaker_log(&self, host: usize) -> String {
        let path = self.lan().disk(host, "/var/log/pacemaker/pacemaker.log");
        String::from_utf8_lossy(&fs::read(path).unwrap_or_default()).into_owned()
    }

    /// Starts a program on a host. Its output goes to the log `name`.
    pub fn spawn(&self, host: usize, name: &str, arguments: &[&str]) -> io::Result<Program> {
        let mut command = self.command(host, arguments[0])?;
        command.args(&arguments[1..]).stdin(Stdio::null());
        Program::spawn(command, self.open_log(host, name)?)
    }

    /// Starts a program on a host that runs as long as the cluster. Its output goes to the log `name`.
    pub fn spawn_background(&mut self, host: usize, name: &str, arguments: &[&str]) -> Result<(), String> {
        let program = self.spawn(host, name, arguments).map_err(|error| format!("{}: {error}", arguments.join(" ")))?;
        self.others.push(program);
        Ok(())
    }

    /// Starts a member's corosync.
    pub fn start_corosync(&mut self, host: usize) -> io::Result<()> {
        let daemon = self.builds[host].daemon.to_string_lossy().into_owned();
        self.corosync[host] = Some(self.spawn(host, "corosync", &[&daemon, "-f"])?);
        Ok(())
    }

    /// Starts a member's pacemaker.
    pub fn start_pacemaker(&mut self, host: usize) -> io::Result<()> {
        self.pacemaker[host] = Some(self.spawn(host, "pacemakerd", &["pacemakerd", "-f"])?);
        Ok(())
    }

    /// Starts both daemons on all members and waits until all are in one ring and online in pacemaker.
    pub fn start_all(&mut self) -> Result<(), String> {
        let members: Vec<usize> = (0..self.size()).collect();
        members.iter().try_for_each(|host| self.start_corosync(*host)).map_err(|error| error.to_string())?;
        self.await_ring(&members)?;
        members.iter().try_for_each(|host| self.start_pacemaker(*host)).map_err(|error| error.to_string())?;
        self.await_online(&members)
    }

    /// Waits until each of these members is in a quorate ring with as many nodes.
    pub fn await_ring(&self, members: &[usize]) -> Result<(), String> {
        self.wait_until(60, "one quorate ring", |stack| {
            members.iter().all(|host| {
                let output = stack.run(*host, 5, &["corosync-quorumtool", "-s"]);
                let nodes = format!("Nodes:            {}\n", members.len());
                output.is_ok_and(|output| output.success() && output.stdout.contains(&nodes))
            })
        })
    }

    /// Waits until pacemaker on each of these members sees exactly these online.
    pub fn await_online(&self, members: &[usize]) -> Result<(), String> {
        let names: Vec<String> = members.iter().copied().map(lan::host_name).collect();
        let expected = format!("Online: [ {} ]", names.join(" "));
        self.wait_until(90, &format!("pacemaker's \"{expected}\""), |stack| {
            members.iter().all(|host| {
                let output = stack.run(*host, 5, &["crm_mon", "-1"]);
                output.is_ok_and(|output| {
                    output.stdout.contains(&expected) && output.stdout.contains("partition with quorum")
                })
            })
        })
    }

    /// Sends a signal to a member's corosync. Fails if it was not started.
    pub fn signal_corosync(&self, host: usize, signal: Signal) -> io::Result<()> {
        let program = self.corosync[host].as_ref().ok_or_else(|| io::Error::other("corosync was not started"))?;
        program.signal(signal)
    }

    /// Cuts a member's power.
    pub fn power_off(&mut self, host: usize) {
        self.lan().power_off(host);
    }

    /// Returns whether a host has power.
    #[must_use]
    pub fn has_power(&self, host: usize) -> bool {
        self.lan().host(host).is_ok()
    }

    /// Boots a host again, with the files on its disk. No daemon runs yet.
    pub fn restore_power(&mut self, host: usize) -> io::Result<()> {
        self.boot(host, Disk::Kept)
    }

    /// Boots a host again, with or without the files on its disk. No daemon runs yet.
    pub fn boot(&mut self, host: usize, disk: Disk) -> io::Result<()> {
        self.lan().power_on(host, disk)?;
        self.prepare(host)
    }

    /// Boots a member again and starts its corosync and pacemaker, without waiting for them.
    pub fn power_on(&mut self, host: usize) -> io::Result<()> {
        (self.corosync[host], self.pacemaker[host]) = (None, None);
        self.restore_power(host)?;
        self.start_corosync(host)?;
        self.start_pacemaker(host)
    }

    /// Returns the members that have this IPv4 address according to their kernels.
    #[must_use]
    pub fn holders(&self, address: &str) -> Vec<usize> {
        let arguments = ["ip", "-o", "-4", "addr", "show", "to", address];
        let has = |host: &usize| self.run(*host, 5, &arguments).is_ok_and(|output| !output.stdout.trim().is_empty());
        (0..self.size()).filter(has).collect()
    }

    /// Waits until `holds` returns `true`, for `seconds` at most. `condition` describes it in the error.
    pub fn wait_until(
        &self,
        seconds: u64,
        condition: &str,
        mut holds: impl FnMut(&Stack) -> bool,
    ) -> Result<(), String> {
        let until = Instant::now() + Duration::from_secs(seconds);
        while !holds(self) {
            if Instant::now() > until {
                return Err(format!("not within {seconds} s: {condition}\n{}", self.log_tails()));
            }
            thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }

    /// Returns the last lines of each member's corosync and pacemaker logs.
    #[must_use]
    pub fn log_tails(&self) -> String {
        let mut ends = String::new();
        for host in 0..self.size() {
            for (name, text) in [("corosync", self.output(host, "corosync")), ("pacemaker", self.pacemaker_log(host))] {
                let lines: Vec<&str> = text.lines().collect();
                ends += &format!("  {} {name}:\n", lan::host_name(host));
                lines[lines.len().saturating_sub(TAIL_LINES)..]
                    .iter()
                    .for_each(|line| ends += &format!("    {line}\n"));
            }
        }
        ends
    }
}

impl Drop for Stack {
    /// Copies the logs from the hosts' disks, which are deleted with the hosts.
    fn drop(&mut self) {
        for host in 0..self.size() {
            let path = self.folder.join(format!("{}.pacemaker.log", lan::host_name(host)));
            // Only people read the copies.
            let _ignored = fs::write(path, self.pacemaker_log(host));
        }
    }
}
