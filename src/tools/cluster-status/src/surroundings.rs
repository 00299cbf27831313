//! Asks all sources about the running cluster, and reads the metadata of agents.

use crate::{
    cibs,
    corosync::{self, Corosync},
    daemons,
    disks::{Disks, sbd_configuration},
    stored,
};
use core_agents::{AgentDescription, Class, ocf_variables};
use core_diagnosis::{
    Accepted, Answer, Answers, DlmProtocol, NodeReport, Sbd, Silence, Source, Surroundings, Survey, Unanswered,
    Variables, verify::PACEMAKER_SETTINGS,
};
use core_types::paths::{FENCE_AGENTS, STATE};
use core_xml::Document;
use std::{
    collections::BTreeSet,
    fs,
    io::{self, ErrorKind, Write},
    path::Path,
    process::Stdio,
    time::Duration,
};
use tokio::{process::Command, task::JoinSet, time::timeout};

/// Time after which what was read about agents and sbd's disks is read again, and the service repeats its check.
pub(crate) const REFRESH_INTERVAL: Duration = Duration::from_secs(300);
/// Time limit for an agent's metadata.
const METADATA_TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum number of agents that run at the same time.
const AGENTS_MAX: usize = 8;

/// The kernel's setting, which exists while `dlm_controld` runs: 0 for TCP, and 1 for SCTP.
const DLM_PROTOCOL: &str = "/sys/kernel/config/dlm/cluster/protocol";

/// The file with the accepted findings.
const ACCEPTED: &str = "/etc/cluster-status.accepted";

/// Returns the variables that Pacemaker's daemons get from their files.
pub(crate) fn pacemaker_settings() -> Variables {
    Variables::parse(PACEMAKER_SETTINGS.iter().filter_map(|path| fs::read(path).ok()))
}

pub(crate) fn read_accepted() -> Answer<Accepted> {
    let accepted = match fs::read(ACCEPTED) {
        Ok(content) => Accepted::parse(&content),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Accepted::default()),
        Err(error) => Err(error.to_string()),
    };
    accepted.map_err(|reason| Unanswered(Source::Accepted, Silence::Failed(format!("{ACCEPTED}: {reason}"))))
}

async fn read_sbd(disks: &Disks) -> Answer<Option<Sbd>> {
    let Some(configuration) = sbd_configuration() else { return Ok(None) };
    let devices = disks.state(REFRESH_INTERVAL).await.sbd.and_then(|answer| answer.found);
    let reason = "this user may not open it, and cluster-status-sbd.socket does not answer";
    let devices = devices.ok_or(Unanswered(Source::Sbd, Silence::Failed(reason.to_owned())))?;
    Ok(Some(Sbd { watchdog_timeout: configuration.get("SBD_WATCHDOG_TIMEOUT").map(str::to_owned), devices }))
}

/// Asks all sources but the CIB manager and Corosync. `journal` is the service's directory.
pub(crate) async fn ask_all(has_dc: bool, corosync: &Answer<Corosync>, disks: &Disks, journal: &Path) -> Answers {
    let ((is_remote, daemons), fencing, reports, sbd) = tokio::join!(
        daemons::greet_all(has_dc),
        daemons::read_fencings(),
        daemons::read_attribute(NodeReport::ATTRIBUTE),
        read_sbd(disks)
    );
    let defects = [journal, Path::new(STATE)].map(|directory| {
        let path = directory.join(Survey::DEFECTS);
        stored::read(&path)
            .map_err(|error| Unanswered(Source::Defects, Silence::Failed(format!("{}: {error}", path.display()))))
    });
    let corosync = if is_remote { Ok(None) } else { corosync.clone().map(|state| Some(state.facts)) };
    Answers { corosync, daemons, fencing, reports, defects, sbd, accepted: read_accepted() }
}

/// Stores the known defects in a directory, so that they outlast the attribute daemons.
pub(crate) fn keep_defects(survey: &Survey, directory: &Path) {
    if let Some(content) = survey.defects() {
        let _ignored = stored::write(directory, Survey::DEFECTS, &content); // other users and nodes store them, too
    }
}

/// Returns whether a CIB names a DC.
pub(crate) fn has_dc(cib: &Document) -> bool {
    cib.attribute(cib.root(), "dc-uuid").is_some_and(|id| !id.is_empty())
}

/// What a command knows about the running cluster.
pub(crate) struct Cluster {
    /// The CIB as it is stored.
    pub(crate) cib: Answer<Document>,
    pub(crate) corosync: Option<Corosync>,
    pub(crate) survey: Survey,
}

impl Cluster {
    /// Asks each source once.
    pub(crate) async fn ask(journal: &Path) -> Cluster {
        let (cib, corosync) = tokio::join!(cibs::query(), corosync::read());
        let answers = ask_all(cib.as_ref().is_ok_and(has_dc), &corosync, &Disks::default(), journal).await;
        let survey = Survey::new(answers, None);
        keep_defects(&survey, Path::new(STATE));
        Cluster { cib, corosync: corosync.ok(), survey }
    }
}

/// Returns what a check of the running cluster needs, without any agent.
pub(crate) fn of_survey(survey: &Survey) -> Surroundings {
    let dlm = fs::read(DLM_PROTOCOL)
        .ok()
        .map(|text| if text.starts_with(b"1") { DlmProtocol::Sctp } else { DlmProtocol::Tcp });
    Surroundings { dlm, ..survey.surroundings().clone() }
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
