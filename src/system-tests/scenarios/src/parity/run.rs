//! Runs a scenario once on real daemons, and returns its timeline. Leaves all judgement to `verdict`.

use super::{
    cib::Cib,
    configuration::{REMOTE, Service},
    scenario::{Node, SBD_TIMEOUT, Scenario, Step},
    status::Status,
    timeline::{FIRST_PHASE, LAST_PHASE, events},
};
use core_types::paths::{FENCE_AGENTS, OCF_AGENTS};
use std::{
    collections::{BTreeMap, BTreeSet},
    error::Error,
    fs::{self, File},
    io::Write,
    path::Path,
    process::Command,
    thread::sleep,
    time::{Duration, Instant},
};
use testkit::{
    cluster::{Build, Cluster, conf::NetworkSettings, power::install_script},
    lan,
    machine::Machine,
};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

const AGENT: &str = include_str!("files/Service");
const FENCE_AGENT: &str = include_str!("files/fence_parity");
/// The scripts in each host's `/usr/sbin`.
pub(super) const SCRIPTS: [(&str, &str); 4] = [
    ("Service", AGENT),
    ("fence_parity", FENCE_AGENT),
    ("parity-host", include_str!("files/parity-host")),
    ("podman", include_str!("files/podman")),
];
pub(super) const FUNCTIONS: &str = include_str!("files/functions.sh");
/// The only path at which sbd accepts a remote node's daemon.
pub(super) const REMOTE_DAEMON_PATH: &str = "/usr/sbin/pacemaker-remoted";

/// Corosync's default timers.
const NETWORK: NetworkSettings = NetworkSettings { token: 3000, ..NetworkSettings::KNET };
/// Seconds that a command may take, and that a cluster may take to settle.
const TIMEOUT: u32 = 170;
/// Seconds in which an awaited event must happen.
const EVENT_TIMEOUT: u32 = 25;
/// A settled cluster has run no agent but monitors for this long. It outlasts the scenarios' `transition-delay`.
const QUIET: Duration = Duration::from_millis(2500);
/// Every recurring monitor runs within this time.
const MONITORED: Duration = Duration::from_secs(6);

/// The programs that a node has, and those that [`Step::SwapStack`] gives it.
#[derive(Clone)]
pub(super) struct Stacks {
    pub(super) installed: Build,
    pub(super) other: Build,
}

/// A cluster in the middle of a scenario.
struct Run<'a> {
    scenario: &'a Scenario,
    directory: &'a Path,
    stacks: BTreeMap<Node, Stacks>,
    /// The nodes that were up when they were last checked.
    booted: BTreeSet<Node>,
    /// The nodes whose daemons run and can reach the others.
    running: BTreeSet<Node>,
    /// The last status of the settled cluster.
    status: Status,
    /// The length of the timeline before the last command.
    mark: usize,
    /// Dropped before their hosts.
    systemds: BTreeMap<Node, Machine>,
    cluster: Cluster,
}

/// Runs a scenario with logs in `directory`. `stacks` has an entry for each node, and `disabled` is the value of
/// `disabled-safeguards`. Fails only if the harness does.
pub(super) fn run(
    scenario: &Scenario,
    stacks: BTreeMap<Node, Stacks>,
    disabled: &str,
    directory: &Path,
) -> xtask::Result<String> {
    let members = scenario.configuration.member_names();
    let bare = |node| Build { programs: Vec::new(), ..stacks[node].installed.clone() };
    let builds: Vec<Build> = members.iter().map(bare).collect();
    let quorum = if members.len() == 2 { "\ttwo_node: 1\n" } else { "" };

    // Many clusters share the CPUs. Kernel bridges cost less than the switch, and an idle token need not make 30 rounds.
    let needs_switch = scenario.is_debian_13 || scenario.steps.iter().any(|step| matches!(step, Step::Isolate(_)));
    let mut cluster =
        Cluster::start(&builds, NetworkSettings { is_bridged: !needs_switch, ..NETWORK }, quorum, directory)?;
    let frugal = cluster.configuration().replace("totem {", "totem {\n\tseqno_unchanged_const: 3");
    cluster.set_configuration(frugal).map_err(|error| error.to_string())?;

    let mut run = Run {
        cluster,
        scenario,
        directory,
        stacks,
        booted: BTreeSet::new(),
        running: BTreeSet::new(),
        status: Status::default(),
        mark: 0,
        systemds: BTreeMap::new(),
    };
    let timeline = run.install_files(disabled).and_then(|()| run.play());
    run.save_disks();
    timeline.map_err(|error| format!("{error}; logs are in {}", directory.display()))
}

impl Run<'_> {
    fn play(&mut self) -> Result<String> {
        self.report("-", &format!("phase {FIRST_PHASE}"))?;
        self.form_cluster()?;

        let scenario = self.scenario;
        scenario.preparation.iter().try_for_each(|step| self.perform(step))?;
        self.shell("n1", "load_configuration")?;
        scenario.steps.iter().try_for_each(|step| self.perform(step))?;

        self.report("-", &format!("phase {LAST_PHASE}"))?;
        sleep(MONITORED);
        self.notice_lost_nodes()?;
        self.update_status(self.query_status().unwrap_or_default())?;
        for (node, state) in &self.status.shown {
            self.report(node, &format!("shown {state}"))?;
        }
        self.report_cibs()?;
        self.timeline()
    }

    /// Reports the node attributes, and a checksum of each running member's CIB.
    fn report_cibs(&self) -> Result<()> {
        let query = |node: Node| {
            let xml = self.shell(node, "timeout 10 cibadmin --query | tee $SHARED/$NODE.cib.xml").ok();
            (node, xml.as_deref().and_then(Cib::parse))
        };
        let checksum = |cib: Option<&Cib>| cib.map_or(0, Cib::checksum);

        // An update may arrive between two queries.
        let mut copies = Vec::new();
        for _ in 0..3 {
            copies = self.running.iter().copied().filter(|node| *node != REMOTE).map(query).collect();
            if copies.iter().map(|(_, cib)| checksum(cib.as_ref())).collect::<BTreeSet<_>>().len() <= 1 {
                break;
            }
            sleep(Duration::from_secs(1));
        }

        for (node, cib) in &copies {
            self.report(node, &format!("cib {:x}", checksum(cib.as_ref())))?;
        }
        let first = copies.iter().find_map(|(_, cib)| cib.as_ref());
        for [node, name, value] in first.map(Cib::node_attributes).unwrap_or_default() {
            self.report(node, &format!("attribute {name} {value}"))?;
        }
        Ok(())
    }

    /// Puts a stub in the place of each agent that the configuration names.
    fn install_stubs(&self) -> Result<()> {
        let providers = self.directory.join("providers");
        install_script(&providers.join("parity"), "Service", AGENT)?;

        for path in self.scenario.configuration.real.iter().flat_map(|real| &real.stubs) {
            match path.rsplit_once('/').ok_or("a stub has no directory")? {
                (FENCE_AGENTS, name) => self.cluster.add_script(name, FENCE_AGENT)?,
                (directory, name) => {
                    install_script(&providers.join(Path::new(directory).strip_prefix(OCF_AGENTS)?), name, AGENT)?;
                }
            }
        }
        Ok(())
    }

    fn install_files(&self, disabled: &str) -> Result<()> {
        self.install_stubs()?;
        for (name, script) in SCRIPTS {
            self.cluster.add_script(name, script)?;
        }
        if !self.scenario.is_debian_13 {
            // Debian 12's daemon is only unpacked, so each stack needs a file to mount its own over.
            self.cluster.add_script("pacemaker-remoted", "")?;
        }

        let nodes = self.scenario.nodes();
        let hosts: Vec<_> = nodes.iter().map(|node| format!("{} {node}\n", lan::address(self.host(node), 0))).collect();
        fs::write(self.directory.join("hosts"), format!("127.0.0.1 localhost\n{}", hosts.concat()))?;
        fs::write(self.directory.join("cib.xml"), include_str!("files/first-cib.xml").replace("DISABLED", disabled))?;
        Ok(fs::write(self.directory.join("configuration.xml"), self.scenario.configuration.to_xml())?)
    }

    /// Starts all nodes without resources. The others join n1, so that it is the DC.
    fn form_cluster(&mut self) -> Result<()> {
        let nodes = self.scenario.nodes();
        for node in &nodes {
            self.boot(node)?;
        }
        self.shell("n1", "install --owner=hacluster --mode=600 $SHARED/cib.xml /var/lib/pacemaker/cib")?;

        self.form_ring()?;
        for group in [&nodes[..1], &nodes[1..]] {
            group.iter().try_for_each(|node| self.start(node))?;
            if !self.wait_until(TIMEOUT, |run| run.idle_status().is_some())? {
                return Err(format!("{} did not join the empty cluster", group.join(" or ")).into());
            }
        }
        Ok(())
    }

    fn form_ring(&mut self) -> Result<()> {
        let members: Vec<usize> = (0..self.cluster.size()).collect();
        members.iter().try_for_each(|host| self.cluster.start_corosync(*host))?;
        Ok(self.cluster.await_ring(&members)?)
    }

    fn start_members(&mut self) -> Result<()> {
        let members = self.scenario.configuration.member_names();
        members.iter().try_for_each(|node| self.boot(node))?;
        self.form_ring()?;
        members.iter().try_for_each(|node| self.start(node))
    }

    fn host(&self, node: &str) -> usize {
        self.scenario.configuration.host_of(node)
    }

    fn timeline(&self) -> Result<String> {
        Ok(fs::read_to_string(self.directory.join("timeline"))?)
    }

    /// Appends an event to the timeline, with the clock that the agents use.
    fn report(&self, node: &str, text: &str) -> Result<()> {
        let uptime = fs::read_to_string("/proc/uptime")?;
        let line = format!("{} {node} {text}\n", uptime.split(' ').next().unwrap_or_default());
        let mut file = File::options().create(true).append(true).open(self.directory.join("timeline"))?;
        Ok(file.write_all(line.as_bytes())?)
    }

    fn shell(&self, node: &str, command: &str) -> Result<String> {
        let script = format!(". /run/parity/settings\n{command}");
        Ok(self.cluster.run_checked(self.host(node), TIMEOUT, &["sh", "-ec", &script])?)
    }

    /// Returns the member on which the administrator works.
    fn console(&self) -> Node {
        self.running.iter().copied().find(|node| *node != REMOTE).unwrap_or("n1")
    }

    fn perform(&mut self, step: &Step) -> Result<()> {
        self.notice_lost_nodes()?;
        if !matches!(step, Step::Phase(_)) {
            self.report("-", &format!("step {step:?}"))?;
        }

        let has_worked = match step {
            Step::Run(command) => self.run_command(self.console(), command)?,
            Step::RunOn(node, command) => self.run_command(node, command)?,
            Step::Await(text) => self.wait_until(EVENT_TIMEOUT, |run| {
                let timeline = run.timeline().unwrap_or_default();
                events(timeline.get(run.mark..).unwrap_or_default()).any(|event| event.text.starts_with(text))
            })?,
            Step::Settle => self.settle()?,
            Step::Stop(node) => self.stop(&[node]),
            Step::StopTogether(nodes) => self.stop(nodes),
            Step::Phase(name) => return self.report_cibs().and_then(|()| self.report("-", &format!("phase {name}"))),
            Step::Start(node) => return self.start(node),
            Step::StartMembers => return self.start_members(),
            Step::PowerOff(node) => return self.power_off(node, "down"),
            Step::SwapStack(node) => return self.swap_stack(node).and_then(|()| self.power_off(node, "down")),
            // Only a boot changes a host's programs. The resources are files outside the host, and do not notice it.
            Step::SwapStackInPlace(node) => return self.swap_stack(node).and_then(|()| self.boot(node)),
            Step::Heal { returning } => {
                self.cluster.lan().heal_all();
                self.running.extend(returning);
                true
            }
            Step::Sleep(seconds) => {
                sleep(Duration::from_secs(*seconds));
                true
            }
            Step::Isolate(node) => {
                self.isolate(node);
                true
            }
        };
        if has_worked { Ok(()) } else { self.report("-", &format!("trouble with {step:?}")) }
    }

    fn swap_stack(&mut self, node: Node) -> Result<()> {
        let stacks = self.stacks.get_mut(node).ok_or("unknown node")?;
        std::mem::swap(&mut stacks.installed, &mut stacks.other);
        Ok(())
    }

    /// Runs a scenario's command, and returns whether it succeeded.
    fn run_command(&mut self, node: Node, command: &str) -> Result<bool> {
        self.mark = self.timeline()?.len();
        let Err(error) = self.shell(node, command) else { return Ok(true) };
        writeln!(self.cluster.open_log(self.host(node), "commands")?, "{error}")?;
        Ok(false)
    }

    fn boot(&mut self, node: Node) -> Result<()> {
        let index = self.host(node);
        self.cluster.install(index, self.stacks[node].installed.clone());
        self.cluster.restore_power(index)?;
        self.booted.insert(node);

        let host = self.cluster.host(index)?;
        let shared = self.directory.display();
        let switch = self.cluster.power.address;
        let settings =
            format!("NODE={node} SHARED='{shared}' STATE='{shared}/state/{node}' SWITCH={switch}\n{FUNCTIONS}");
        fs::create_dir(host.path("/run/parity"))?;
        host.write("/run/parity/settings", &settings)?;
        self.shell(node, "parity-host boot")?;

        if node != REMOTE && self.scenario.configuration.services.contains(&Service::Unit) {
            self.systemds.insert(node, Machine::boot(&host)?);
            self.shell(node, "parity-host systemd")?;
        }
        Ok(())
    }

    fn start(&mut self, node: Node) -> Result<()> {
        if !self.booted.contains(node) {
            self.boot(node)?;
        }
        if !self.running.insert(node) {
            return Ok(());
        }

        let host = self.host(node);
        if node == REMOTE {
            self.cluster.spawn_background(host, "remoted", &[REMOTE_DAEMON_PATH])?;
            self.shell(node, "until ss -Hltn 'sport = :3121' | grep -q .; do sleep 0.2; done")?;
        } else if !self.cluster.has_corosync(host) {
            self.cluster.start_corosync(host)?;
            // Pacemaker would race with the ring's formation. The node may be alone, though.
            self.shell(node, "for try in $(seq 30); do ! corosync-quorumtool -s || break; sleep 0.3; done")?;
        }
        if self.scenario.has_sbd {
            self.cluster.start_sbd(host, node, SBD_TIMEOUT)?;
        }
        if node != REMOTE {
            self.cluster.start_pacemaker(host)?;
        }
        Ok(())
    }

    /// Stops the daemons of these nodes in the order of their units, and returns whether they have all exited.
    fn stop(&mut self, nodes: &[Node]) -> bool {
        let stop = |node: Node| {
            let daemons = if node == REMOTE { "pacemaker-remot sbd" } else { "pacemakerd sbd corosync" };
            self.shell(node, &format!("for name in {daemons}; do end_process $name; done")).is_ok().then_some(node)
        };
        let running = nodes.iter().copied().filter(|node| self.running.contains(node)).collect();
        let mut stopped = Vec::new();
        xtask::pool::run(running, nodes.len(), stop, |node| stopped.extend(node));

        self.running.retain(|node| !stopped.contains(node));
        !nodes.iter().any(|node| self.running.contains(node))
    }

    /// Cuts a node's power, and reports that as an event of this kind.
    fn power_off(&mut self, node: Node, kind: &str) -> Result<()> {
        self.cluster.power_off(self.host(node));
        self.report(node, kind)?;
        self.systemds.remove(node);
        self.booted.remove(node);
        self.running.remove(node);

        // No VM can migrate there any more. The fence agent may have removed the directory.
        let _ignored = fs::remove_dir_all(self.directory.join("state").join(node));
        Ok(())
    }

    fn isolate(&mut self, node: Node) {
        self.running.remove(node);
        let lan = self.cluster.lan();
        for other in &self.running {
            lan.cut_direction(0, self.host(node), self.host(other));
            lan.cut_direction(0, self.host(other), self.host(node));
        }
    }

    /// Takes note of the nodes that were fenced or have reset themselves.
    fn notice_lost_nodes(&mut self) -> Result<()> {
        for node in self.booted.clone() {
            let is_alive = self.cluster.lan().host(self.host(node)).map(testkit::host::Host::is_alive);
            match is_alive {
                Ok(true) => {}
                Ok(false) => self.power_off(node, "reset")?,
                Err(_) => self.power_off(node, "down")?,
            }
        }
        Ok(())
    }

    /// Returns whether a condition came true in time.
    fn wait_until(&mut self, seconds: u32, mut holds: impl FnMut(&Self) -> bool) -> Result<bool> {
        let deadline = Instant::now() + Duration::from_secs(seconds.into());
        while Instant::now() < deadline {
            sleep(Duration::from_millis(500));
            self.notice_lost_nodes()?;
            if holds(self) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn query_status(&self) -> Option<Status> {
        Status::parse(&self.shell(self.console(), "timeout 10 crm_mon --output-as=xml").ok()?)
    }

    /// Returns the status if the DC is idle and knows which nodes run. A remote node may run without a connection.
    fn idle_status(&self) -> Option<Status> {
        let status = self.query_status()?;
        let is_known = |node: Node| match (self.running.contains(node), status.online.contains(node)) {
            (true, false) => node == REMOTE,
            (is_running, is_online) => is_running == is_online,
        };
        if !self.scenario.nodes().into_iter().all(is_known) || !status.online.contains(&status.dc) {
            return None;
        }

        let state = self.shell(&status.dc, &format!("timeout 5 crmadmin --status {} 2>&1", status.dc)).ok()?;
        state.contains("S_IDLE").then_some(status)
    }

    /// Returns the number of events that show work, or `None` while an action is under way.
    fn activity(&self) -> Option<usize> {
        let timeline = self.timeline().ok()?;
        let mut open = Vec::new();
        let mut count = 0;
        for event in events(&timeline) {
            match event.text.split(' ').collect::<Vec<_>>()[..] {
                ["monitor" | "found", ..] => continue,
                ["call", resource, _] => open.push((event.node, resource)),
                ["done", resource, ..] => open.retain(|call| *call != (event.node, resource)),
                ["down" | "reset" | "fenced"] => open.retain(|(node, _)| !node.starts_with(event.node)),
                _ => {}
            }
            count += 1;
        }
        open.is_empty().then_some(count)
    }

    /// Waits until the DC is idle before and after a quiet time, and returns whether that happened.
    fn settle(&mut self) -> Result<bool> {
        let mut settled = None;
        let mut before = None;
        let is_settled = self.wait_until(TIMEOUT, |run| {
            // The tools are expensive, so the timeline is asked first.
            let activity = run.activity();
            if std::mem::replace(&mut before, activity) != activity || activity.is_none() {
                return false;
            }
            if run.running.iter().all(|node| *node == REMOTE) {
                return true;
            }
            if run.idle_status().is_none() {
                sleep(Duration::from_secs(1));
                return false;
            }

            sleep(QUIET);
            settled = run.idle_status();
            settled.is_some() && run.activity() == activity
        })?;

        if let Some(status) = settled {
            self.update_status(status)?;
        }
        Ok(is_settled)
    }

    /// Stores a status, and reports its new failures.
    fn update_status(&mut self, mut status: Status) -> Result<()> {
        for failure in status.failures.difference(&self.status.failures) {
            self.report("-", &format!("failure {failure}"))?;
        }
        status.failures.append(&mut self.status.failures);
        self.status = status;
        Ok(())
    }

    /// Copies each node's logs and scheduler inputs, which are deleted with its host.
    fn save_disks(&self) {
        for node in self.scenario.nodes() {
            let disk = self.cluster.lan().disk(self.host(node), "/var");
            // Only people read the copies.
            let _ignored = Command::new("cp").arg("-r").arg(disk).arg(self.directory.join(node)).output();
        }
    }
}
