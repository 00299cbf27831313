//! `cluster-status preflight`: collects the files of an upstream node for `core_diagnosis::preflight`.
//!
//! It changes nothing. It only runs `crm_simulate`, the daemons for their versions, and fence agents for their metadata.

mod elf;
mod host;
mod programs;
mod replay;
mod start;

use crate::{arguments::PreflightOptions, cibs::Upgrader, questions::Progress, text::count};
use core_diagnosis::{
    Finding, Severity,
    preflight::{programs::Program, safeguards},
};
use schemars::JsonSchema;
use serde::Serialize;
use std::{cmp::Reverse, time::Duration};

/// What the answers leave open.
const SCOPE: &str = "A replay tests only the scheduler: not membership, fencing, agents or timing. \
    To compare those, run `make parity CIB=backup.xml` in Systole's sources, on a machine outside the cluster.";

/// The answer to one question.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Answer {
    pub(crate) summary: String,
    /// The worst come first.
    pub(crate) findings: Vec<Finding>,
}

impl Answer {
    fn new(summary: String, mut findings: Vec<Finding>) -> Answer {
        findings.sort_by_key(|finding| Reverse(finding.severity));
        Answer { summary, findings }
    }
}

/// The output of `cluster-status preflight --json`.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Preflight {
    pub(crate) verdict: Severity,
    pub(crate) summary: &'static str,
    /// What the answers leave open.
    pub(crate) scope: &'static str,
    start: Start,
    decisions: Decisions,
    programs: Programs,
    /// Which safeguards concern this configuration?
    safeguards: Answer,
}

/// Would Systole start here?
#[derive(Serialize, JsonSchema)]
struct Start {
    #[serde(flatten)]
    answer: Answer,
    release: String,
}

/// Would it have decided the same?
#[derive(Serialize, JsonSchema)]
struct Decisions {
    #[serde(flatten)]
    answer: Answer,
    saved: usize,
    replayed: usize,
    differing: Vec<String>,
}

/// Will my programs still run?
#[derive(Serialize, JsonSchema)]
struct Programs {
    #[serde(flatten)]
    answer: Answer,
    files: Vec<Program>,
}

impl Preflight {
    /// Returns the questions with their answers. Nobody has to act on the safeguards, so only the JSON lists them.
    pub(crate) fn questions(&self) -> [(&'static str, &Answer); 3] {
        [
            ("Would Systole start here?", &self.start.answer),
            ("Would it have decided the same?", &self.decisions.answer),
            ("Will my programs still run?", &self.programs.answer),
        ]
    }
}

fn answer_word(findings: &[Finding]) -> &'static str {
    match Severity::of(findings) {
        Severity::Ok => "Yes",
        Severity::Warning => "With exceptions",
        Severity::Critical => "No",
        Severity::Unknown => "Unknown",
    }
}

fn answer_decisions(replay::Replayed { replay, saved, mut findings }: replay::Replayed) -> Decisions {
    findings.extend(replay.findings());
    let differing: Vec<String> = replay.differing().cloned().collect();
    let word = if replay.compared == 0 { "Not tested" } else { answer_word(&findings) };
    let inputs = count(saved, "saved input");
    let summary = format!("{word}: {} of {inputs} replayed, {} with a difference.", replay.compared, differing.len());
    Decisions { answer: Answer::new(summary, findings), saved, replayed: replay.compared, differing }
}

fn answer_programs((files, mut findings): (Vec<Program>, Vec<Finding>)) -> Programs {
    findings.extend(files.iter().map(Program::finding));
    let (word, found) = (answer_word(&findings), count(files.len(), "user"));
    let summary = format!("{word}: {found} of the cluster libraries found, apart from the stack itself.");
    Programs { answer: Answer::new(summary, findings), files }
}

fn answer_safeguards(relevant: Option<Vec<Finding>>) -> Answer {
    let summary = match relevant.as_deref() {
        None => "Unknown without a usable CIB.",
        Some([]) => "None that is turned on.",
        Some(_) => "These; the cluster property disabled-safeguards turns them off.",
    };
    Answer::new(summary.to_owned(), relevant.unwrap_or_default())
}

/// Examines this node. The error is a text for users.
pub(crate) async fn run(
    options: &PreflightOptions,
    upgrader: &Upgrader,
    progress: Progress<'_>,
) -> Result<Preflight, String> {
    if sys_os::effective_user() != 0 {
        return Err(
            "preflight must run as root, because it reads Corosync's key and the files of all processes".to_owned()
        );
    }
    for path in options.programs.iter().chain(&options.inputs) {
        path.metadata().map_err(|error| format!("{}: {error}", path.display()))?;
    }
    host::lower_priority().await?;

    let start::Start { release, status, findings } = start::examine(upgrader).await;
    let summary = format!("{}: examined as Pacemaker {}.", answer_word(&findings), release.version());
    let start = Start { answer: Answer::new(summary, findings), release: release.version().to_string() };
    let programs = answer_programs(programs::examine(&options.programs, release, progress));
    let limit = Duration::from_secs(options.time_limit.into());
    let decisions = answer_decisions(replay::run(options.inputs.as_deref(), limit, release, upgrader, progress).await);
    let safeguards = answer_safeguards(status.as_ref().map(safeguards::find_relevant));

    let answers = [&start.answer, &decisions.answer, &programs.answer];
    let verdict = answers.map(|answer| Severity::of(&answer.findings)).into_iter().max().unwrap_or_default();
    let summary = match verdict {
        Severity::Ok => "No obstacle to Systole was found on this node.",
        Severity::Warning => "Systole can run on this node, but some things would change.",
        Severity::Critical => "Do not migrate this node yet.",
        Severity::Unknown => "This node could not be examined completely.",
    };
    Ok(Preflight { verdict, summary, scope: SCOPE, start, decisions, programs, safeguards })
}
