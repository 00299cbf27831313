//! Asks all sources about the running cluster, and reads the metadata of agents.

use crate::{
    cibs,
    corosync::{self, Corosync},
    daemons::{self, Attributes},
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
use tokio::{process::Command, sync::oneshot, task::JoinSet, time::timeout};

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
    let failure = |reason| Unanswered(Source::Sbd, Silence::Failed(reason));
    let Some(configuration) = sbd_configuration().map_err(failure)? else { return Ok(None) };
    let devices = disks.sbd(REFRESH_INTERVAL).await.and_then(|answer| answer.found);
    let reason = "this user may not open a disk, and cluster-status-sbd.socket does not answer";
    let devices = devices.ok_or_else(|| failure(reason.to_owned()))?;
    Ok(Some(Sbd { watchdog_timeout: configuration.get("SBD_WATCHDOG_TIMEOUT").map(str::to_owned), devices }))
}

/// Asks all sources but the CIB manager at the same time, and also returns Corosync's whole state. `journal` is the service's
/// directory.
pub(crate) async fn ask_all(
    has_dc: impl Future<Output = bool>,
    corosync: impl Future<Output = Answer<Corosync>>,
    disks: &Disks,
    journal: &Path,
) -> (Answers, Option<Corosync>) {
    let reports = async { Attributes::connect().await?.read(NodeReport::ATTRIBUTE).await };
    let (state, (is_remote, daemons), fencing, reports, sbd) =
        tokio::join!(corosync, daemons::greet_all(has_dc), daemons::read_fencings(), reports, read_sbd(disks));
    let defects = Survey::read_defects(journal, sys_os::read_untrusted_file);
    let corosync = if is_remote { Ok(None) } else { state.clone().map(|state| Some(state.facts)) };
    (Answers { corosync, daemons, fencing, reports, defects, sbd, accepted: read_accepted() }, state.ok())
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
    /// Why the CIB manager's last write has failed.
    pub(crate) unsaved: Option<String>,
    pub(crate) corosync: Option<Corosync>,
    pub(crate) survey: Survey,
}

impl Cluster {
    /// Asks each source once.
    pub(crate) async fn ask(journal: &Path) -> Cluster {
        // Only the question to the DC has to wait for the CIB.
        let (sender, receiver) = oneshot::channel();
        let query = async {
            let answer = cibs::query_with_write_failure().await;
            let _ignored = sender.send(answer.as_ref().is_ok_and(|(cib, _)| has_dc(cib))); // the controller may be down
            answer
        };
        let disks = Disks::default();
        let others = ask_all(async { receiver.await == Ok(true) }, corosync::read(), &disks, journal);
        let (answer, (answers, corosync)) = tokio::join!(query, others);

        let survey = Survey::new(answers, None);
        keep_defects(&survey, Path::new(STATE));
        let unsaved = answer.as_ref().ok().and_then(|(_, failure)| failure.clone());
        Cluster { cib: answer.map(|(cib, _)| cib), unsaved, corosync, survey }
    }
}

/// Returns what a check of the running cluster needs, without any agent.
pub(crate) fn of_survey(survey: &Survey) -> Surroundings {
    let setting = fs::read(DLM_PROTOCOL).ok();
    let dlm = setting.map(|text| if text.starts_with(b"1") { DlmProtocol::Sctp } else { DlmProtocol::Tcp });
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
