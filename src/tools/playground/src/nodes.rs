//! The playground's virtual hosts: the cluster's nodes, and a client that also has the fence device.
//!
//! This runs in the server's sandbox, so the absolute paths here are not this machine's.

use super::{
    page,
    setup::{NETWORK, Setup},
};
use core_cib_model::status::names::{JOIN, NODE_STATE};
use std::{
    fmt::Write,
    fs, io,
    net::SocketAddr,
    path::Path,
    process::Command,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};
use virtual_hosts::{
    cluster::power::PowerSwitch,
    host::{Host, Outcome},
    lan::{self, Disk, Lan},
    network_conditions::PathConditions,
    waiting::{poll, tail},
};
use xtask::{
    Result,
    install::{Content, Item, install_item},
    run,
};

/// The whole environment on the nodes. The user's could point tools at a real cluster (`CIB_server`) or a proxy.
pub(super) const ENVIRONMENT: [(&str, &str); 4] =
    [("PATH", "/usr/sbin:/usr/bin:/sbin:/bin"), ("HOME", "/root"), ("SHELL", "/bin/bash"), ("LANG", "C.UTF-8")];

/// The directory with the scripts, the settings and the nodes' disks.
const HOME: &str = "/playground";

const SCRIPTS: [(&str, &str); 4] = [
    ("agent", include_str!("files/agent")),
    ("alert", include_str!("files/alert")),
    ("boot", include_str!("files/boot")),
    ("fence", include_str!("files/fence")),
];

/// The port of the first node's page. The others follow it.
const FIRST_PORT: u16 = 9671;

/// Timeouts in seconds: of a tool, and for the cluster to form or a node to shut down.
const TOOL_TIMEOUT: u32 = 60;
const CLUSTER_TIMEOUT: u32 = 240;

const SHUT_DOWN: &str =
    "pkill -x pacemakerd; while pgrep -x -r R,S,D pacemakerd; do sleep 0.2; done; corosync-cfgtool -H --force || true";

pub(super) struct Nodes {
    /// The names of all hosts. The client is the last one.
    names: Vec<String>,
    pages: Vec<SocketAddr>,
    power: PowerSwitch,
    lan: Arc<Mutex<Lan>>,
}

impl Nodes {
    /// Boots all hosts, and waits until every node has joined the cluster.
    pub(super) fn start(setup: Setup) -> Result<Nodes> {
        let nodes = Nodes::create(&setup).map_err(|error| format!("can't create the virtual hosts: {error}"))?;
        nodes.install_files(setup)?;
        (0..nodes.names.len()).try_for_each(|host| nodes.boot(host))?;

        let joined = format!("cibadmin --query --scope status | grep -c '<{NODE_STATE}.* {JOIN}=\"member\"'");
        let has_formed =
            || nodes.run(0, TOOL_TIMEOUT, &joined).is_ok_and(|count| count.trim().parse() == Ok(nodes.size()));
        if poll(Duration::from_secs(CLUSTER_TIMEOUT.into()), || has_formed().then_some(())).is_none() {
            let logs = ["/var/log/corosync/corosync.log", "/var/log/pacemaker/pacemaker.log"]
                .map(|log| tail(&fs::read_to_string(nodes.lan().disk(0, log)).unwrap_or_default(), 10));
            return Err(format!("the cluster did not form within {CLUSTER_TIMEOUT} s:\n{}", logs.concat()));
        }
        Ok(nodes)
    }

    fn create(setup: &Setup) -> io::Result<Nodes> {
        let mut names: Vec<String> = setup.nodes.iter().map(|node| node.name.clone()).collect();
        let size = names.len();
        let mut client = "client".to_owned();
        while names.iter().any(|name| name.eq_ignore_ascii_case(&client)) {
            client.push('0');
        }
        names.push(client);

        let lan = Lan::start(names.len(), 1, 0, &Path::new(HOME).join("disks"))?;
        let mut pages = Vec::new();
        for (host, port) in (0..size).zip(FIRST_PORT..) {
            NETWORK.install(lan.host(host)?, &setup.corosync_conf())?;
            lan.host(host)?.write("/var/lib/pacemaker/cib/cib.xml", &setup.cib)?;
            pages.push(page::forward(port, lan.disk(host, "page"))?);
        }

        let lan = Arc::new(Mutex::new(lan));
        PowerSwitch::install_agent(Path::new(HOME))?;
        Ok(Nodes { names, pages, power: PowerSwitch::start(&lan, size, size)?, lan })
    }

    /// Writes the files that all hosts share, and replaces the agents for a rehearsal.
    fn install_files(&self, setup: Setup) -> Result<()> {
        let write =
            |path: &str, text, mode| install_item(&Item::new(Path::new(HOME).join(path), Content::Text(text), mode));
        SCRIPTS.into_iter().try_for_each(|(name, script)| write(name, script.to_owned(), 0o755))?;

        let mut hosts = "127.0.0.1 localhost\n".to_owned();
        for (host, name) in self.names.iter().enumerate() {
            let _ignored = writeln!(hosts, "{} {name}", lan::address(host, 0)); // a `String` accepts all
        }
        write("/etc/hosts", hosts, 0o644)?;
        write("nodes", self.names[..self.size()].join("\n") + "\n", 0o644)?;
        write("switch", format!("ip={}\nipport={}\n", self.power.address.ip(), self.power.address.port()), 0o644)?;

        if let Some(stubs) = setup.stubs {
            run::output(Command::new("sh").args(["-ec", include_str!("files/stubs.sh"), "sh"]).args(stubs))?;
        }
        Ok(())
    }

    /// Starts the daemons on a host that has just got its power.
    fn boot(&self, host: usize) -> Result<()> {
        let role = if host < self.size() { "node" } else { "client" };
        let disk = self.lan().disk(host, "");
        self.run(host, CLUSTER_TIMEOUT, &format!("{HOME}/boot {role} {} {}", self.names[host], disk.display()))
            .map(drop)
    }

    /// Returns the number of the cluster's nodes.
    fn size(&self) -> usize {
        self.pages.len()
    }

    /// Locks the network. Fencing waits until the lock is released.
    pub(super) fn lan(&self) -> MutexGuard<'_, Lan> {
        self.lan.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn has_power(&self, host: usize) -> bool {
        self.lan().host(host).is_ok_and(Host::is_alive)
    }

    fn find_host(&self, name: &str) -> Result<usize> {
        find(&self.names, name)
    }

    fn find_node(&self, name: &str) -> Result<usize> {
        find(&self.names[..self.size()], name)
    }

    fn command(&self, host: usize, program: &str) -> Result<Command> {
        match self.lan().host(host) {
            Ok(running) if running.is_alive() => Ok(running.command(program)),
            _ => Err(format!("{0} is off; boot it with: on {0}", self.names[host])),
        }
    }

    /// Runs a script on a host, and returns its output.
    fn run(&self, host: usize, seconds: u32, script: &str) -> Result<String> {
        let mut command = self.command(host, "timeout")?;
        command.args(["--verbose", "-k", "2", &seconds.to_string(), "sh", "-c", script]);
        let outcome = Outcome::of(&command.output().map_err(|error| format!("nsenter: {error}"))?);
        if outcome.success() {
            return Ok(outcome.stdout);
        }
        Err(format!("{}: {} ({})", self.names[host], outcome.stderr.trim(), outcome.status))
    }

    /// Returns the words that, put before a command, run it on a host.
    pub(super) fn entrance(&self, name: &str) -> Result<String> {
        let command = self.command(self.find_host(name)?, "env")?;
        let words = std::iter::once(command.get_program()).chain(command.get_args());
        Ok(words.map(|word| word.to_string_lossy()).collect::<Vec<_>>().join(" ") + " --chdir=/root")
    }

    pub(super) fn status(&self) -> Result<String> {
        let mut outcome = Err("all nodes are off".to_owned());
        for host in (0..self.size()).filter(|host| self.has_power(*host)) {
            outcome = outcome.or_else(|_| self.run(host, TOOL_TIMEOUT, "crm_mon --one-shot --inactive"));
        }
        outcome
    }

    /// Returns a table of the hosts.
    pub(super) fn describe(&self) -> String {
        let width = self.names.iter().map(String::len).max().unwrap_or_default();
        let row = |(host, name): (usize, &String)| {
            let power = if self.has_power(host) { "on" } else { "off" };
            let page = self.pages.get(host).map(|page| format!("http://{page}/")).unwrap_or_default();
            format!("{name:width$}  {:10}  {power:3}  {page}\n", lan::address(host, 0))
        };
        self.names.iter().enumerate().map(row).collect()
    }

    pub(super) fn power_on(&self, name: &str) -> Result<()> {
        let host = self.find_node(name)?;
        if self.has_power(host) {
            return Err(format!("{name} is already on"));
        }
        self.lan().power_on(host, Disk::Kept).map_err(|error| format!("{name} does not boot: {error}"))?;
        self.boot(host)
    }

    pub(super) fn power_off(&self, name: &str) -> Result<()> {
        self.find_node(name).map(|host| self.lan().power_off(host))
    }

    pub(super) fn shut_down(&self, name: &str) -> Result<()> {
        self.run(self.find_node(name)?, CLUSTER_TIMEOUT, SHUT_DOWN)?;
        self.power_off(name)
    }

    /// Sets both directions between a host and its `peers`, or all other hosts if none is named.
    pub(super) fn set_links(&self, name: &str, peers: &[&str], conditions: PathConditions) -> Result<()> {
        let host = self.find_host(name)?;
        let mut peers = peers.iter().map(|peer| self.find_host(peer)).collect::<Result<Vec<_>>>()?;
        if peers.contains(&host) {
            return Err(format!("{name} has no link to itself; name another peer"));
        }
        if peers.is_empty() {
            peers.extend((0..self.names.len()).filter(|peer| *peer != host));
        }

        let lan = self.lan();
        for peer in peers {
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
