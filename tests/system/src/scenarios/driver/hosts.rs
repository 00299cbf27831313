//! The hosts of a run: their files, power, clocks, network and daemons.

use super::timeline;
use playground::rehearsal::Rewriter;
use scenario::{Feature, Host, Scenario, Site, Step};
use std::{
    collections::BTreeMap,
    error::Error,
    fs,
    path::{Path, PathBuf},
    process::{Child, Command},
};
use testkit::{
    cluster::{
        Build, Cluster, Member,
        conf::NetworkSettings,
        describe,
        power::{PowerSwitch, install_script},
    },
    lan::{self, Disk},
    library,
    machine::Machine,
};
use xtask::{layout::REMOTE_DAEMON, stage::Stage};

/// A violation, or a failure of the harness.
pub(super) type Result<T> = std::result::Result<T, Box<dyn Error>>;

const AGENT: &str = include_str!("files/agent");
const ALERT_AGENT: &str = include_str!("files/alert");
const ASK: &str = include_str!("files/ask");
const FENCE_AGENT: &str = include_str!("files/fence");
const FUNCTIONS: &str = concat!(include_str!("../../status/advice/follow.sh"), include_str!("files/functions.sh"));
const HOST: &str = include_str!("files/scenario-host");
const PODMAN: &str = include_str!("files/podman");
const SYSTEMCTL: &str = include_str!("files/systemctl");
/// The scripts that shape a timeline.
pub(crate) const SCRIPTS: [&str; 8] = [AGENT, ALERT_AGENT, ASK, FENCE_AGENT, FUNCTIONS, HOST, PODMAN, SYSTEMCTL];

/// The default timeout of sbd's watchdog in seconds.
pub(crate) const SBD_TIMEOUT: u64 = 5;
/// The file on a host with the offset of its clock.
const CLOCK: &str = "/run/scenario/clock";
/// Makes a program's time of day follow [`CLOCK`]. The loader replaces `$LIB`.
const FAKE_TIME: [(&str, &str); 5] = [
    ("LD_PRELOAD", "/usr/$LIB/faketime/libfaketimeMT.so.1"),
    ("FAKETIME_TIMESTAMP_FILE", CLOCK),
    ("FAKETIME_NO_CACHE", "1"),
    ("FAKETIME_DONT_FAKE_MONOTONIC", "1"),
    ("NO_FAKE_STAT", "1"),
];

/// The programs that a node has, and those that [`Step::SwapStack`] gives it.
pub(crate) struct Stacks {
    pub(crate) installed: Build,
    pub(crate) other: Build,
}

/// Returns a node's programs. They include `pacemaker-remoted`, at the only path where sbd accepts it.
pub(crate) fn build(member: Member, stage: &Stage) -> xtask::Result<Build> {
    let mut build = harness::hosts::builds(&[member], stage)?.remove(0);
    let daemon = match build.system {
        _ if member.is_systole() => stage.program(REMOTE_DAEMON),
        Some(_) => return Ok(build),
        None => library::unpacked(REMOTE_DAEMON)?,
    };
    build.programs.push((daemon, format!("/usr/sbin/{REMOTE_DAEMON}")));
    Ok(build)
}

/// Returns the index of a node's virtual host. A client's host lies between the members and the remote node.
fn index_of(scenario: &Scenario, host: Host) -> usize {
    scenario.hosts().iter().take_while(|other| **other != host).count() + usize::from(host.is_remote())
}

/// Returns the XML with a scenario's resources: the first CIB, or for a script what `load_configuration` adds.
pub(crate) fn configuration_of(scenario: &Scenario) -> String {
    if scenario.is_script() {
        return scenario.own_configuration();
    }
    let address = lan::address(index_of(scenario, Host::REMOTE), 0).to_string();
    scenario.configuration.cib(Site {
        remote_address: &address,
        has_reference_tools: true,
        storage_agent: "fence_drill",
    })
}

/// Returns the text of the file that a scenario's `functions` line names, if any.
fn read_functions(scenario: &Scenario) -> Result<String> {
    let Some(name) = scenario.functions else { return Ok(String::new()) };
    let path = Path::new(&scenario.name).with_file_name(name);
    Ok(fs::read_to_string(&path).map_err(|error| format!("{}: {error}", path.display()))?)
}

/// The hosts. Dropping them ends all of their processes, and saves their disks.
pub(super) struct Hosts<'a> {
    scenario: &'a Scenario,
    /// The directory of the logs, which all hosts share.
    pub(super) directory: &'a Path,
    pub(super) stacks: BTreeMap<Host, Stacks>,
    /// Offsets in seconds, for the hosts whose clock a step moves.
    clocks: BTreeMap<Host, i64>,
    /// The nodes of corosync.conf, with their ids.
    node_ids: BTreeMap<Host, u32>,
    /// The shells that run daemons.
    services: Vec<Child>,
    /// The scenario's own shell functions.
    functions: String,
    systemds: BTreeMap<Host, Machine>,
    pub(super) cluster: Cluster,
}

impl<'a> Hosts<'a> {
    /// Creates the hosts, and empties `directory`. Each host must be booted before it is used.
    pub(super) fn new(scenario: &'a Scenario, mut stacks: BTreeMap<Host, Stacks>, directory: &'a Path) -> Result<Self> {
        let members = scenario.members();
        let bare = |host| Build { programs: Vec::new(), ..stacks[host].installed.clone() };
        let builds: Vec<Build> = members.iter().map(bare).collect();
        let steps = || scenario.steps.iter().map(|(_, step)| *step);

        // Many clusters share the CPUs. Kernel bridges cost less than the switch.
        let needs_switch =
            builds.iter().any(|build| build.system.is_some()) || steps().any(|step| matches!(step, Step::Split(_)));
        let network = if scenario.is_model() || scenario.features.contains(&Feature::Encryption) {
            // This token lasts long enough for a loaded machine. The other one is Corosync's default.
            NetworkSettings { crypto: true, token: 4000, ..NetworkSettings::KNET }
        } else {
            NetworkSettings { token: 3000, is_bridged: !needs_switch, ..NetworkSettings::KNET }
        };
        let functions = read_functions(scenario)?;
        let cluster = Cluster::start(&builds, network, "", directory)?;
        if let Some(name) = scenario.functions.and_then(|path| Path::new(path).file_name()) {
            fs::write(directory.join(name), &functions)?;
        }

        // This machine's remote daemon is only unpacked, so its hosts need a file to mount one over. That would hide another system's.
        if builds[0].system.is_none() {
            cluster.add_script(REMOTE_DAEMON, "")?;
        } else {
            let all = stacks.values_mut().flat_map(|own| [&mut own.installed, &mut own.other]);
            for build in all.filter(|build| build.system.is_none()) {
                build.programs.retain(|(_, path)| !path.ends_with(REMOTE_DAEMON));
            }
        }

        let clocks =
            steps().filter_map(|step| if let Step::StepClock(host, _) = step { Some((host, 0)) } else { None });
        let mut hosts = Hosts {
            scenario,
            directory,
            stacks,
            clocks: clocks.collect(),
            node_ids: members.into_iter().zip(1..).collect(),
            services: Vec::new(),
            functions,
            systemds: BTreeMap::new(),
            cluster,
        };
        hosts.configure_corosync()?;
        hosts.install_files()?;
        Ok(hosts)
    }

    /// Writes what the hosts need when they boot. A stub takes the place of each agent that the configuration names.
    fn install_files(&self) -> Result<()> {
        let xml = configuration_of(self.scenario);
        let cib = Rewriter::new(&xml)?;
        let providers = self.directory.join("providers");
        install_script(&providers.join("drill"), "Mark", AGENT)?;
        for resource in cib.all("primitive") {
            let parts = ["class", "provider", "type"].map(|part| cib.agent_part(resource, part).replace('/', "_"));
            match parts.each_ref().map(String::as_str) {
                ["stonith", _, name] => self.cluster.add_script(name, FENCE_AGENT)?,
                ["ocf", provider, name] if [provider, name] != ["pacemaker", "remote"] => {
                    install_script(&providers.join(provider), name, AGENT)?;
                }
                _ => {}
            }
        }

        self.cluster.add_script("scenario-host", HOST)?;
        self.cluster.add_script("scenario-alert", ALERT_AGENT)?;
        self.cluster.add_script("ask", ASK)?;
        install_script(self.directory, "systemctl", SYSTEMCTL)?;
        self.cluster.add_script("podman", PODMAN)?;
        self.cluster.add_script("hold_exit.py", include_str!("files/hold_exit.py"))?;
        PowerSwitch::install_agent(self.directory)?;
        self.cluster.power.report_to(timeline::open(self.directory)?);

        let mut addresses = vec!["127.0.0.1 localhost\n".to_owned()];
        let mut outlets = Vec::new();
        for (number, host) in (1..).zip(self.scenario.hosts()) {
            addresses.push(format!("{} {host:?}\n", lan::address(self.index(*host), 0)));
            outlets.push(format!("{host:?} outlet{number} {}\n", lan::host_name(self.index(*host))));
        }
        fs::write(self.directory.join("hosts"), addresses.concat())?;
        fs::write(self.directory.join("outlets"), outlets.concat())?;
        fs::write(self.directory.join("configuration.xml"), xml)?;
        Ok(fs::create_dir(self.directory.join("orders"))?)
    }

    pub(super) fn index(&self, host: Host) -> usize {
        index_of(self.scenario, host)
    }

    /// Returns whether a host has power, and has not reset itself.
    pub(super) fn is_alive(&self, host: Host) -> bool {
        self.cluster.lan().host(self.index(host)).is_ok_and(testkit::host::Host::is_alive)
    }

    /// Returns the directory with the roles of a host's resources.
    fn state_of(&self, host: Host) -> PathBuf {
        self.directory.join("state").join(host.name())
    }

    /// Cuts a host's power. Returns when its processes have ended.
    pub(super) fn power_off(&mut self, host: Host) {
        self.cluster.power_off(self.index(host));
        self.systemds.remove(&host);
        self.services.retain_mut(|service| matches!(service.try_wait(), Ok(None)));

        // No VM can migrate there any more. A host that was off has no directory.
        let _ignored = fs::remove_dir_all(self.state_of(host));
    }

    /// Boots a host with its installed stack. No daemon runs yet.
    pub(super) fn boot(&mut self, host: Host, disk: Disk) -> Result<()> {
        let index = self.index(host);
        if disk == Disk::Wiped {
            self.save_disk(host);
        }
        self.cluster.install(index, self.stacks[&host].installed.clone());
        self.cluster.boot(index, disk)?;

        let lineup: Vec<Member> = self.cluster.builds().iter().map(|build| build.member).collect();
        let replacements = self.cluster.replacements().into_iter().filter(|(place, ..)| *place == index);
        let daemons: Vec<String> = replacements.map(|(_, program, _)| program.display().to_string()).collect();
        let settings = format!(
            "NODE={host:?} SHARED='{}' STATE='{}' SWITCH={} IS_MODEL={} LINEUP={} SYSTOLE_DAEMONS='{}'\n{FUNCTIONS}{}",
            self.directory.display(),
            self.state_of(host).display(),
            self.cluster.power.address,
            self.scenario.is_model(),
            describe(&lineup),
            daemons.join("\n"),
            self.functions
        );
        self.write(host, "/run/scenario/settings", &settings)?;
        self.step_clock(host, 0)?;
        self.set_up(host, "boot")?;

        if self.scenario.own_configuration().contains("<alerts>") {
            self.set_up(host, "alerts")?;
        }
        if self.scenario.features.contains(&Feature::Pcsd) {
            self.start_service(host, "pcsd")?;
        }
        if self.scenario.features.contains(&Feature::RealMetadata) {
            self.set_up(host, "real-metadata")?;
        }
        if self.scenario.features.contains(&Feature::Systemd) && !host.is_remote() {
            self.systemds.insert(host, Machine::boot(&self.cluster.host(index)?)?);
            self.set_up(host, "systemd")?;
        }
        Ok(())
    }

    /// Gives a host its other stack from its next boot on.
    pub(super) fn swap_stack(&mut self, host: Host) {
        self.stacks.entry(host).and_modify(|own| std::mem::swap(&mut own.installed, &mut own.other));
    }

    /// Replaces a file on a host at once, and creates its directory.
    fn write(&self, host: Host, path: &str, text: &str) -> Result<()> {
        let path = self.cluster.host(self.index(host))?.path(path);
        path.parent().map_or(Ok(()), fs::create_dir_all)?;
        fs::write(path.with_extension("new"), text)?;
        Ok(fs::rename(path.with_extension("new"), path)?)
    }

    /// Runs a part of `scenario-host` that ends at once.
    pub(super) fn set_up(&self, host: Host, part: &str) -> Result<()> {
        Ok(self.cluster.run_checked(self.index(host), 60, &["scenario-host", part]).map(drop)?)
    }

    /// Moves a host's time of day. The change outlasts a reboot.
    pub(super) fn step_clock(&mut self, host: Host, seconds: i32) -> Result<()> {
        let Some(offset) = self.clocks.get_mut(&host) else { return Ok(()) };
        *offset += i64::from(seconds);
        let text = format!("{offset:+}\n");
        self.write(host, CLOCK, &text)
    }

    /// Returns a shell on a host that runs `text`, with the host's clock and `functions.sh`. Its output goes to the log `name`.
    pub(super) fn shell(&self, host: Host, name: &str, text: &str) -> Result<Command> {
        // nsenter runs outside of the host, so only `env` may load libfaketime
        let mut command = self.cluster.command(self.index(host), "env")?;
        if self.clocks.contains_key(&host) {
            command.args(FAKE_TIME.map(|(name, value)| format!("{name}={value}")));
        }
        let log = self.cluster.open_log(self.index(host), name)?;
        command.args(["sh", "-ec", &format!(". /run/scenario/settings\n{text}")]).stdout(log.try_clone()?).stderr(log);
        Ok(command)
    }

    /// Starts a part of `scenario-host` that runs a daemon.
    fn start_service(&mut self, host: Host, part: &str) -> Result<()> {
        let mut shell = self.shell(host, part, "exec scenario-host \"$0\" \"$1\"")?;
        self.services.push(shell.arg(part).arg(&self.stacks[&host].installed.daemon).spawn()?);
        Ok(())
    }

    /// Starts corosync, if the host is a member.
    pub(super) fn start_corosync(&mut self, host: Host) -> Result<()> {
        if host.is_remote() { Ok(()) } else { self.start_service(host, "corosync") }
    }

    /// Starts `pacemakerd` as soon as corosync answers, or `pacemaker-remoted`.
    pub(super) fn start_pacemaker(&mut self, host: Host) -> Result<()> {
        self.start_service(host, if host.is_remote() { "remoted" } else { "pacemakerd" })
    }

    /// Starts sbd, if the scenario has it.
    pub(super) fn start_sbd(&self, host: Host) -> Result<()> {
        if self.scenario.features.contains(&Feature::Sbd) {
            self.cluster.start_sbd(self.index(host), host.name(), SBD_TIMEOUT)?;
        }
        Ok(())
    }

    /// Gives a member a node id in the corosync.conf of all hosts, or removes it there.
    pub(super) fn set_node_id(&mut self, host: Host, id: Option<u32>) -> Result<()> {
        self.node_ids.remove(&host);
        self.node_ids.extend(id.map(|id| (host, id)));
        self.configure_corosync()
    }

    fn configure_corosync(&mut self) -> Result<()> {
        let nodes = self.node_ids.iter().map(|(host, id)| (self.index(*host), *id));
        let quorum = if self.cluster.size() == 2 { "\ttwo_node: 1\n" } else { "" };
        let text = self.cluster.settings().configuration_of(nodes, quorum);
        // An idle token need not make 30 rounds.
        Ok(self.cluster.set_configuration(text.replace("totem {", "totem {\n\tseqno_unchanged_const: 3"))?)
    }

    /// Cuts a host off from all others, but not from the power switch.
    pub(super) fn split(&self, host: Host) {
        let lan = self.cluster.lan();
        for other in self.scenario.hosts().iter().filter(|other| **other != host) {
            lan.cut_direction(0, self.index(host), self.index(*other));
            lan.cut_direction(0, self.index(*other), self.index(host));
        }
    }

    /// Copies a host's logs, CIB and inputs of the scheduler to a new directory, such as `n1.disk0`.
    fn save_disk(&self, host: Host) {
        let mut copies = (0..u8::MAX).map(|number| self.directory.join(format!("{host:?}.disk{number}")));
        let disk = self.cluster.lan().disk(self.index(host), "/var");
        // Only people read the copies.
        let _ignored = Command::new("cp").arg("-r").arg(disk).args(copies.find(|copy| !copy.exists())).output();
    }
}

impl Drop for Hosts<'_> {
    fn drop(&mut self) {
        for host in self.scenario.hosts() {
            self.power_off(*host);
            self.save_disk(*host);
        }
        for service in &mut self.services {
            let _ignored = service.wait(); // it has ended with its host
        }
    }
}
