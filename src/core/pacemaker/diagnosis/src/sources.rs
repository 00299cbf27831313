//! The daemons and files that a verdict rests on. Each gives a fresh answer, or the reason why it has none.
//!
//! A verdict needs a [`Survey`], which can only be made from the [`Answers`] of all sources. Each missing answer becomes a finding.

use crate::{Accepted, Corosync, Finding, NodeReport, Sbd, Severity, Surroundings};
use core_messages::{attributes::Values, fencer::HistoryEntry};
use core_types::paths;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, fmt, io, path::Path};

/// Something that is asked about the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "`names` describes them")]
pub enum Source {
    Cib,
    Corosync,
    Launcher,
    Controller,
    Dc,
    Scheduler,
    Executor,
    Fencer,
    Attributes,
    Sbd,
    Accepted,
    Defects,
}

/// Why a source has given no answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Silence {
    /// Nothing listens on its socket.
    NotRunning,
    /// It refuses this user.
    Denied,
    /// It has not answered in time.
    Timeout,
    /// Its answer cannot be used, for this reason.
    Failed(String),
}

/// A source without an answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unanswered(pub Source, pub Silence);

/// What a source has just said.
pub type Answer<T> = Result<T, Unanswered>;

impl Source {
    /// Returns its name for programs, and that for users.
    fn names(self) -> (&'static str, &'static str) {
        match self {
            Source::Cib => ("cib", "Pacemaker's CIB manager"),
            Source::Corosync => ("corosync", "Corosync"),
            Source::Launcher => ("pacemakerd", "pacemakerd"),
            Source::Controller => ("controller", "Pacemaker's controller"),
            Source::Dc => ("dc", "The DC"),
            Source::Scheduler => ("scheduler", "Pacemaker's scheduler"),
            Source::Executor => ("executor", "Pacemaker's executor"),
            Source::Fencer => ("fencer", "Pacemaker's fencer"),
            Source::Attributes => ("attributes", "Pacemaker's attribute daemon"),
            Source::Sbd => ("sbd", "The state of sbd"),
            Source::Accepted => ("accepted", "The list of accepted findings"),
            Source::Defects => ("defects", "The list of known defects"),
        }
    }
}

impl fmt::Display for Unanswered {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (_, name) = self.0.names();
        match &self.1 {
            Silence::NotRunning => write!(to, "{name} does not run on this node"),
            Silence::Denied => write!(to, "{name} is not accessible to this user"),
            Silence::Timeout => write!(to, "{name} does not answer this node"),
            Silence::Failed(reason) => write!(to, "{name} cannot be read on this node: {reason}"),
        }
    }
}

impl Unanswered {
    /// Returns the finding that keeps a verdict from being OK.
    #[must_use]
    pub fn finding(&self) -> Finding {
        let advice = match self {
            Unanswered(Source::Corosync, Silence::Denied) => {
                "Run this as root, or allow this user in /etc/corosync/uidgid.d"
            }
            Unanswered(_, Silence::Denied) => "Run this as root, or as a user in the group haclient",
            Unanswered(_, Silence::NotRunning) => "Start the cluster on this node, or wait until it has started",
            Unanswered(Source::Accepted | Source::Defects, _) => "Correct or remove the file",
            Unanswered(Source::Dc, _) => "Check Pacemaker's log on the DC",
            _ => "Check the logs of this node",
        };
        let kind = if self.0 == Source::Cib { "no-state" } else { "no-answer" };
        Finding::new(Severity::Unknown, kind, self.0.names().0, self.to_string()).advise(advice)
    }
}

/// The answers of all sources but the CIB manager. Those that a remote node does not have are `None` or `Ok` there.
#[derive(Clone, Debug)]
pub struct Answers {
    /// The state of Corosync.
    pub corosync: Answer<Option<Corosync>>,
    /// Whether pacemakerd, the controller with its DC, the scheduler and the executor respond.
    pub daemons: [Answer<()>; 4],
    /// The fencer's history, the newest first.
    pub fencing: Answer<Vec<HistoryEntry>>,
    /// The values of [`NodeReport::ATTRIBUTE`].
    pub reports: Answer<Values>,
    /// What the service and the commands have stored of [`Survey::defects`]. A missing file is empty.
    pub defects: [Answer<Vec<u8>>; 2],
    /// The settings of sbd, if it is configured.
    pub sbd: Answer<Option<Sbd>>,
    /// See [`Accepted`].
    pub accepted: Answer<Accepted>,
}

/// The stored form of the known defects.
#[derive(Serialize, Deserialize)]
struct StoredDefects {
    format: u32,
    /// The encoded report of each node, without its passed tests.
    reports: BTreeMap<String, String>,
}

fn decode_defects(content: &[u8]) -> Answer<BTreeMap<String, NodeReport>> {
    if content.is_empty() {
        return Ok(BTreeMap::new());
    }
    let stored = serde_json::from_slice(content).ok().filter(|stored: &StoredDefects| stored.format == 1);
    let decode = |(node, value): (String, String)| Some((node, NodeReport::decode(&value)?));
    stored.and_then(|stored| stored.reports.into_iter().map(decode).collect()).ok_or_else(|| {
        Unanswered(Source::Defects, Silence::Failed(format!("{} is damaged or of a later release", Survey::DEFECTS)))
    })
}

/// Returns each node's report, and the missing answers. The attribute daemons forget the report of a node that leaves, so its
/// stored defects take its place.
#[must_use]
pub fn merge_reports(
    values: Answer<Values>,
    defects: [Answer<Vec<u8>>; 2],
) -> (BTreeMap<String, NodeReport>, Vec<Unanswered>) {
    let mut unanswered = Vec::new();
    let mut stored = Vec::new();
    for content in defects {
        stored.extend(take(content.and_then(|content| decode_defects(&content)), &mut unanswered).unwrap_or_default());
    }

    // The later report of a node replaces the earlier one, even if it has no defect.
    stored.sort_by_key(|(_, report)| report.at);
    let mut reports = BTreeMap::from_iter(stored);
    for (node, value) in take(values, &mut unanswered).unwrap_or_default() {
        let Some(value) = value.filter(|value| !value.is_empty()) else { continue };
        let invalid = Unanswered(Source::Attributes, Silence::Failed(format!("{node} has invalid results of verify")));
        let report = take(NodeReport::decode(&value).ok_or(invalid), &mut unanswered);
        reports.extend(report.map(|report| (node, report)));
    }
    (reports, unanswered)
}

/// Returns an answer, or records that it is missing.
fn take<T>(answer: Answer<T>, unanswered: &mut Vec<Unanswered>) -> Option<T> {
    answer.map_err(|missing| unanswered.push(missing)).ok()
}

/// What all sources have said about the running cluster at one time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Survey(Surroundings);

impl Survey {
    /// The name of the files with [`Survey::defects`].
    pub const DEFECTS: &str = "cluster-status-defects";

    /// Returns the files for [`Answers::defects`], as `read` gets them. `journal` is the service's directory.
    pub fn read_defects(journal: &Path, read: impl Fn(&Path) -> io::Result<Vec<u8>>) -> [Answer<Vec<u8>>; 2] {
        [journal, Path::new(paths::STATE)].map(|directory| directory.join(Survey::DEFECTS)).map(|path| {
            read(&path)
                .map_err(|error| Unanswered(Source::Defects, Silence::Failed(format!("{}: {error}", path.display()))))
        })
    }

    /// Combines the answers. The failed fencings and defects of an `earlier` survey remain known while their source is silent.
    #[must_use]
    pub fn new(answers: Answers, earlier: Option<&Survey>) -> Survey {
        let Answers { corosync, daemons, fencing, reports, defects, sbd, accepted } = answers;
        let (mut reports, mut unanswered) = merge_reports(reports, defects);
        for (node, report) in earlier.into_iter().flat_map(|earlier| &earlier.0.reports) {
            reports.entry(node.clone()).or_insert_with(|| report.without_passed());
        }
        unanswered.extend(daemons.into_iter().filter_map(Result::err));

        Survey(Surroundings {
            corosync: take(corosync, &mut unanswered).flatten(),
            fencing: take(fencing, &mut unanswered).or_else(|| Some(earlier?.0.fencing.clone())).unwrap_or_default(),
            sbd: take(sbd, &mut unanswered).flatten(),
            accepted: take(accepted, &mut unanswered).unwrap_or_default(),
            reports,
            unanswered,
            ..Surroundings::default()
        })
    }

    /// Returns what is known.
    #[must_use]
    pub fn surroundings(&self) -> &Surroundings {
        &self.0
    }

    /// Returns what must outlast the attribute daemons. `None` if there is nothing, or if a stored list could not be read.
    #[must_use]
    pub fn defects(&self) -> Option<Vec<u8>> {
        if self.0.reports.is_empty() || self.0.unanswered.iter().any(|missing| missing.0 == Source::Defects) {
            return None;
        }
        let reports = self.0.reports.iter().map(|(node, report)| (node.clone(), report.without_passed().encode()));
        serde_json::to_vec(&StoredDefects { format: 1, reports: reports.collect() }).ok()
    }
}
