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
use replay::Replayed;
use serde_json::{Value, json};
use std::{cmp::Reverse, time::Duration};

/// What the answers leave open.
pub(crate) const SCOPE: &str = "A replay tests only the scheduler: not membership, fencing, agents or timing. \
    To compare those, run `make parity CIB=backup.xml` in Systole's sources, on a machine outside the cluster.";

/// The answer to one question.
pub(crate) struct Answer {
    /// Its name in JSON.
    pub(crate) key: &'static str,
    pub(crate) question: &'static str,
    pub(crate) summary: String,
    /// The worst come first.
    pub(crate) findings: Vec<Finding>,
    /// An object with further fields for JSON.
    pub(crate) details: Value,
}

/// The answers to all questions.
pub(crate) struct Preflight {
    pub(crate) answers: [Answer; 4],
}

impl Preflight {
    pub(crate) fn severity(&self) -> Severity {
        self.answers.iter().map(|answer| Severity::of(&answer.findings)).max().unwrap_or_default()
    }

    pub(crate) fn headline(&self) -> &'static str {
        match self.severity() {
            Severity::Ok => "No obstacle to Systole was found on this node.",
            Severity::Warning => "Systole can run on this node, but some things would change.",
            Severity::Critical => "Do not migrate this node yet.",
            Severity::Unknown => "This node could not be examined completely.",
        }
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

fn answer_decisions(Replayed { replay, saved, mut findings }: Replayed) -> Answer {
    findings.extend(replay.findings());
    let differing: Vec<&String> = replay.differing().collect();
    let word = if replay.compared == 0 { "Not tested" } else { answer_word(&findings) };
    let inputs = count(saved, "saved input");
    Answer {
        key: "decisions",
        question: "Would it have decided the same?",
        summary: format!("{word}: {} of {inputs} replayed, {} with a difference.", replay.compared, differing.len()),
        details: json!({ "saved": saved, "replayed": replay.compared, "differing": differing }),
        findings,
    }
}

fn answer_programs(programs: &[Program], mut findings: Vec<Finding>) -> Answer {
    findings.extend(programs.iter().map(Program::finding));
    let describe = |program: &Program| {
        let missing = json!({ "alongside": program.missing_alongside, "standalone": program.missing_standalone });
        json!({ "path": program.path, "running": program.is_running, "missing": missing })
    };
    let found = count(programs.len(), "user");
    Answer {
        key: "programs",
        question: "Will my programs still run?",
        summary: format!(
            "{}: {found} of the cluster libraries found, apart from the stack itself.",
            answer_word(&findings)
        ),
        details: json!({ "files": programs.iter().map(describe).collect::<Value>() }),
        findings,
    }
}

fn answer_safeguards(relevant: Option<Vec<Finding>>) -> Answer {
    let summary = match relevant.as_deref() {
        None => "Unknown without a usable CIB.",
        Some([]) => "None that is turned on.",
        Some(_) => "These; the cluster property disabled-safeguards turns them off.",
    };
    Answer {
        key: "safeguards",
        question: "Which safeguards concern this configuration?",
        summary: summary.to_owned(),
        findings: relevant.unwrap_or_default(),
        details: json!({}),
    }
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
    let start = Answer {
        key: "start",
        question: "Would Systole start here?",
        summary: format!("{}: examined as Pacemaker {}.", answer_word(&findings), release.version()),
        details: json!({ "release": release.version().to_string() }),
        findings,
    };

    let (programs, gaps) = programs::examine(&options.programs, release, progress);
    let time_limit = Duration::from_secs(options.time_limit.into());
    let replayed = replay::run(options.inputs.as_deref(), time_limit, release, upgrader, progress).await;

    let relevant = status.as_ref().map(safeguards::find_relevant);
    let mut answers =
        [start, answer_decisions(replayed), answer_programs(&programs, gaps), answer_safeguards(relevant)];
    for answer in &mut answers {
        answer.findings.sort_by_key(|finding| Reverse(finding.severity));
    }
    Ok(Preflight { answers })
}
