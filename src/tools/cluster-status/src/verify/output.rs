//! Describes the readiness of nodes in words.

use super::Verified;
use crate::text::{count, time};
use core_diagnosis::{Certainty, Evidence, Readiness, Subject};

/// Returns how often each certainty occurs.
pub(crate) fn tally(all: impl Iterator<Item = Certainty>) -> [(Certainty, usize); 3] {
    let all: Vec<Certainty> = all.collect();
    Certainty::ALL.map(|wanted| (wanted, all.iter().filter(|own| **own == wanted).count()))
}

/// Returns the tally of a node's tests.
pub(crate) fn tally_node(readiness: &Readiness, node: &str) -> [(Certainty, usize); 3] {
    tally(readiness.tests(node).map(|(_, evidence)| evidence.certainty))
}

/// Formats a tally as `2 no defect found, 1 not tested, 0 broken`.
pub(crate) fn describe_tally(tally: [(Certainty, usize); 3]) -> String {
    tally.map(|(certainty, number)| format!("{number} {}", certainty.name())).join(", ")
}

/// Returns the seconds since a time, or 0 if another node's clock is ahead.
pub(crate) fn age(at: i64) -> i64 {
    sys_cib::now().timestamp().saturating_sub(at).max(0)
}

/// Names a test, with the time at which its subject has last really worked.
pub(crate) fn describe_subject(subject: &Subject, evidence: &Evidence) -> String {
    let verb = match subject {
        Subject::Resource(_) => "ran",
        Subject::Promotion(_) => "promoted",
        Subject::Fencing { .. } | Subject::Sbd => "fenced",
    };
    evidence.worked_at.map_or_else(|| subject.to_string(), |at| format!("{subject} (last {verb} {})", time(at)))
}

/// Names all that has really worked on a node, with the times.
pub(crate) fn describe_dates(readiness: &Readiness, node: &str) -> Vec<String> {
    let dated = readiness.tests(node).filter(|(_, evidence)| evidence.worked_at.is_some());
    dated.map(|(subject, evidence)| describe_subject(subject, evidence)).collect()
}

/// Returns a line for each node, with the age of its results.
pub(crate) fn describe_nodes(readiness: &Readiness) -> impl Iterator<Item = String> {
    readiness.nodes().map(|(node, at)| {
        let Some(at) = at else { return format!("{node}: not tested") };
        let time = match usize::try_from(age(at) / 60).unwrap_or(usize::MAX) {
            0 => "less than a minute".to_owned(),
            minutes @ 1..120 => count(minutes, "minute"),
            minutes => count(minutes / 60, "hour"),
        };
        format!("{node}: {} (tested {time} ago)", describe_tally(tally_node(readiness, node)))
    })
}

impl Verified {
    /// Returns the result in a sentence.
    pub(crate) fn headline(&self) -> String {
        let tally = describe_tally(tally_node(&self.readiness, &self.node));
        let state = match self.certainty() {
            Certainty::NoDefect => "has passed its tests",
            Certainty::NotTested => "has failed no test, but not everything was tested",
            Certainty::Broken => "is not ready to take over",
        };
        format!("{} {state}: {tally}.", self.node)
    }
}
