//! The command `verify`: tests this node, and sends the results to all nodes. `core_diagnosis::verify` decides what is tested.

pub(crate) mod exchange;
mod files;
mod host;
pub(crate) mod output;
pub(crate) mod sandbox;

use crate::{
    cibs::{ANSWER_TIMEOUT, Upgrader},
    corosync,
};
use core_diagnosis::{
    Certainty, Finding, Readiness, Severity, Surroundings,
    verify::{Host, Query, verify},
};
use core_status::{Input, Status};
use host::LocalHost;
use std::{
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};
use sys_os::{LockError, LockFile};
use tokio::{
    signal::unix::{SignalKind, signal},
    task::spawn_blocking,
};

/// The file that keeps two runs from querying a device at the same time.
const LOCK: &str = "/run/cluster-status-verify.pid";

/// The result of a run.
pub(crate) struct Verified {
    /// The name of this node.
    pub(crate) node: String,
    pub(crate) readiness: Readiness,
    /// The findings about all nodes.
    pub(crate) findings: Vec<Finding>,
}

impl Verified {
    /// Returns the worst certainty of this node's tests.
    pub(crate) fn certainty(&self) -> Certainty {
        self.readiness.tests(&self.node).map(|(_, evidence)| evidence.certainty).max().unwrap_or(Certainty::NotTested)
    }

    /// Returns critical if this node is not ready, and a warning for other findings.
    pub(crate) fn severity(&self) -> Severity {
        match Severity::of(&self.findings) {
            Severity::Ok => Severity::Ok,
            _ if self.certainty() == Certainty::Broken => Severity::Critical,
            _ => Severity::Warning,
        }
    }
}

/// Returns the permission for a run. The error is a text for users.
pub(crate) fn lock() -> Result<LockFile, String> {
    if sys_os::effective_user() != 0 {
        return Err(
            "verify must run as root, like the agents that it tests. For its last results, run: cluster-status check"
                .to_owned(),
        );
    }
    LockFile::acquire(Path::new(LOCK)).map_err(|error| match error {
        LockError::AlreadyRunning => {
            "verify is already running on this node. Try again when it has finished".to_owned()
        }
        LockError::Create(error) | LockError::Write(error) => format!("{LOCK}: {error}"),
        LockError::Lock(error) => format!("{LOCK}: {error}"),
    })
}

/// Returns a flag that a signal sets. Agents have their own process groups, and would otherwise outlive this process.
fn watch_signals() -> Result<Arc<AtomicBool>, String> {
    let is_interrupted = Arc::<AtomicBool>::default();
    for kind in [SignalKind::interrupt(), SignalKind::terminate(), SignalKind::hangup()] {
        let mut signals = signal(kind).map_err(|error| format!("Cannot handle signals: {error}"))?;
        let flag = is_interrupted.clone();
        tokio::spawn(async move {
            signals.recv().await;
            flag.store(true, Ordering::Relaxed);
        });
    }
    Ok(is_interrupted)
}

/// Returns the name of a node without Corosync. Only the cluster knows what it calls a remote node.
fn ask_name(host: &LocalHost) -> Option<String> {
    let query = Query {
        program: "crm_node".to_owned(),
        arguments: vec!["--name".to_owned()],
        timeout: ANSWER_TIMEOUT,
        ..Query::default()
    };
    host.run(&query).ok().filter(|reply| reply.code == 0).map(|reply| reply.stdout.trim().to_owned())
}

/// Tests this node and publishes the results. The error is a text for users.
pub(crate) async fn run(input: Input, mut surroundings: Surroundings) -> Result<Verified, String> {
    let listed = corosync::read().await.map(|state| corosync::local_name(Some(&state)));
    let is_interrupted = watch_signals()?;
    let stored = files::read_memory();

    let known = surroundings.clone();
    let flag = is_interrupted.clone();
    let mut memory = stored.clone().unwrap_or_default();
    let status = Status::read(input);
    let test = move || {
        let host = LocalHost::new(flag, Upgrader::open()?);
        let name = listed.or_else(|| ask_name(&host)).unwrap_or_else(|| corosync::local_name(None));
        let node =
            status.nodes.find(&name).ok_or(format!("The CIB has no node {name}. Wait until this node has joined"))?;
        let report = verify(&status, node, &known, &host, &mut memory);
        Ok::<_, String>((status, node, report, memory))
    };
    let (status, node, report, memory) = spawn_blocking(test).await.map_err(|error| error.to_string())??;
    if is_interrupted.load(Ordering::Relaxed) {
        return Err("verify was interrupted. The earlier results still apply".to_owned());
    }

    let name = status[node].name.clone();
    let published = exchange::publish(&name, status.is_guest_or_remote(node), &report).await;
    surroundings.reports =
        published.ok_or("Pacemaker's attribute daemon did not take the results. Check that it runs, and try again")?;

    let readiness = Readiness::read(&status, &surroundings);
    let mut findings = readiness.findings().to_vec();
    if let Err(text) = stored.and_then(|_| files::store_memory(&memory)) {
        let advice = "Make room for the file, or remove it. Until then, verify forgets real runs and fencings";
        findings.push(Finding::new(Severity::Warning, "verify-memory", &name, text).advise(advice));
    }

    let findings = findings.into_iter().map(|finding| surroundings.accepted.apply(finding)).collect();
    Ok(Verified { node: name, readiness, findings })
}
