//! The command `verify`: tests this node, and sends the results to all nodes. `core_diagnosis::verify` decides what is tested.

mod files;
mod host;
pub(crate) mod output;
pub(crate) mod sandbox;

use crate::{
    cibs::Upgrader,
    corosync,
    daemons::{self, ANSWER_TIMEOUT, Attributes},
    surroundings::Cluster,
};
use core_diagnosis::{
    Certainty, Finding, NodeReport, Readiness, Severity, Silence, Source, Surroundings, Unanswered,
    verify::{self, Host, Query},
};
use core_status::{Input, Status};
use core_xml::Document;
use host::LocalHost;
use std::{
    collections::BTreeMap,
    future::pending,
    io,
    path::Path,
    process,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    thread,
    time::Duration,
};
use sys_os::{LockError, LockFile};
use tokio::{
    signal::unix::{SignalKind, signal},
    task::spawn_blocking,
};

/// The file that keeps two runs from querying a device at the same time.
const LOCK: &str = "/run/cluster-status-verify.pid";

/// Interval at which `verify` looks whether its own results have arrived.
const ECHO_INTERVAL: Duration = Duration::from_millis(50);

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

    /// Returns critical if this node is not ready, unknown if a source has not answered, and a warning for other findings.
    pub(crate) fn severity(&self) -> Severity {
        match Severity::of(&self.findings) {
            Severity::Ok => Severity::Ok,
            _ if self.certainty() == Certainty::Broken => Severity::Critical,
            _ if self.findings.iter().any(|finding| finding.severity == Severity::Unknown) => Severity::Unknown,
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

/// Returns a flag that a signal sets. Agents have their own process groups, and would otherwise outlive this process. Once the flag
/// is dropped, a signal ends the process again, even while its main thread computes.
fn watch_signals() -> io::Result<Arc<AtomicBool>> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build()?;
    let is_interrupted = Arc::<AtomicBool>::default();
    for kind in [SignalKind::interrupt(), SignalKind::terminate(), SignalKind::hangup()] {
        let _entered = runtime.enter();
        let mut signals = signal(kind)?;
        let flag = Arc::downgrade(&is_interrupted);
        runtime.spawn(async move {
            while signals.recv().await.is_some() {
                let Some(flag) = flag.upgrade() else { process::exit(128 + kind.as_raw_value()) };
                flag.store(true, Ordering::Relaxed);
            }
        });
    }
    thread::spawn(move || runtime.block_on(pending::<()>()));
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

/// Calls a function with this host and its name, on a thread that may block. The error is a text for users.
async fn on_host<T: Send + 'static>(test: impl FnOnce(&LocalHost, String) -> T + Send + 'static) -> Result<T, String> {
    let listed = corosync::read().await.ok().map(|state| corosync::local_name(Some(&state)));
    let is_interrupted = watch_signals().map_err(|error| format!("Cannot handle signals: {error}"))?;
    let flag = is_interrupted.clone();
    let run = move || {
        let host = LocalHost::new(flag, Upgrader::open()?);
        let name = listed.or_else(|| ask_name(&host)).unwrap_or_else(|| corosync::local_name(None));
        Ok(test(&host, name))
    };

    let result = spawn_blocking(run).await.map_err(|error| error.to_string())?;
    if is_interrupted.load(Ordering::Relaxed) {
        return Err("The tests were interrupted. The earlier results still apply".to_owned());
    }
    result
}

/// Returns the primitives whose new parameters fail their validation on this node. Only root can try that.
pub(crate) async fn validate_change(
    current: &Input,
    new: &Document,
    known: &Surroundings,
) -> Result<BTreeMap<String, String>, String> {
    if sys_os::effective_user() != 0 {
        return Ok(BTreeMap::new());
    }
    let [old, new] = [&current.cib, new].map(|cib| Status::read(Input::new(cib.clone(), current.now, current.release)));
    let known = known.clone();
    on_host(move |host, name| verify::validate_change([&old, &new], &name, &known, host)).await
}

/// Sends a node's report to all nodes, and waits until the cluster has delivered it.
async fn publish(node: &str, is_remote: bool, report: &NodeReport) -> core_diagnosis::Answer<()> {
    let value = report.encode();
    let daemon = Attributes::connect().await?;
    daemon.write(NodeReport::ATTRIBUTE, &value, node, is_remote).await?;
    let echo = async {
        loop {
            let values = daemon.read(NodeReport::ATTRIBUTE).await.map_err(|missing| missing.1)?;
            if values.iter().any(|(name, own)| name.eq_ignore_ascii_case(node) && own.as_ref() == Some(&value)) {
                return Ok::<_, Silence>(());
            }
            tokio::time::sleep(ECHO_INTERVAL).await;
        }
    };
    daemons::ask(Source::Attributes, echo).await
}

/// Tests this node and publishes the results. The error is a text for users.
pub(crate) async fn run(input: Input, mut surroundings: Surroundings, journal: &Path) -> Result<Verified, String> {
    let stored = files::read_memory();
    let known = surroundings.clone();
    let mut memory = stored.clone().unwrap_or_default();
    let status = Status::read(input);
    let test = move |host: &LocalHost, name: String| {
        let node =
            status.nodes.find(&name).ok_or(format!("The CIB has no node {name}. Wait until this node has joined"))?;
        let report = verify::verify(&status, node, &known, host, &mut memory);
        Ok::<_, String>((status, node, report, memory))
    };
    let (status, node, report, memory) = on_host(test).await??;

    let name = status[node].name.clone();
    let published = publish(&name, status.is_guest_or_remote(node), &report).await;
    published.map_err(|missing| format!("The results were not published. {missing}"))?;
    // This also stores the new defects.
    let Surroundings { reports, unanswered, .. } = Cluster::ask(journal).await.survey.surroundings().clone();
    surroundings.reports = reports;

    let readiness = Readiness::read(&status, &surroundings);
    let mut findings = readiness.findings().to_vec();
    // Without these, the defects of other nodes would be missing.
    let needed = unanswered.iter().filter(|missing| matches!(missing.0, Source::Attributes | Source::Defects));
    findings.extend(needed.map(Unanswered::finding));
    if let Err(text) = stored.and_then(|_| files::store_memory(&memory)) {
        let advice = "Make room for the file, or remove it. Until then, verify forgets real runs and fencings";
        findings.push(Finding::new(Severity::Warning, "verify-memory", &name, text).advise(advice));
    }

    let findings = findings.into_iter().map(|finding| surroundings.accepted.apply(finding)).collect();
    Ok(Verified { node: name, readiness, findings })
}
