//! The virtual hosts of a sandbox or a playground: the cluster's members, its remote nodes, and a client that also has the
//! fence device and the quorum device.
//!
//! This runs in a server with its own mounts, so the absolute paths here are not this machine's.

use crate::{
    Result,
    links::Links,
    logs::{self, Journal},
    saved_cib,
};
use core_types::paths::REMOTE_KEY;
use nix::sys::signal::Signal;
use std::{
    fmt::Write,
    fs::{self, File},
    io::{self, Write as _},
    ops::Range,
    path::{Path, PathBuf},
    process::Command,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};
use virtual_hosts::{
    cluster::{
        conf::NetworkSettings,
        power::{PowerSwitch, install_script},
    },
    host::{Host, Outcome},
    lan::{self, Disk, Lan},
    parallel,
    processes::Process,
    waiting::{poll, tail},
};

pub(crate) const SYSTEM_PATH: &str = "/usr/sbin:/usr/bin:/sbin:/bin";

/// The whole environment of the daemons. The user's could point tools at a real cluster (`CIB_server`) or a proxy.
pub const ENVIRONMENT: [(&str, &str); 4] =
    [("PATH", SYSTEM_PATH), ("HOME", "/root"), ("SHELL", "/bin/bash"), ("LANG", "C.UTF-8")];

/// The default timeout for the cluster to form, or to become idle.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(240);

/// Timeouts in seconds: of a tool, and for a node to boot or shut down.
pub(crate) const TOOL_TIMEOUT: u32 = 60;
const CLUSTER_TIMEOUT: u32 = 240;

/// The time that programs have to exit when their node shuts down.
const GRACE: Duration = Duration::from_secs(10);

/// The first CIB of a cluster that is configured later. Its nodes start together, so none needs to wait for an existing DC.
const EMPTY_CIB: &str = include_str!("files/empty.xml");

/// What to start.
#[derive(Debug)]
pub struct Plan {
    /// The directory for the scripts. An executable `boot.local` there runs on each node before Pacemaker.
    pub home: &'static Path,
    /// The directory for the hosts' disks.
    pub disks: PathBuf,
    /// The root directory of each node, and then the client's. Each has `home` and `disks` at the same paths.
    pub roots: Vec<PathBuf>,
    /// The members' names, which must be safe as words of a command.
    pub names: Vec<String>,
    /// The network that `corosync_conf` describes.
    pub network: NetworkSettings,
    /// The text of `corosync.conf`.
    pub corosync_conf: String,
    /// Whether the nodes run more than Corosync.
    pub has_pacemaker: bool,
    /// The number of remote nodes, whose roots follow those of the members.
    pub remotes: usize,
    /// Whether the client runs a quorum device, which `corosync_conf` names.
    pub has_quorum_device: bool,
}

/// Running hosts. Dropping them ends their processes, and removes their disks.
#[derive(Debug)]
pub struct Nodes {
    home: &'static Path,
    has_pacemaker: bool,
    has_quorum_device: bool,
    /// The names of all hosts: the members, the remote nodes, and the client.
    names: Vec<String>,
    /// What `describe` adds for each member.
    remarks: Vec<String>,
    links: Mutex<Links>,
    journal: Journal,
    /// A file that gets the line `cut nNUMBER` when a node has lost its power.
    power_report: Mutex<Option<File>>,
    power: PowerSwitch,
    lan: Arc<Mutex<Lan>>,
}

/// Returns the name of a remote node.
pub(crate) fn remote_name(number: usize) -> String {
    format!("r{}", number + 1)
}

impl Nodes {
    /// Creates the hosts. No daemon runs yet.
    pub fn create(plan: Plan) -> Result<Nodes> {
        Nodes::create_hosts(plan).map_err(|error| format!("can't create the virtual hosts: {error}"))
    }

    fn create_hosts(plan: Plan) -> io::Result<Nodes> {
        let Plan { home, mut names, has_pacemaker, has_quorum_device, .. } = plan;
        let size = names.len();
        names.extend((0..plan.remotes).map(remote_name));
        let outlets = names.len();
        let mut client = "client".to_owned();
        while names.iter().any(|name| name.eq_ignore_ascii_case(&client)) {
            client.push('0');
        }
        names.push(client);

        let lan = Lan::start_confined(plan.roots, plan.network.links, &plan.disks)?;
        for host in 0..size {
            plan.network.install(lan.host(host)?, &plan.corosync_conf)?;
        }
        if plan.remotes > 0 {
            let key = sys_os::uuid()?;
            (0..outlets).try_for_each(|host| lan.host(host)?.write(REMOTE_KEY, &key))?;
        }
        let lan = Arc::new(Mutex::new(lan));
        let power = PowerSwitch::start(&lan, outlets, outlets)?;

        PowerSwitch::install_agent(home)?;
        install_script(home, "boot", include_str!("files/boot"))?;
        install_script(home, "fence", include_str!("files/fence"))?;
        fs::write(home.join("nodes"), names[..outlets].join("\n") + "\n")?;
        fs::write(home.join("switch"), format!("ip={}\nipport={}\n", power.address.ip(), power.address.port()))?;

        let mut hosts = "127.0.0.1 localhost\n".to_owned();
        for (host, name) in names.iter().enumerate() {
            let _ignored = writeln!(hosts, "{} {name}", lan::address(host, 0)); // a `String` accepts all
        }

        let nodes = Nodes {
            home,
            has_pacemaker,
            has_quorum_device,
            names,
            remarks: vec![String::new(); size],
            links: Mutex::new(Links::new(plan.network.links)),
            journal: Journal::create(&plan.disks.join("faults.log"))?,
            power_report: Mutex::default(),
            power,
            lan,
        };
        for host in 0..=outlets {
            nodes.lan().host(host)?.write("/etc/hosts", &hosts)?;
        }
        Ok(nodes)
    }

    /// Starts the daemons with a CIB or an empty one, and waits until every member has joined the cluster.
    pub fn start(&self, cib: Option<&str>) -> Result<()> {
        self.prepare_hosts()?;
        self.start_daemons(cib)
    }

    /// Makes new hosts ready for programs.
    pub(crate) fn prepare_hosts(&self) -> Result<()> {
        self.boot_all(0..self.names.len(), "host")
    }

    /// Cuts the power of all nodes, calls `change`, and boots them without their daemons.
    pub(crate) fn power_cycle(&self, change: impl FnOnce() -> io::Result<()>) -> Result<()> {
        self.all().for_each(|node| self.lan().power_off(node));
        self.heal();
        change().map_err(|error| format!("can't restore the nodes' files: {error}"))?;

        self.lan().power_on_all(self.all(), Disk::Kept).map_err(|error| format!("the nodes do not boot: {error}"))?;
        self.boot_all(self.all(), "host")
    }

    /// Does the second half of [`Nodes::start`].
    pub(crate) fn start_daemons(&self, cib: Option<&str>) -> Result<()> {
        let members = 0..self.size();
        self.boot_all(members.clone(), "corosync")?;
        if self.has_quorum_device {
            // It would refuse the nodes until it has noticed the end of their former connections.
            self.terminate(self.client(), GRACE, |process| process.is_named("corosync-qnetd"))?;
            self.boot(self.client(), "qnetd")?;
            self.boot_all(members.clone(), "qdevice")?;
        }

        // The first DC would fence a node that is not in the ring yet.
        self.await_rings(TIMEOUT).map_err(|reason| self.with_logs(&reason))?;
        if !self.has_pacemaker {
            return Ok(());
        }

        let first = match cib {
            Some(cib) => cib.to_owned(),
            None => EMPTY_CIB.replace("@schema@", saved_cib::installed_schemas()?.last().map_or("", String::as_str)),
        };
        for host in 0..self.size() {
            let path = self.lan().disk(host, "/var/lib/pacemaker/cib/cib.xml");
            fs::write(&path, &first).map_err(|error| format!("{}: {error}", path.display()))?;
        }
        self.boot_all(self.remotes(), "remote")?;
        self.boot_all(members, "pacemaker")?;
        self.await_joins(TIMEOUT).map_err(|reason| self.with_logs(&reason))?;

        // A node that boots later must look for the DC as long as a real one does.
        if cib.is_none() {
            self.run(0, TOOL_TIMEOUT, "cibadmin --delete --xml-text '<cluster_property_set id=\"first-start\"/>'")?;
        }
        Ok(())
    }

    /// Adds the ends of the first node's logs to the reason why the cluster has not formed.
    fn with_logs(&self, reason: &str) -> String {
        let logs = ["/var/log/corosync/corosync.log", "/var/log/pacemaker/pacemaker.log"]
            .map(|log| tail(&fs::read_to_string(self.lan().disk(0, log)).unwrap_or_default(), 10));
        format!("the cluster did not form: {reason}\n{}", logs.concat())
    }

    /// Runs a step of the boot script on several hosts at once.
    fn boot_all(&self, hosts: Range<usize>, step: &str) -> Result<()> {
        parallel::try_map(hosts, |host| self.boot(host, step)).map(drop)
    }

    fn boot(&self, host: usize, step: &str) -> Result<()> {
        let disk = self.lan().disk(host, "");
        let mut command = self.command(host, "timeout")?;
        command.arg(CLUSTER_TIMEOUT.to_string()).arg(self.home.join("boot")).args([step, &self.names[host]]).arg(disk);
        self.output(host, command).map(drop)
    }

    /// Merges a `configuration` element into the CIB.
    pub(crate) fn merge_configuration(&self, xml: &str) -> Result<()> {
        let file = self.home.join("change.xml");
        fs::write(&file, xml).map_err(|error| format!("{}: {error}", file.display()))?;

        // With -V, a refusal names the invalid element.
        let script = format!("cibadmin -V --modify --scope configuration --xml-file {}", file.display());
        self.run(0, TOOL_TIMEOUT, &script).map(drop)
    }

    /// Returns the number of the cluster's members.
    pub(crate) fn size(&self) -> usize {
        self.remarks.len()
    }

    /// Returns the numbers of the remote nodes.
    pub(crate) fn remotes(&self) -> Range<usize> {
        self.size()..self.client()
    }

    /// Returns the numbers of the members and the remote nodes.
    pub(crate) fn all(&self) -> Range<usize> {
        0..self.client()
    }

    pub(crate) fn client(&self) -> usize {
        self.names.len() - 1
    }

    /// Returns the names of all hosts.
    pub(crate) fn names(&self) -> &[String] {
        &self.names
    }

    pub(crate) fn has_pacemaker(&self) -> bool {
        self.has_pacemaker
    }

    /// Locks the network. Fencing waits until the lock is released.
    pub fn lan(&self) -> MutexGuard<'_, Lan> {
        self.lan.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Locks the faults of the network. Lock them before the network itself.
    pub(crate) fn links(&self) -> MutexGuard<'_, Links> {
        self.links.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn journal(&self) -> &Journal {
        &self.journal
    }

    /// Returns the logs of these hosts, with all faults and fencings among them, in the order of time.
    pub(crate) fn logs(&self, hosts: &[usize]) -> String {
        let disks = hosts.iter().map(|host| (self.names[*host].as_str(), self.lan().disk(*host, "")));
        let name =
            |outlet: &str| self.all().find(|node| lan::host_name(*node) == outlet).map_or("", |at| &self.names[at]);
        let fencings =
            self.power.power_cuts().into_iter().map(|cut| (cut.at, format!("{} is fenced", name(&cut.host))));
        logs::merge(disks, &self.journal, fencings)
    }

    /// Writes the line `cut nNUMBER` to a file whenever a node has lost its power, before its fencing counts as done.
    pub(crate) fn report_power_cuts(&self, file: File) -> io::Result<()> {
        self.power.report_to(file.try_clone()?);
        *self.power_report.lock().unwrap_or_else(PoisonError::into_inner) = Some(file);
        Ok(())
    }

    pub(crate) fn has_power(&self, host: usize) -> bool {
        self.lan().host(host).is_ok_and(Host::is_alive)
    }

    /// Returns the number of a node or of the client.
    pub fn find_host(&self, name: &str) -> Result<usize> {
        find(&self.names, name)
    }

    /// Returns the number of a member or a remote node.
    pub(crate) fn find_node(&self, name: &str) -> Result<usize> {
        find(&self.names[self.all()], name)
    }

    /// Returns a command that runs on a host. Fails if that has no power.
    pub fn command(&self, host: usize, program: &str) -> Result<Command> {
        self.host(host).map(|running| running.command(program))
    }

    /// Returns a host that has power.
    fn host(&self, host: usize) -> Result<Host> {
        match self.lan().host(host) {
            Ok(running) if running.is_alive() => Ok(running.view()),
            _ => Err(format!("{0} is off; boot it with: on {0}", self.names[host])),
        }
    }

    pub(crate) fn processes(&self, host: usize) -> Result<Vec<Process>> {
        self.host(host)?.processes().map_err(|error| format!("the processes of {}: {error}", self.names[host]))
    }

    /// Runs a script on a host, and returns its output.
    pub(crate) fn run(&self, host: usize, seconds: u32, script: &str) -> Result<String> {
        let mut command = self.command(host, "timeout")?;
        command.args(["--verbose", "-k", "2", &seconds.to_string(), "sh", "-c", script]);
        self.output(host, command)
    }

    fn output(&self, host: usize, mut command: Command) -> Result<String> {
        let outcome = Outcome::of(&command.output().map_err(|error| format!("nsenter: {error}"))?);
        if outcome.success() {
            return Ok(outcome.stdout);
        }
        Err(format!("{}: {} ({})", self.names[host], outcome.stderr.trim(), outcome.status))
    }

    pub(crate) fn status(&self) -> Result<String> {
        // Without quorum, corosync-quorumtool exits with 2.
        let script =
            if self.has_pacemaker { "crm_mon --one-shot --inactive" } else { "corosync-quorumtool -s || [ $? = 2 ]" };

        self.ask(script)
    }

    /// Runs a script on one member after another until it succeeds, and returns its output. Leaves out those that are paused.
    pub(crate) fn ask(&self, script: &str) -> Result<String> {
        let mut outcome = Err("all nodes are off or paused".to_owned());
        for host in (0..self.size()).filter(|host| self.is_awake(*host)) {
            outcome = outcome.or_else(|_| self.run(host, TOOL_TIMEOUT, script));
        }
        outcome
    }

    /// Returns whether a node has power, and the daemon that keeps it in the cluster is not paused.
    pub(crate) fn is_awake(&self, node: usize) -> bool {
        let daemon = if node < self.size() { "corosync" } else { "pacemaker-remoted" };
        let is_paused = |process: &Process| process.is_named(daemon) && process.is_stopped();
        self.processes(node).is_ok_and(|processes| !processes.iter().any(is_paused))
    }

    /// Sets the text that ends a node's line in the table of hosts.
    pub fn set_remark(&mut self, node: usize, text: String) {
        self.remarks[node] = text;
    }

    /// Returns a table of the hosts.
    pub(crate) fn describe(&self) -> String {
        let width = self.names.iter().map(String::len).max().unwrap_or_default();
        let row = |(host, name): (usize, &String)| {
            let power = if self.has_power(host) { "on" } else { "off" };
            let remark = self.remarks.get(host).map_or("", String::as_str);
            format!("{name:width$}  {:10}  {power:3}  {remark}", lan::address(host, 0)).trim_end().to_owned() + "\n"
        };
        self.names.iter().enumerate().map(row).collect()
    }

    pub(crate) fn power_on(&self, node: usize) -> Result<()> {
        let name = &self.names[node];
        if self.has_power(node) {
            return Err(format!("{name} is already on"));
        }
        self.lan().power_on(node, Disk::Kept).map_err(|error| format!("{name} does not boot: {error}"))?;
        self.boot(node, "host")?;

        if self.remotes().contains(&node) {
            self.boot(node, "remote")?;

            // The cluster has given up on the connection. If no member runs, the next one connects by itself.
            let _ignored = self.ask(&format!("crm_resource --cleanup --resource {name}"));
            return Ok(());
        }

        self.boot(node, "corosync")?;
        if self.has_quorum_device {
            self.boot(node, "qdevice-later")?;
        }
        if self.has_pacemaker { self.boot(node, "pacemaker") } else { Ok(()) }
    }

    /// Removes all network faults.
    pub(crate) fn heal(&self) {
        self.links().heal(&self.lan());
    }

    pub(crate) fn power_off(&self, node: usize) {
        self.lan().power_off(node);
        if let Some(file) = &mut *self.power_report.lock().unwrap_or_else(PoisonError::into_inner) {
            let _ignored = file.write_all(format!("cut {}\n", lan::host_name(node)).as_bytes()); // its reader then fails
        }
    }

    /// Ends a node's programs in the order of an init system, and then cuts its power.
    pub(crate) fn shut_down(&self, node: usize) -> Result<()> {
        let timeout = Duration::from_secs(CLUSTER_TIMEOUT.into());
        let end_daemons = |names: &[&str]| {
            let has_ended = self.terminate(node, timeout, |process| names.iter().any(|name| process.is_named(name)))?;
            if has_ended {
                return Ok(());
            }
            Err(format!("{} on {} has not exited after {CLUSTER_TIMEOUT} s; see `logs`", names[0], self.names[node]))
        };

        self.resume(node)?;
        end_daemons(&["pacemakerd", "pacemaker-remoted"])?;
        self.terminate(node, GRACE, |process| !process.is_named("corosync"))?;

        // If Corosync lost its power before it has left the ring, the others would wait for the token.
        end_daemons(&["corosync"])?;
        self.power_off(node);
        Ok(())
    }

    /// Sends SIGTERM to some of a host's processes. Returns whether they have exited in time.
    fn terminate(&self, host: usize, timeout: Duration, is_chosen: impl Fn(&Process) -> bool) -> Result<bool> {
        let mut chosen = self.processes(host)?;
        chosen.retain(is_chosen);
        chosen.iter().for_each(|process| process.signal(Signal::SIGTERM));
        Ok(poll(timeout, || (!chosen.iter().any(Process::is_alive)).then_some(())).is_some())
    }

    /// Stops all processes of a node, or those of one program. The names of Pacemaker's daemons need no prefix.
    pub(crate) fn pause(&self, node: usize, program: Option<&str>) -> Result<()> {
        let is_chosen = |process: &Process| {
            program.is_none_or(|name| process.is_named(name) || process.is_named(&format!("pacemaker-{name}")))
        };

        // A process may fork before it gets the signal.
        let stop_all = || {
            let mut chosen = self.processes(node)?;
            chosen.retain(is_chosen);
            if let (Some(name), true) = (program, chosen.is_empty()) {
                return Err(format!(
                    "{} runs no `{name}`; name a program such as corosync or controld",
                    self.names[node]
                ));
            }
            chosen.retain(|process| !process.is_stopped());
            chosen.iter().for_each(|process| process.signal(Signal::SIGSTOP));
            Ok(chosen.is_empty().then_some(()))
        };

        // One that a debugger holds, or whose child was stopped in vfork(2), never looks stopped.
        poll(Duration::from_secs(1), || stop_all().transpose()).unwrap_or(Ok(()))
    }

    pub(crate) fn resume(&self, node: usize) -> Result<()> {
        self.host(node)?.resume().map_err(|error| format!("the processes of {}: {error}", self.names[node]))
    }
}

fn find(names: &[String], name: &str) -> Result<usize> {
    let found = names.iter().position(|known| known.eq_ignore_ascii_case(name));
    found.ok_or_else(|| format!("there is no node `{name}`; choose one of: {}", names.join(" ")))
}
