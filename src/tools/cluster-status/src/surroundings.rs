//! Collects what a check needs from this host: sbd's settings, the metadata of agents, and the accepted findings.

use crate::{
    corosync::Corosync,
    disks::{Disks, sbd_configuration},
    fencer,
    verify::exchange,
};
use core_agents::{AgentDescription, Class, ocf_variables};
use core_diagnosis::{Accepted, DlmProtocol, Sbd, Surroundings};
use core_types::paths::FENCE_AGENTS;
use core_xml::Document;
use std::{
    collections::BTreeSet,
    fs,
    io::{self, ErrorKind, Write},
    process::Stdio,
    time::Duration,
};
use tokio::{process::Command, task::JoinSet, time::timeout};

/// Time limit for an agent's metadata.
const METADATA_TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum number of agents that run at the same time.
const AGENTS_MAX: usize = 8;

/// The kernel's setting, which exists while `dlm_controld` runs: 0 for TCP, and 1 for SCTP.
const DLM_PROTOCOL: &str = "/sys/kernel/config/dlm/cluster/protocol";

/// The file with the accepted findings.
const ACCEPTED: &str = "/etc/cluster-status.accepted";

/// Returns the accepted findings. The error is a text for users.
pub(crate) fn read_accepted() -> Result<Accepted, String> {
    let accepted = match fs::read(ACCEPTED) {
        Ok(content) => Accepted::parse(&content),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Accepted::default()),
        Err(error) => Err(error.to_string()),
    };
    accepted.map_err(|reason| format!("{ACCEPTED}: {reason}"))
}

/// Returns the accepted findings. If their file cannot be used, says so and accepts none.
pub(crate) fn accepted_or_none() -> Accepted {
    read_accepted().unwrap_or_else(|error| {
        sys_os::print_error(format_args!("cluster-status: {}\n", core_status::printable(&error)));
        Accepted::default()
    })
}

/// Returns the surroundings of the running cluster, without any agent.
pub(crate) async fn of_host(corosync: Option<&Corosync>, disks: &Disks) -> Surroundings {
    let mut sbd = None;
    if let Some(configuration) = sbd_configuration() {
        let devices = disks.state().await.sbd.and_then(|answer| answer.found).unwrap_or_default();
        sbd = Some(Sbd { watchdog_timeout: configuration.get("SBD_WATCHDOG_TIMEOUT").map(str::to_owned), devices });
    }
    let dlm = fs::read(DLM_PROTOCOL)
        .ok()
        .map(|text| if text.starts_with(b"1") { DlmProtocol::Sctp } else { DlmProtocol::Tcp });
    Surroundings { corosync: corosync.map(|corosync| corosync.facts.clone()), sbd, dlm, ..Surroundings::default() }
}

/// Does the same as [`of_host`], and asks the daemons for the results of `verify` and the fencing history.
pub(crate) async fn of_cluster(corosync: Option<&Corosync>, disks: &Disks) -> Surroundings {
    let (host, reports, fencing) = tokio::join!(of_host(corosync, disks), exchange::read(), fencer::read_history());
    Surroundings { reports, fencing: fencing.unwrap_or_default(), ..host }
}

/// Adds the metadata of a CIB's OCF and fence agents that is still missing. An agent that gives none counts as one without advice.
pub(crate) async fn add_agents(surroundings: &mut Surroundings, cib: &Document) {
    add_metadata(surroundings, cib, &["ocf", "stonith"]).await;
}

/// Does the same as [`add_agents`], but runs only fence agents.
pub(crate) async fn add_fence_agents(surroundings: &mut Surroundings, cib: &Document) {
    add_metadata(surroundings, cib, &["stonith"]).await;
}

async fn add_metadata(surroundings: &mut Surroundings, cib: &Document, classes: &[&str]) {
    let configuration = cib.child(cib.root(), Some("configuration"));
    let elements = configuration.into_iter().flat_map(|section| cib.walk(section).nodes());
    let agents = elements.filter_map(|element| {
        let get = |name| cib.attribute(element, name);
        Surroundings::agent_key(get("class").filter(|class| classes.contains(class))?, get("provider"), get("type")?)
    });
    let mut missing: BTreeSet<(String, String)> =
        agents.filter(|agent| !surroundings.agents.contains_key(agent)).collect();
    let mut running = JoinSet::new();
    loop {
        while running.len() < AGENTS_MAX
            && let Some((provider, name)) = missing.pop_first()
        {
            running.spawn(async move {
                let is_installed = path_of(&provider, &name).is_some_and(|path| fs::metadata(path).is_ok());
                let description =
                    if is_installed { Some(describe(&provider, &name).await.unwrap_or_default()) } else { None };
                ((provider, name), description)
            });
        }
        let Some(result) = running.join_next().await else { return };
        surroundings.agents.extend(result.ok());
    }
}

/// Returns the file of an OCF agent, or of a fence agent if the provider is empty.
fn path_of(provider: &str, name: &str) -> Option<String> {
    if provider.is_empty() {
        Some(format!("{FENCE_AGENTS}/{name}"))
    } else {
        core_agents::path(Class::Ocf, provider, name)
    }
}

/// Asks an agent for its metadata.
async fn describe(provider: &str, name: &str) -> Option<AgentDescription> {
    let mut command = Command::new(path_of(provider, name)?);
    if provider.is_empty() {
        // The action is in the pipe before the agent starts, because an agent's default is to fence.
        let (input, mut writer) = io::pipe().ok()?;
        writer.write_all(b"action=metadata\n").ok()?;
        command.stdin(input);
    } else {
        command.arg("meta-data").envs(ocf_variables(name, provider, name)).stdin(Stdio::null());
    }

    command.stderr(Stdio::null()).kill_on_drop(true);
    let output = timeout(METADATA_TIMEOUT, command.output()).await.ok()?.ok()?;
    AgentDescription::parse(&String::from_utf8_lossy(&output.stdout)).ok()
}
