//! The virtual hosts of a sandbox or a playground: the cluster's nodes, and a client that also has the fence device.
//!
//! This runs in a server with its own mounts, so the absolute paths here are not this machine's.

use crate::{Result, cuts::Cuts, saved_cib};
use std::{
    fmt::Write,
    fs, io,
    path::{Path, PathBuf},
    process::Command,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    thread,
    time::Duration,
};
use virtual_hosts::{
    cluster::{
        conf::NetworkSettings,
        power::{PowerSwitch, install_script},
    },
    host::{Host, Outcome},
    lan::{self, Disk, Lan},
    network_conditions::PathConditions,
    waiting::tail,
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

/// Stops both daemons. If Corosync lost its power before it has left the ring, the others would wait for the token.
const SHUT_DOWN: &str = "
    await_exit() { while pgrep -x -r R,S,D $1; do sleep 0.05; done; }
    pkill -x pacemakerd; await_exit pacemakerd
    pkill -x corosync; await_exit corosync";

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
    /// The nodes' names, which must be safe as words of a command.
    pub names: Vec<String>,
    /// The network that `corosync_conf` describes.
    pub network: NetworkSettings,
    /// The text of `corosync.conf`.
    pub corosync_conf: String,
    /// Whether the nodes run more than Corosync.
    pub has_pacemaker: bool,
}

/// Running hosts. Dropping them ends their processes, and removes their disks.
#[derive(Debug)]
pub struct Nodes {
    home: &'static Path,
    has_pacemaker: bool,
    /// The names of all hosts. The client is the last one.
    names: Vec<String>,
    /// What `describe` adds for each node.
    remarks: Vec<String>,
    cuts: Mutex<Cuts>,
    _power: PowerSwitch,
    lan: Arc<Mutex<Lan>>,
}

impl Nodes {
    /// Creates the hosts. No daemon runs yet.
    pub fn create(plan: Plan) -> Result<Nodes> {
        Nodes::create_hosts(plan).map_err(|error| format!("can't create the virtual hosts: {error}"))
    }

    fn create_hosts(plan: Plan) -> io::Result<Nodes> {
        let Plan { home, mut names, has_pacemaker, .. } = plan;
        let size = names.len();
        let mut client = "client".to_owned();
        while names.iter().any(|name| name.eq_ignore_ascii_case(&client)) {
            client.push('0');
        }
        names.push(client);

        let lan = Lan::start_confined(plan.roots, &plan.disks)?;
        for host in 0..size {
            plan.network.install(lan.host(host)?, &plan.corosync_conf)?;
        }
        let lan = Arc::new(Mutex::new(lan));
        let power = PowerSwitch::start(&lan, size, size)?;

        PowerSwitch::install_agent(home)?;
        install_script(home, "boot", include_str!("files/boot"))?;
        install_script(home, "fence", include_str!("files/fence"))?;
        fs::write(home.join("nodes"), names[..size].join("\n") + "\n")?;
        fs::write(home.join("switch"), format!("ip={}\nipport={}\n", power.address.ip(), power.address.port()))?;

        let mut hosts = "127.0.0.1 localhost\n".to_owned();
        for (host, name) in names.iter().enumerate() {
            let _ignored = writeln!(hosts, "{} {name}", lan::address(host, 0)); // a `String` accepts all
        }

        let remarks = vec![String::new(); size];
        let nodes = Nodes { home, has_pacemaker, names, remarks, cuts: Mutex::default(), _power: power, lan };
        for host in 0..=size {
            nodes.lan().host(host)?.write("/etc/hosts", &hosts)?;
        }
        Ok(nodes)
    }

    /// Starts the daemons with a CIB or an empty one, and waits until every node has joined the cluster.
    pub fn start(&self, cib: Option<&str>) -> Result<()> {
        self.boot_all(self.names.len(), "host")?;
        self.boot_all(self.size(), "corosync")?;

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
        self.boot_all(self.size(), "pacemaker")?;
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

    /// Runs a step of the boot script on the first `count` hosts at once.
    fn boot_all(&self, count: usize, step: &str) -> Result<()> {
        thread::scope(|scope| {
            let threads: Vec<_> = (0..count).map(|host| scope.spawn(move || self.boot(host, step))).collect();
            threads.into_iter().try_for_each(|thread| thread.join().expect("booting does not panic"))
        })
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

    /// Returns the number of the cluster's nodes.
    pub(crate) fn size(&self) -> usize {
        self.remarks.len()
    }

    /// Returns the names of the cluster's nodes.
    pub(crate) fn names(&self) -> &[String] {
        &self.names[..self.size()]
    }

    pub(crate) fn has_pacemaker(&self) -> bool {
        self.has_pacemaker
    }

    /// Locks the network. Fencing waits until the lock is released.
    pub fn lan(&self) -> MutexGuard<'_, Lan> {
        self.lan.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn cuts(&self) -> MutexGuard<'_, Cuts> {
        self.cuts.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn has_power(&self, host: usize) -> bool {
        self.lan().host(host).is_ok_and(Host::is_alive)
    }

    /// Returns the number of a node or of the client.
    pub fn find_host(&self, name: &str) -> Result<usize> {
        find(&self.names, name)
    }

    fn find_node(&self, name: &str) -> Result<usize> {
        find(self.names(), name)
    }

    /// Returns a command that runs on a host. Fails if that has no power.
    pub fn command(&self, host: usize, program: &str) -> Result<Command> {
        match self.lan().host(host) {
            Ok(running) if running.is_alive() => Ok(running.command(program)),
            _ => Err(format!("{0} is off; boot it with: on {0}", self.names[host])),
        }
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

        let mut outcome = Err("all nodes are off".to_owned());
        for host in (0..self.size()).filter(|host| self.has_power(*host)) {
            outcome = outcome.or_else(|_| self.run(host, TOOL_TIMEOUT, script));
        }
        outcome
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

    pub(crate) fn power_on(&self, name: &str) -> Result<()> {
        let host = self.find_node(name)?;
        if self.has_power(host) {
            return Err(format!("{name} is already on"));
        }
        self.lan().power_on(host, Disk::Kept).map_err(|error| format!("{name} does not boot: {error}"))?;

        self.boot(host, "host")?;
        self.boot(host, "corosync")?;
        if self.has_pacemaker { self.boot(host, "pacemaker") } else { Ok(()) }
    }

    /// Removes all network faults.
    pub(crate) fn heal(&self) {
        *self.cuts() = Cuts::default();
        self.lan().heal_all();
    }

    pub(crate) fn power_off(&self, name: &str) -> Result<()> {
        self.find_node(name).map(|host| self.lan().power_off(host))
    }

    pub(crate) fn shut_down(&self, name: &str) -> Result<()> {
        self.run(self.find_node(name)?, CLUSTER_TIMEOUT, SHUT_DOWN)?;
        self.power_off(name)
    }

    /// Sets both directions between a host and its `peers`, or all other hosts if none is named.
    pub(crate) fn set_links(&self, name: &str, peers: &[&str], conditions: PathConditions) -> Result<()> {
        let host = self.find_host(name)?;
        let mut peers = peers.iter().map(|peer| self.find_host(peer)).collect::<Result<Vec<_>>>()?;
        if peers.contains(&host) {
            return Err(format!("{name} has no link to itself; name another peer"));
        }
        if peers.is_empty() {
            peers.extend((0..self.names.len()).filter(|peer| *peer != host));
        }

        for peer in peers {
            self.cuts().set(host, peer, conditions.is_cut());
            let lan = self.lan();
            lan.set_path(0, host, peer, conditions);
            lan.set_path(0, peer, host, conditions);
        }
        Ok(())
    }
}

fn find(names: &[String], name: &str) -> Result<usize> {
    let found = names.iter().position(|known| known.eq_ignore_ascii_case(name));
    found.ok_or_else(|| format!("there is no node `{name}`; choose one of: {}", names.join(" ")))
}
