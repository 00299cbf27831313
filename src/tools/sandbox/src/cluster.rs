//! A sandbox's cluster: its nodes, with their files and configuration. It can return to its state after the start.
//!
//! Call [`Cluster::create`], [`Cluster::set_up`] and [`Cluster::start`], and then [`Cluster::execute`] for each order.

use crate::{
    Result,
    file_system::{DISKS, HOME},
    jobs::Running,
    launcher::NAMESPACE_ADVICE,
    logs::{self, SYSLOG},
    nodes::{Nodes, Plan, TIMEOUT},
    options::OWN_ORDERS,
    orders,
    protocol::Job,
    stores::Stores,
};
use core_types::paths;
use core_xml::{Document, Form};
use std::{
    fs::{self, File, Permissions},
    io,
    os::unix::fs::{PermissionsExt, symlink},
    path::{Path, PathBuf},
    process::Command,
    sync::{Mutex, PoisonError},
};
use virtual_hosts::{lan, parallel, waiting::tail};

/// The directories on a node's disk that `reset` restores. Logs, traces, core files and the scheduler's inputs stay.
const RESTORED: [&str; 4] = ["/etc/corosync", "/etc/pacemaker", paths::CIB, paths::SECRETS];

/// The output of `--setup`, on each node's disk.
const SETUP_LOG: &str = "/var/log/cluster/setup.log";

/// How often `repair` boots nodes. One that comes back before its fencing loses its power again.
const REPAIR_ROUNDS: usize = 5;

/// All that a cluster is made of.
#[derive(Debug)]
pub(crate) struct Recipe {
    pub(crate) plan: Plan,
    pub(crate) stores: Stores,
    /// The valid CIB, if the nodes run Pacemaker.
    pub(crate) cib: Option<Document>,
    /// What to run on each node before its daemons.
    pub(crate) setup: Option<Job>,
}

#[derive(Debug)]
pub(crate) struct Cluster {
    pub(crate) nodes: Nodes,
    stores: Stores,
    /// The `configuration` element of the CIB.
    configuration: Option<String>,
    setup: Option<Job>,
    /// Held while the nodes' files are replaced.
    resetting: Mutex<()>,
}

impl Cluster {
    /// Creates the hosts. No daemon runs yet.
    pub(crate) fn create(Recipe { plan, stores, cib, setup }: Recipe) -> Result<Cluster> {
        let nodes = Nodes::create(plan).map_err(explain_refusal)?;
        let configuration =
            cib.and_then(|cib| Some(cib.text(cib.child(cib.root(), Some("configuration"))?, Form::Formatted)));

        let cluster = Cluster { nodes, stores, configuration, setup, resetting: Mutex::default() };
        cluster.start_logging().map_err(|error| format!("can't start the nodes' syslog: {error}"))?;
        cluster.nodes.prepare_hosts()?;
        Ok(cluster)
    }

    fn start_logging(&self) -> io::Result<()> {
        let sockets = Path::new(HOME).join("syslog");
        fs::create_dir(&sockets)?;
        fs::set_permissions(&sockets, Permissions::from_mode(0o755))?;

        for (host, root) in self.stores.roots().iter().enumerate() {
            let name = &self.nodes.names()[host];
            logs::serve_syslog(&sockets.join(name), &self.nodes.lan().disk(host, SYSLOG))?;
            symlink(sockets.join(name), root.join("dev/log"))?;

            // The disks are numbered.
            if host >= self.nodes.size() {
                symlink(lan::host_name(host), Path::new(DISKS).join(name))?;
            }
        }
        Ok(())
    }

    /// Runs the user's script on one node after another, and saves their files.
    pub(crate) fn set_up(&self) -> Result<()> {
        if let Some(job) = &self.setup {
            self.nodes.all().try_for_each(|node| self.run_setup(job, node))?;
        }
        let saved = parallel::try_map(self.nodes.all(), |node| Stores::save(node, &self.disk(node), &restored()));
        saved.map(drop).map_err(|error| format!("can't save the nodes' files: {error}"))
    }

    fn run_setup(&self, job: &Job, node: usize) -> Result<()> {
        let host = self.nodes.names()[node].clone();
        let path = self.nodes.lan().disk(node, SETUP_LOG);
        let open = || {
            let log = File::create(&path)?;
            Ok([File::open("/dev/null")?, log.try_clone()?, log].map(Into::into))
        };
        let streams = open().map_err(|error: io::Error| format!("{}: {error}", path.display()))?;

        let job = Job { host, ..job.clone() };
        match Running::start(&self.nodes, &job, streams, &[])?.wait()? {
            0 => Ok(()),
            status => {
                let output = tail(&String::from_utf8_lossy(&fs::read(&path).unwrap_or_default()), 20);
                Err(format!("--setup has exited with {status} on {}:\n{output}", job.host))
            }
        }
    }

    fn disk(&self, node: usize) -> PathBuf {
        self.nodes.lan().disk(node, "")
    }

    /// Starts the daemons, and waits until they have acted on the configuration. Fails if that costs a node.
    pub(crate) fn start(&self) -> Result<()> {
        self.launch()?;
        if !self.nodes.has_pacemaker() {
            return Ok(());
        }

        let settled = self.nodes.await_idle(TIMEOUT);
        let lost = self.nodes.all().filter(|node| !self.nodes.has_power(*node));
        let lost: Vec<&str> = lost.map(|node| self.nodes.names()[node].as_str()).collect();
        let reason = match settled {
            _ if !lost.is_empty() => format!("the cluster has fenced {} while it started", lost.join(" ")),
            Err(reason) => reason,
            Ok(()) => return Ok(()),
        };

        let logs = self.nodes.logs(&Vec::from_iter(self.nodes.all()));
        let is_cause =
            |line: &&str| ["will be fenced", "Unexpected result", "error: "].iter().any(|text| line.contains(text));
        let causes: Vec<&str> = logs.lines().filter(is_cause).collect();
        Err(format!("{reason}:\n{}", tail(&causes.join("\n"), 8)))
    }

    /// Starts the daemons, and gives them the configuration.
    pub(crate) fn launch(&self) -> Result<()> {
        self.nodes.start_daemons(None)?;
        self.nodes.await_quorum()?;
        let Some(text) = &self.configuration else { return Ok(()) };
        self.nodes.merge_configuration(text).map_err(|reason| format!("the cluster has refused --cib: {reason}"))
    }

    /// Boots all nodes with their saved files, and without faults. No daemon runs yet.
    pub(crate) fn rewind(&self) -> Result<()> {
        let restore = |node| self.stores.restore(node, &self.disk(node), &restored());
        self.nodes.power_cycle(|| parallel::try_map(self.nodes.all(), restore).map(drop))
    }

    /// Carries out an order other than `run`. Returns what to tell the user.
    pub(crate) fn execute(&self, words: &[&str]) -> Result<String> {
        let nodes = &self.nodes;
        let resize =
            |name: &str, outcome: io::Result<()>| outcome.map_err(|error| format!("the disk of {name}: {error}"));

        match *words {
            ["help"] => Ok(format!("{}\n{OWN_ORDERS}", orders::HELP)),
            ["fill", node] => orders::record(nodes, words, || {
                resize(node, Stores::fill(nodes.find_node(node)?)).map(|()| format!("the disk of {node} is full"))
            }),
            ["free", node] => orders::record(nodes, words, || {
                resize(node, self.stores.free(nodes.find_node(node)?)).map(|()| format!("the disk of {node} has space"))
            }),
            ["repair"] => {
                orders::record(nodes, words, || self.repair().map(|()| "the cluster has no faults".to_owned()))
            }
            ["reset"] => {
                orders::record(nodes, words, || self.reset().map(|()| "the cluster is as after its start".to_owned()))
            }
            _ => orders::execute(nodes, words),
        }
    }

    fn reset(&self) -> Result<()> {
        let _only_one = self.resetting.lock().unwrap_or_else(PoisonError::into_inner);
        self.rewind()?;
        self.start()
    }

    /// Removes all faults, boots the nodes that are off or have lost a daemon, and has the cluster forget its failures.
    fn repair(&self) -> Result<()> {
        let nodes = &self.nodes;
        nodes.heal();
        for node in nodes.all() {
            self.stores.free(node).map_err(|error| format!("the disk of {}: {error}", nodes.names()[node]))?;
            let _ignored = nodes.resume(node); // it may be off
        }

        let mut outcome = Ok(());
        for _ in 0..REPAIR_ROUNDS {
            let lost = || nodes.all().filter(|node| !nodes.has_daemons(*node));
            let boot = |node| {
                nodes.power_off(node);
                nodes.power_on(node)
            };
            outcome = parallel::try_map(lost(), boot).and_then(|_| nodes.await_idle(TIMEOUT));

            if outcome.is_ok() && nodes.has_pacemaker() {
                outcome = nodes.ask("crm_resource --cleanup").and_then(|_| nodes.await_idle(TIMEOUT));
            }
            match lost().next() {
                Some(node) => outcome = outcome.and(Err(format!("{} does not stay up", nodes.names()[node]))),
                None => break,
            }
        }
        outcome.map_err(|reason| format!("can't repair the cluster: {reason}"))
    }
}

/// Returns [`RESTORED`] as paths below a disk.
fn restored() -> [&'static str; 4] {
    RESTORED.map(|path| path.trim_start_matches('/'))
}

/// Adds the cause to the error that no host could be created, if the system lacks or forbids something.
fn explain_refusal(error: String) -> String {
    if let Some(reason) = lan::skip_reason() {
        return format!("can't start virtual nodes: {reason}");
    }

    let probe = Command::new("unshare").args(["--uts", "hostname", "sandbox"]).output();
    if probe.is_ok_and(|probe| !probe.status.success()) {
        return format!(
            "{error}\nA seccomp profile, such as Podman's default one, keeps the nodes from setting their names.\n{NAMESPACE_ADVICE}"
        );
    }
    error
}
