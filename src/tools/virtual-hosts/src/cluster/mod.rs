//! The cluster of real hosts. Each member has a system and parts of Systole ([`Member`]). Two more hosts are a client of the cluster
//! and a remote node. A power switch serves for fencing.

pub mod conf;
pub mod kernel;
mod member;
pub mod power;
mod program;

pub use member::{
    ATTRIBUTE_DAEMON_PATH, CIB_MANAGER_PATH, CONTROLLER_PATH, DEBIAN, DEBIAN_13, EXECUTOR_PATH, FENCER_PATH,
    LAUNCHER_PATH, Member, Members, OUR_COROSYNC, Part, SCHEDULER_PATH, SYSTOLE, SYSTOLE_13, describe,
};
pub use program::Program;

use crate::{
    host::{Host, Outcome, System},
    lan::{self, Disk, Lan},
    waiting::{poll, tail},
};
use conf::NetworkSettings;
use core_types::paths::DAEMON_PROGRAMS;
use nix::sys::signal::Signal;
use power::PowerSwitch;
use std::{
    fs::{self, File},
    io,
    path::{Path, PathBuf},
    process::Command,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

/// Lines of each log that an error message shows.
const TAIL_LINES: usize = 8;

/// Prepares a host for pacemaker: makes the folders that systemd-tmpfiles makes on a real host, and adds the test's fence agent and
/// its stand-in for podman to Debian's programs. Its arguments are pairs of a new file and the one that it replaces.
const PREPARE: &str = include_str!("scripts/prepare.sh");

/// Starts sbd for the node `$1` with the timeout `$2`. It must not reach this machine, whose namespace of processes is `$0`.
const START_SBD: &str = include_str!("scripts/start-sbd.sh");

/// Locks a mutex, even if a thread panicked while it held the lock, so that tests can go on and report.
fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The files of a member.
#[derive(Debug, Clone)]
pub struct Build {
    /// What they are.
    pub member: Member,
    /// Its corosync.
    pub daemon: PathBuf,
    /// The folder with corosync's libraries, or `None` for the system's.
    pub libraries: Option<PathBuf>,
    /// Its system, or `None` for this machine's.
    pub system: Option<System>,
    /// Programs that replace the system's, each with the path of that one.
    pub programs: Vec<(PathBuf, String)>,
    /// The directory with its own [`kernel`] and disk images, which replace all files above.
    pub images: Option<PathBuf>,
}

impl Build {
    /// Returns the files of this machine's packages.
    #[must_use]
    pub fn debian() -> Build {
        Build {
            member: DEBIAN,
            daemon: Part::COROSYNC.path.into(),
            libraries: None,
            system: None,
            programs: Vec::new(),
            images: None,
        }
    }
}

/// Running hosts. Dropping them ends all of their processes.
#[derive(Debug)]
pub struct Cluster {
    /// The switch for the members' power.
    pub power: PowerSwitch,
    builds: Vec<Build>,
    settings: NetworkSettings,
    configuration: String,
    corosync: Vec<Option<Program>>,
    pacemaker: Vec<Option<Program>>,
    /// Programs that run as long as the cluster.
    others: Vec<Program>,
    /// For each host, the files that replace its system's, each with the path of that one.
    mounts: Vec<Vec<(PathBuf, String)>>,
    /// The folder with the logs.
    pub folder: PathBuf,
    /// Dropped last: a host ends only after all its processes were waited for.
    lan: Arc<Mutex<Lan>>,
}

impl Cluster {
    /// Starts a member for each build, and two more hosts. `quorum` is added to the quorum section of corosync.conf. `folder` is
    /// emptied for the logs. The remote node has the system of the first member. No daemon runs yet.
    pub fn start(builds: &[Build], settings: NetworkSettings, quorum: &str, folder: &Path) -> Result<Cluster, String> {
        Cluster::boot_all(builds, settings, quorum, folder).map_err(|error| format!("no virtual hosts: {error}"))
    }

    fn boot_all(builds: &[Build], settings: NetworkSettings, quorum: &str, folder: &Path) -> io::Result<Cluster> {
        if folder.exists() {
            fs::remove_dir_all(folder)?;
        }
        PowerSwitch::install_agent(&folder.join("agents"))?;
        power::install_script(&folder.join("agents"), "podman", include_str!("podman"))?;
        let mut systems: Vec<Option<System>> = builds.iter().map(|build| build.system.clone()).collect();
        systems.extend([None, systems.first().cloned().flatten()]);
        let (hosts, disks) = (systems.len(), folder.join("disks"));
        let lan = if settings.is_bridged {
            Lan::bridged(hosts, settings.links, &disks)
        } else {
            Lan::start_systems(systems, settings.links, settings.seed, &disks)
        };
        let lan = Arc::new(Mutex::new(lan?));
        let cluster = Cluster {
            power: PowerSwitch::start(&lan, hosts, builds.len())?,
            builds: builds.to_vec(),
            settings,
            configuration: settings.configuration_with(builds.len(), quorum),
            corosync: builds.iter().map(|_| None).collect(),
            pacemaker: builds.iter().map(|_| None).collect(),
            others: Vec::new(),
            mounts: builds.iter().map(|build| build.programs.clone()).chain([Vec::new(), Vec::new()]).collect(),
            folder: folder.to_owned(),
            lan,
        };
        (0..hosts).try_for_each(|host| cluster.prepare(host))?;
        Ok(cluster)
    }

    /// Returns the members' files.
    #[must_use]
    pub fn builds(&self) -> &[Build] {
        &self.builds
    }

    /// Returns the network.
    #[must_use]
    pub fn settings(&self) -> NetworkSettings {
        self.settings
    }

    /// Returns a host that has power.
    pub fn host(&self, host: usize) -> io::Result<Host> {
        self.lan().host(host).map(Host::view)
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

    /// Prepares a host after its boot: installs corosync's configuration, and runs [`PREPARE`] or starts its own kernel.
    fn prepare(&self, host: usize) -> io::Result<()> {
        self.settings.install(&self.host(host)?, &self.configuration)?;
        if let Some(images) = self.images(host) {
            let disks = self.lan().disk(host, "/");
            return kernel::boot(&self.host(host)?, images, &disks, &self.folder);
        }

        let mut command = self.host(host)?.command("sh");
        command.args(["-c", PREPARE]).arg(&self.folder);
        for (new, old) in &self.mounts[host] {
            command.arg(new).arg(self.locate(host, old));
        }
        let outcome = Outcome::of(&command.output()?);
        if outcome.success() { Ok(()) } else { Err(io::Error::other(outcome.stderr)) }
    }

    /// Returns the images of a member with its own kernel, or `None` for other hosts.
    fn images(&self, host: usize) -> Option<&Path> {
        self.builds.get(host)?.images.as_deref()
    }

    /// Returns where a host's system has the file that Debian has at `path`.
    #[must_use]
    pub fn locate(&self, host: usize, path: &str) -> String {
        let is_there = self.host(host).is_ok_and(|host| host.path(path).exists());
        if is_there { path.to_owned() } else { path.replacen(DAEMON_PROGRAMS[0], DAEMON_PROGRAMS[1], 1) }
    }

    /// Adds a script to `/usr/sbin` of the hosts that boot from now on.
    pub fn add_script(&self, name: &str, script: &str) -> io::Result<()> {
        power::install_script(&self.folder.join("agents"), name, script)
    }

    /// Replaces a file of a host's system, also after its next boots. A running daemon stays until its next start.
    pub fn replace(&mut self, host: usize, new: &Path, old: &str) -> Result<(), String> {
        self.mounts[host].push((new.to_owned(), old.to_owned()));
        self.run_checked(host, 10, &["mount", "--bind", &new.to_string_lossy(), &self.locate(host, old)]).map(drop)
    }

    /// Gives a host the programs of another build from its next boot on. The host keeps its system and its disk.
    pub fn install(&mut self, host: usize, build: Build) {
        self.mounts[host].clone_from(&build.programs);
        if let Some(installed) = self.builds.get_mut(host) {
            *installed = build;
        }
    }

    /// Returns the daemons of pacemaker that are Systole's: the host, the program, and the path of Debian's.
    #[must_use]
    pub fn replacements(&self) -> Vec<(usize, &Path, &str)> {
        let all = self.builds.iter().enumerate();
        let all = all.flat_map(|(host, build)| build.programs.iter().map(move |(new, old)| (host, &**new, &**old)));
        all.filter(|(.., old)| Part::OF_PACEMAKER.iter().any(|part| part.path == *old)).collect()
    }

    /// Returns a command that runs on a host, with the libraries of the host's build.
    pub fn command(&self, host: usize, program: &str) -> io::Result<Command> {
        if self.images(host).is_some() {
            return Err(io::Error::other("a member with its own kernel runs programs only through `Cluster::run`"));
        }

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
        if self.images(host).is_some() {
            return kernel::run(&self.host(host)?, seconds, arguments);
        }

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

    /// Returns the path of the log for a host's program, such as `n1.corosync.log` in the cluster's folder.
    #[must_use]
    pub fn log_path(&self, host: usize, program: &str) -> PathBuf {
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
    pub fn spawn(&self, host: usize, name: &str, arguments: &[&str]) -> Result<Program, String> {
        let spawned = self.command(host, arguments[0]).and_then(|mut command| {
            command.args(&arguments[1..]);
            Program::spawn(command, self.open_log(host, name)?)
        });
        spawned.map_err(|error| format!("{}: {error}", arguments.join(" ")))
    }

    /// Starts a program on a host that runs as long as the cluster. Its output goes to the log `name`.
    pub fn spawn_background(&mut self, host: usize, name: &str, arguments: &[&str]) -> Result<(), String> {
        self.others.push(self.spawn(host, name, arguments)?);
        Ok(())
    }

    /// Starts a member's corosync.
    pub fn start_corosync(&mut self, host: usize) -> Result<(), String> {
        let daemon = self.builds[host].daemon.to_string_lossy().into_owned();
        self.corosync[host] = Some(self.spawn(host, "corosync", &[&daemon, "-f"])?);
        Ok(())
    }

    /// Starts a member's pacemaker.
    pub fn start_pacemaker(&mut self, host: usize) -> Result<(), String> {
        self.pacemaker[host] = Some(self.spawn(host, "pacemakerd", &["pacemakerd", "-f"])?);
        Ok(())
    }

    /// Starts diskless sbd on a host whose corosync or remote daemon runs. `timeout` is the watchdog's, in seconds.
    pub fn start_sbd(&self, host: usize, node: &str, timeout: u64) -> Result<(), String> {
        let machine = fs::read_link("/proc/self/ns/pid").map_err(|error| error.to_string())?;
        let arguments = ["sh", "-e", "-c", START_SBD, &machine.to_string_lossy(), node, &timeout.to_string()];
        self.run_checked(host, 30, &arguments).map(drop)
    }

    /// Starts both daemons on all members and waits until all are in one ring and online in pacemaker.
    pub fn start_all(&mut self) -> Result<(), String> {
        let members: Vec<usize> = (0..self.size()).collect();
        members.iter().try_for_each(|host| self.start_corosync(*host))?;
        self.await_ring(&members)?;
        members.iter().try_for_each(|host| self.start_pacemaker(*host))?;
        self.await_online(&members)
    }

    /// Waits until each of these members is in a quorate ring with as many nodes.
    pub fn await_ring(&self, members: &[usize]) -> Result<(), String> {
        self.wait_until(60, "one quorate ring", |cluster| {
            members.iter().all(|host| {
                let output = cluster.run(*host, 5, &["corosync-quorumtool", "-s"]);
                let nodes = format!("Nodes:            {}\n", members.len());
                output.is_ok_and(|output| output.success() && output.stdout.contains(&nodes))
            })
        })
    }

    /// Waits until pacemaker on each of these members sees exactly these online.
    pub fn await_online(&self, members: &[usize]) -> Result<(), String> {
        let names: Vec<String> = members.iter().copied().map(lan::host_name).collect();
        let expected = format!("Online: [ {} ]", names.join(" "));
        self.wait_until(90, &format!("pacemaker's \"{expected}\""), |cluster| {
            members.iter().all(|host| {
                let output = cluster.run(*host, 5, &["crm_mon", "-1"]);
                output.is_ok_and(|output| {
                    output.stdout.contains(&expected) && output.stdout.contains("partition with quorum")
                })
            })
        })
    }

    /// Sends a signal to a member's corosync. Fails if it was not started.
    pub fn signal_corosync(&self, host: usize, signal: Signal) -> Result<(), String> {
        self.corosync[host]
            .as_ref()
            .ok_or("corosync was not started")?
            .signal(signal)
            .map_err(|error| error.to_string())
    }

    /// Kills a member's corosync, and waits for its end.
    pub fn kill_corosync(&mut self, host: usize) {
        self.corosync[host] = None;
    }

    /// Returns whether a member's corosync runs.
    pub fn has_corosync(&mut self, host: usize) -> bool {
        self.corosync[host].as_mut().is_some_and(Program::is_alive)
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
    pub fn restore_power(&mut self, host: usize) -> Result<(), String> {
        self.boot(host, Disk::Kept).map_err(|error| format!("{} does not boot: {error}", lan::host_name(host)))
    }

    /// Boots a host again, with or without the files on its disk. No daemon runs yet.
    pub fn boot(&mut self, host: usize, disk: Disk) -> io::Result<()> {
        self.lan().power_on(host, disk)?;
        self.prepare(host)
    }

    /// Boots a member again and starts its corosync and pacemaker, without waiting for them.
    pub fn power_on(&mut self, host: usize) -> Result<(), String> {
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
        mut holds: impl FnMut(&Cluster) -> bool,
    ) -> Result<(), String> {
        let held = poll(Duration::from_secs(seconds), || holds(self).then_some(()));
        held.ok_or_else(|| format!("not within {seconds} s: {condition}\n{}", self.log_tails()))
    }

    /// Returns the last lines of each member's corosync and pacemaker logs, or of its console.
    #[must_use]
    pub fn log_tails(&self) -> String {
        let mut ends = String::new();
        for host in 0..self.size() {
            let logs = match self.images(host) {
                Some(_) => vec![("console", self.output(host, "console"))],
                None => vec![("corosync", self.output(host, "corosync")), ("pacemaker", self.pacemaker_log(host))],
            };
            for (name, text) in logs {
                ends += &format!("  {} {name}:\n{}", lan::host_name(host), tail(&text, TAIL_LINES));
            }
        }
        ends
    }
}

impl Drop for Cluster {
    /// Copies the logs from the hosts' disks, which are deleted with the hosts.
    fn drop(&mut self) {
        for host in (0..self.size()).filter(|host| self.images(*host).is_none()) {
            let path = self.folder.join(format!("{}.pacemaker.log", lan::host_name(host)));
            // Only people read the copies.
            let _ignored = fs::write(path, self.pacemaker_log(host));
        }
    }
}
