//! Collects what a check needs from this host: sbd's settings, the metadata of agents, and the accepted findings.

use crate::{
    corosync::Corosync,
    disks::{Disks, sbd_configuration, sbd_variable},
};
use core_agents::{AgentDescription, Class, ocf_variables};
use core_diagnosis::{Accepted, Sbd, Surroundings};
use core_xml::Document;
use std::{collections::BTreeSet, fs, io::ErrorKind, process::Stdio, time::Duration};
use tokio::{process::Command, task::JoinSet, time::timeout};

/// Time limit for an agent's metadata.
const METADATA_TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum number of agents that run at the same time.
const AGENTS_MAX: usize = 8;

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

/// Returns the surroundings of the running cluster, without any agent.
pub(crate) async fn of_host(corosync: Option<&Corosync>, disks: &Disks) -> Surroundings {
    let mut sbd = None;
    if let Some(configuration) = sbd_configuration() {
        let devices = disks.state().await.sbd.and_then(|answer| answer.found).unwrap_or_default();
        sbd = Some(Sbd {
            watchdog_timeout: sbd_variable(&configuration, "SBD_WATCHDOG_TIMEOUT").map(str::to_owned),
            devices: devices.into_iter().map(|device| (device.path, device.timeouts)).collect(),
        });
    }
    Surroundings { corosync: corosync.map(|corosync| corosync.facts.clone()), sbd, ..Surroundings::default() }
}

/// Adds the metadata of a CIB's OCF agents that is still missing. An agent that gives none counts as one without advice.
pub(crate) async fn add_agents(surroundings: &mut Surroundings, cib: &Document) {
    let configuration = cib.child(cib.root(), Some("configuration"));
    let elements = configuration.into_iter().flat_map(|section| cib.walk(section).nodes());
    let agents = elements.filter(|element| cib.attribute(*element, "class") == Some("ocf")).filter_map(|element| {
        Some((cib.attribute(element, "provider")?.to_owned(), cib.attribute(element, "type")?.to_owned()))
    });
    let mut missing: BTreeSet<(String, String)> =
        agents.filter(|agent| !surroundings.agents.contains_key(agent)).collect();
    let mut running = JoinSet::new();
    loop {
        while running.len() < AGENTS_MAX
            && let Some((provider, name)) = missing.pop_first()
        {
            running.spawn(async move {
                let is_installed =
                    core_agents::path(Class::Ocf, &provider, &name).is_some_and(|path| fs::metadata(path).is_ok());
                let description =
                    if is_installed { Some(describe(&provider, &name).await.unwrap_or_default()) } else { None };
                ((provider, name), description)
            });
        }
        let Some(result) = running.join_next().await else { return };
        surroundings.agents.extend(result.ok());
    }
}

/// Runs an agent's action `meta-data`.
async fn describe(provider: &str, name: &str) -> Option<AgentDescription> {
    let mut command = Command::new(core_agents::path(Class::Ocf, provider, name)?);
    command.arg("meta-data").envs(ocf_variables(name, provider, name));
    command.stdin(Stdio::null()).stderr(Stdio::null()).kill_on_drop(true);
    let output = timeout(METADATA_TIMEOUT, command.output()).await.ok()?.ok()?;
    AgentDescription::parse(&String::from_utf8_lossy(&output.stdout)).ok()
}
